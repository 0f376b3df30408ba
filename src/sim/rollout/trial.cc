#include "sim/rollout/trial.h"

#include <deque>
#include <optional>

#include "rollout/controller.h"
#include "sim/rollout/host.h"

namespace conclave::sim::rollout {
namespace {

using conclave::rollout::Controller;
using conclave::rollout::Decision;
using conclave::rollout::Observation;
using conclave::rollout::Target;
using conclave::rollout::Verdict;
using Health = std::map<std::string, bool>;

// In seconds:
constexpr int64_t kRegistryLag = 2;
constexpr int64_t kRestart = 2;     // for so long a service that loads a version is unhealthy
constexpr int64_t kIncubation = 5;  // after that time a bad release shows
constexpr int64_t kHold = 30;
constexpr int64_t kSettle = 150;  // longer than any fault, and than a tracker remembers
constexpr int64_t kRollOutMax = 1000;

enum class Quality { good, fails_its_check, kills_the_agent };

class Fleet {
 public:
  Fleet(uint64_t seed, const std::set<std::string>& without) : record_{.random = Random(seed), .without = without} {
    const uint64_t sites = random().between(1, 3);
    const uint64_t hosts = random().chance(1, 4) ? random().between(32, 48) : random().between(3, 12);
    for (uint64_t i = 0; i < hosts; ++i) {
      hosts_.emplace_back(record_, fmt::format("{}-{}", i, seed), std::to_string(random().below(sites)), "0");
    }
    for (uint64_t i = random().between(1, 2); i > 0; --i)
      seeds_.emplace_back(record_, fmt::format("seed{}", i)).add("0");
    pace_ = random().between(5, 40);
  }

  Trial run(Duration faults) {
    faults_until_ = faults.ms() / 1000;
    while (record_.second < faults_until_) roll_out(static_cast<Quality>(random().below(3)));
    settle();
    calm_ = true;
    if (roll_out(Quality::good) != Verdict::done)
      record_.violate("stops", "a good release does not reach all machines");
    settle();
    const Quality bad = random().chance(1, 2) ? Quality::fails_its_check : Quality::kills_the_agent;
    if (roll_out(bad) != Verdict::gone_back) record_.violate("stops", "a bad release is not taken back");
    settle();
    record_.trial.simulated = Duration::seconds(record_.second);
    return std::move(record_.trial);
  }

 private:
  Random& random() { return record_.random; }

  Verdict roll_out(Quality quality) {
    plan_ = {.version = std::to_string(qualities_.size()),
             .stages = {0},
             .hold = Duration::seconds(kHold),
             .patience = Duration::seconds(20),
             .tolerance = 0};
    while (plan_.stages.back() < 100) {
      plan_.stages.push_back(std::min(100U, plan_.stages.back() + static_cast<unsigned>(random().between(5, 70))));
    }
    // Without the stage for fetching, machines are told to switch before they can.
    if (!calm_ && random().chance(1, 2)) plan_.stages.erase(plan_.stages.begin());
    qualities_[plan_.version] = quality;
    for (Seed& seed : seeds_) seed.add(plan_.version);
    record_.trace(fmt::format("release {} is {}", plan_.version, quality == Quality::good ? "good" : "bad"));
    witnesses_.clear();
    writes_ = 0;
    controller_.reset();
    for (const int64_t end = std::max(record_.second, faults_until_) + kRollOutMax; record_.second < end;) {
      step();
      const Verdict verdict = control();
      if (verdict != Verdict::done && verdict != Verdict::gone_back) continue;
      ++(verdict == Verdict::done ? record_.trial.done : record_.trial.gone_back);
      return verdict;
    }
    record_.violate("stops", fmt::format("the roll-out stays at `{}`", to_string(target_)));
    target_ = {.version = target_.is_under_way() ? target_.former : target_.version};
    return Verdict::holding;
  }

  void settle() {
    for (int64_t i = 0; i < kSettle; ++i) step();
    for (const Host& host : hosts_) {
      if (host.running() == target_.version) continue;
      record_.violate("whole", fmt::format("{} runs {} at rest, not {}", host.name(), host.running(), target_.version));
    }
  }

  void step() {
    ++record_.second;
    if (record_.second < faults_until_ && random().chance(1, pace_)) strike();
    for (Seed& seed : seeds_) seed.step();
    const Host::Serves serves = [this](const std::string& peer, const std::string& content) {
      const auto seed = std::ranges::find(seeds_, peer, &Seed::name);
      if (seed == seeds_.end()) return hosts_[std::stoul(peer)].serves(content);
      return seed->is_up() ? ~Pieces() : Pieces();
    };
    Health health;
    for (Host& host : hosts_) {
      host.step(target_, seeds_, serves);
      const bool ill = ill_for(host) >= 0;
      if (!host.is_up() || (ill && qualities_[host.running()] == Quality::kills_the_agent)) continue;
      health[host.name()] = !ill && record_.second - host.running_since() >= kRestart;
    }
    registry_.push_back(std::move(health));
    if (std::ssize(registry_) > kRegistryLag + 1) registry_.pop_front();
  }

  // Seconds since a bad release began to show there; negative: it has not.
  int64_t ill_for(const Host& host) const {
    if (!host.is_up() || qualities_.at(host.running()) == Quality::good) return -1;
    return record_.second - host.running_since() - kIncubation;
  }

  void strike() {
    const int64_t until = record_.later(1, 40);
    Host& host = hosts_[random().below(hosts_.size())];
    Seed& seed = seeds_[random().below(seeds_.size())];
    std::string what;
    switch (random().below(7)) {
      case 0:
      case 1:
        host.lose_power(until);
        what = host.name() + " has no power";
        break;
      case 2:
        host.cut_off(until);
        what = host.name() + " is cut off";
        break;
      case 3:
        seed.crash(until);
        what = seed.name() + " is down";
        break;
      case 4:
        controller_.reset();
        controller_away_until_ = until;
        what = "the controller is dead";
        break;
      case 5:
        controller_away_until_ = until;
        what = "the controller is stopped";
        break;
      default:
        blind_until_ = until;
        what = "the registry does not answer";
    }
    ++record_.trial.faults;
    record_.trace(fmt::format("{} until {} s", what, until));
  }

  Verdict control() {
    if (record_.second < controller_away_until_) return Verdict::holding;
    Observation observation{.downloads = conclave::rollout::Downloads()};
    if (record_.second >= blind_until_) observation.health = registry_.front();
    if (!controller_) {
      if (!observation.health) return Verdict::blind;  // the command refuses to start
      controller_ = *Controller::begin(plan_, target_);
      listed_.clear();
    }
    if (observation.health) listed_.insert(observation.health->begin(), observation.health->end());
    for (Seed& seed : seeds_) {
      const tracker::Counts counts = seed.is_up() ? seed.count(plan_.version) : tracker::Counts{};
      observation.downloads->fetching = std::max(observation.downloads->fetching, counts.fetching);
      observation.downloads->complete = std::max(observation.downloads->complete + 1, counts.complete) - 1;
    }
    const Decision decision = controller_->observe(record_.now(), observation);
    if (decision.write) write(*decision.write, decision.verdict);
    return decision.verdict;
  }

  void write(const Target& next, Verdict verdict) {
    record_.trace(fmt::format("the cell says `{}`", to_string(next)));
    if (++writes_ > plan_.stages.size() + 1) record_.violate("staged", "there are more writes than stages");
    if (verdict != Verdict::gone_back && target_.is_under_way()) check_end_of_stage();
    for (const Host& host : hosts_) {
      if (calm_ && !witnesses_.empty() && host.fetched_at() > first_switch_at_) {
        record_.violate("staged", host.name() + " has fetched pieces after the first machines were told to switch");
      }
    }
    if (witnesses_.empty()) first_switch_at_ = record_.second;
    for (const Host& host : hosts_) {
      const auto health = registry_.front().find(host.name());
      const bool switches =
          version_for(target_, host.name()) != plan_.version && version_for(next, host.name()) == plan_.version;
      if (switches && health != registry_.front().end() && health->second) witnesses_.push_back(&host);
    }
    target_ = next;
    written_at_ = record_.second;
  }

  void check_end_of_stage() {
    if (record_.second - written_at_ < kHold) record_.violate("stops", "a stage ends before its time");
    const Quality quality = qualities_[plan_.version];
    for (const Host* host : witnesses_) {
      const int64_t ill = host->running() == plan_.version ? ill_for(*host) : -1;
      const bool shows = ill >= kRegistryLag && listed_.contains(host->name());
      if (!shows && (!calm_ || quality == Quality::good)) continue;
      record_.violate(
          "stops", fmt::format("a bad release goes on from `{}`, where {} had it", to_string(target_), host->name()));
    }
  }

  Record record_;
  std::deque<Host> hosts_;  // the name of each begins with its index
  std::deque<Seed> seeds_;
  std::map<std::string, Quality> qualities_ = {{"0", Quality::good}};
  std::deque<Health> registry_;  // of the last seconds; it answers with the oldest
  uint64_t pace_ = 1;            // seconds from one fault to the next, on average
  int64_t faults_until_ = 0;
  int64_t blind_until_ = 0;
  bool calm_ = false;  // no fault has an effect any more

  Target target_{.version = "0"};
  int64_t written_at_ = 0;
  conclave::rollout::Plan plan_;
  std::optional<Controller> controller_;
  Health listed_;  // to this controller, ever: it cannot miss a machine that was gone before it started
  int64_t controller_away_until_ = 0;
  size_t writes_ = 0;
  std::vector<const Host*> witnesses_;  // were healthy when they were told to switch
  int64_t first_switch_at_ = 0;
};

}  // namespace

Trial run_trial(uint64_t seed, Duration faults, const std::set<std::string>& without) {
  return Fleet(seed, without).run(faults);
}

}  // namespace conclave::sim::rollout
