#include "sim/mirror/trial.h"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "sim/cluster/disaster/new_incarnation.h"
#include "sim/cluster/faults/nemesis.h"
#include "sim/mirror/processes.h"
#include "sim/mirror/program.h"
#include "sim/mirror/rules.h"
#include "sim/mirror/setting.h"
#include "sim/mirror/watcher.h"
#include "sim/mirror/workload.h"
#include "sim/world/regions.h"

namespace conclave::sim::mirror {
namespace {

using conclave::mirror::Trouble;

constexpr Duration kLook = Duration::millis(10);  // how often conditions and findings are looked at
constexpr Duration kSettleBound = Duration::seconds(60);
constexpr Duration kSessionTimeout = Duration::seconds(4);
constexpr Duration kLocalDelay = Duration::millis(100);  // heartbeats, and the transaction at the target
constexpr size_t kTimedWrites = 5;
constexpr size_t kManyNodes = 30;

constexpr uint32_t kPublisherHost = World::kFirstClient + 100;
constexpr uint32_t kOperatorHost = kPublisherHost + 1;
constexpr uint32_t kFirstMirrorHost = kPublisherHost + 2;

struct TestedCell {
  TestedCell(Plan of_cell, Findings& findings, const Heritage& heritage, Watcher& watcher)
      : plan(std::move(of_cell)),
        points(static_cast<uint64_t>(plan.seed)),
        cell(plan, findings, heritage),
        nemesis(cell, points) {
    watcher.watch(cell);
    for (const ReplicaId id : cell.replicas()) {
      hosts.push_back(id.value);
      servers.push_back(World::address(id.value, Cell::kClientPort));
    }
  }

  const Plan plan;
  FaultPoints points;
  Cell cell;
  Nemesis nemesis;
  std::vector<uint32_t> hosts;
  std::vector<env::Address> servers;
};

class Run {
 public:
  Run(uint64_t seed, consensus::EngineKind engine, Duration faults, const std::set<std::string>& without)
      : random_(seed),
        faults_(faults),
        setting_(draw_setting(random_, engine, faults)),
        findings_(without),
        rules_(findings_, setting_.small_requests || setting_.changes_rights),
        // Ephemeral nodes keep the top from being deleted, and their end hides from a watch that a restore lost others.
        workload_(random_.u64(), setting_.incident != Incident::made_anew && !setting_.by_watch),
        first_source_(setting_.source, findings_, {}, source_watcher_),
        world_(first_source_.cell.world()),
        target_(setting_.target, findings_,
                {.world = &world_, .cell = CellId(2), .replicas_before = Cell::kReplicasMax}, target_watcher_),
        processes_(world_, findings_, mirror_hosts(), first_source_.hosts, target_.hosts) {
    if (setting_.is_wide_area) spread_over_regions();
    processes_.options = {.source = {.servers = first_source_.servers},
                          .target = {.servers = target_.servers},
                          .path = std::string(kOriginal),
                          .into = std::string(kCopy),
                          .deleted_percent_max = setting_.incident == Incident::emptied ? size_t{10} : size_t{100},
                          .session_timeout = kSessionTimeout,
                          .by_watch = setting_.by_watch};
    if (setting_.small_requests) processes_.options.request_bytes_max = 1200;
  }

  // Processes go while all that they refer to is there.
  ~Run() {
    processes_.kill_all();
    for (const uint32_t host : {kPublisherHost, kOperatorHost}) world_.host(host).crash(Crash::kill);
    for (const TestedCell* tested : {&first_source_, &target_}) {
      for (const uint32_t host : tested->hosts) world_.host(host).crash(Crash::kill);
    }
    world_.scheduler().clear();
  }
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  Trial execute() {
    for (TestedCell* tested : {&first_source_, &target_}) {
      tested->cell.start_all();
      tested->nemesis.schedule(tested->plan.faults);
      trial_.faults += tested->plan.faults.size();
    }
    start_program(kPublisherHost, first_source_.servers, "owner:secret");
    start_program(kOperatorHost, target_.servers, "mirror:mirror");
    processes_.start_all();
    work_for(faults_ / 2);
    go_through_incident();
    work_for(faults_ / 2);
    end_faults();
    if (await_equal("after the faults")) measure();
    trial_.violations = findings_.list();
    trial_.simulated = world_.now() - Instant{0};
    trial_.states = rules_.states();
    trial_.digest = world_.trace_hash();
    return std::move(trial_);
  }

 private:
  // --- the stage

  std::vector<uint32_t> mirror_hosts() const {
    std::vector<uint32_t> hosts(setting_.mirrors);
    for (uint32_t n = 0; n < setting_.mirrors; ++n) hosts[n] = kFirstMirrorHost + n;
    return hosts;
  }

  void spread_over_regions() {
    std::map<uint32_t, size_t> regions = {{kPublisherHost, random_.below(kRegions)}};
    for (size_t n = 0; n < kRegions; ++n) regions[first_source_.hosts[n]] = n;
    const size_t site = random_.below(kRegions);
    regions[kOperatorHost] = site;
    for (const uint32_t host : target_.hosts) regions[host] = site;
    for (const uint32_t host : mirror_hosts()) regions[host] = site;
    place_in_regions(world_, regions);
  }

  void start_program(uint32_t host, const std::vector<env::Address>& servers, const std::string& credentials) {
    world_.host(host).boot(
        [servers, credentials](const env::World& env) { return std::make_shared<Program>(env, servers, credentials); });
  }
  Program& publisher() { return world_.host(kPublisherHost).process<Program>(); }
  Program& human() { return world_.host(kOperatorHost).process<Program>(); }
  TestedCell& source() { return restored_ ? *restored_ : first_source_; }

  void say(std::string_view what) {
    trial_.trace += fmt::format("{:9.3f} {}\n", static_cast<double>(world_.now().us) / 1e6, what);
  }

  void see_source(const state::Service& state) {
    if (rules_.see_source(state)) source_changed_at_ = world_.now();
  }

  void see_target(const state::Service& state, const state::Applied* applied) {
    if (!rules_.see_target(state, applied)) return;
    copy_changed_at_ = world_.now();
    const conclave::mirror::Record& record = rules_.record();
    say(fmt::format("the copy has {} nodes at {:#x}{} {}", rules_.copy().size(), record.zxid.value,
                    record.partial ? ", partial" : "", record.trouble.reason));
  }

  // Until `reached`, at most `limit`; also ends when something was found. True: reached.
  template <class Reached>
  bool run_until(Reached reached, Duration limit) {
    for (const Instant end = world_.now() + limit; !findings_.any(); world_.run_for(kLook)) {
      if (reached()) return true;
      if (world_.now() >= end) break;
      tend_hold();
    }
    return false;
  }
  // `otherwise` is the finding if it is not reached in time.
  template <class Reached>
  bool await(Reached reached, const std::string& otherwise) {
    if (run_until(reached, kSettleBound)) return true;
    if (!findings_.any()) findings_.add("equal", otherwise);
    return false;
  }
  void run_for(Duration time) {
    run_until([] { return false; }, time);
  }

  // --- work and faults

  bool is_due(Duration pace) { return random_.chance(static_cast<uint64_t>(kLook.us), static_cast<uint64_t>(pace.us)); }

  void work_for(Duration time) {
    run_until(
        [this] {
          if (is_due(setting_.write_pace) && publisher().is_free()) publish();
          if (is_due(setting_.fault_pace)) strike();
          return false;
        },
        time);
  }

  void publish() {
    if (!setting_.changes_rights || rules_.source().empty() || !random_.chance(1, 8)) {
      return publisher().change(workload_.next(rules_.source()));
    }
    client::Acl acl = {client::AclEntry()};
    if (random_.chance(1, 2)) acl.push_back({.scheme = "ip", .id = fmt::format("10.0.0.{}", random_.below(3))});
    publisher().set_acl(workload_.any_path(rules_.source()), acl);
  }

  void strike() {
    std::string what = "the operator deletes the lock";
    if (random_.chance(1, 5) && human().is_free()) {
      human().change({client::RemoveOperation{conclave::mirror::writer_path(kCopy)}});
    } else {
      what = processes_.strike(random_);
    }
    if (what.empty()) return;
    ++trial_.faults;
    say(what);
  }

  void end_faults() {
    for (TestedCell* tested : {&source(), &target_}) {
      tested->nemesis.stop();
      tested->nemesis.let_run(tested->cell.replicas());
    }
    processes_.end_faults();
  }

  // The operator accepts what the incident explains, and keeps the acceptance for no longer than the command does.
  void tend_hold() {
    const bool is_held = rules_.record().trouble.kind == Trouble::Kind::held;
    if (accepts_until_ && (!is_held || world_.now() > *accepts_until_) && human().is_free()) {
      accepts_until_.reset();
      return human().renew();
    }
    if (!is_held || !may_accept_ || accepts_until_ || !human().is_free()) return;
    say("the operator accepts");
    ++trial_.holds;
    rules_.note_acceptance();
    accepts_until_ = world_.now() + Duration::seconds(10);
    human().change({client::CreateOperation{.path = conclave::mirror::accepted_path(kCopy),
                                            .options = {.mode = client::CreateMode::ephemeral}}});
  }

  // --- incidents

  // Repeats what `operations` gives until `done`.
  template <class Operations, class Done>
  void publish_until(Operations operations, Done done) {
    const auto go_on = [&] {
      if (!done() && publisher().is_free()) publisher().change(operations());
      return done();
    };
    await(go_on, "the source takes no writes");
  }

  void go_through_incident() {
    if (rules_.record().origins.empty()) return;  // there is nothing to lose yet
    switch (setting_.incident) {
      case Incident::none:
        return;
      case Incident::wrong_source:
        return use_wrong_source();
      case Incident::restore:
        return restore_source();
      case Incident::made_anew:
        say("the subtree is deleted");
        may_accept_ = true;
        publish_until([this] { return Workload::clear(rules_.source(), /*top=*/true); },
                      [this] { return rules_.source().empty(); });
        return run_for(Duration::seconds(3));
      case Incident::emptied:
        return empty_source();
      case Incident::closed:
        return close_top();
    }
  }

  // The target cell itself, which has no such subtree or, in half of the seeds, one of its own.
  void use_wrong_source() {
    say("the mirrors get the address of another cell");
    if (random_.chance(1, 2) && run_until([this] { return human().is_free(); }, kSettleBound)) {
      human().change({client::CreateOperation{.path = std::string(kOriginal), .data = "another one"}});
    }
    for (const TestedCell* tested : {&target_, &first_source_}) {
      processes_.kill_all();
      processes_.options.source.servers = tested->servers;
      processes_.start_all();
      work_for(kSessionTimeout * 2);
    }
  }

  void restore_source() {
    Saving saving(first_source_.cell, first_source_.nemesis.atlas());
    saved_ = saving.save(ReplicaId(1), {}, Zxid());
    work_for(Duration::seconds(5));
    if (!saved_ || findings_.any()) return;
    say(fmt::format("the source is restored to {:#x}", saved_->service->last_zxid().value));
    first_source_.nemesis.stop();
    for (const ReplicaId id : first_source_.cell.replicas()) first_source_.nemesis.hold_down(id);
    world_.run_for(kLook);
    rules_.note_restore(saved_->service->last_zxid());
    may_accept_ = true;
    const auto heritage =
        make_incarnation(first_source_.cell, *saved_, static_cast<consensus::EngineKind>(setting_.source.engine),
                         first_source_.cell.replicas());
    if (!heritage) return;
    Plan plan = setting_.source;
    plan.founded = false;  // their disks say who founded it
    plan.witnesses = 0;
    restored_ = std::make_unique<TestedCell>(std::move(plan), findings_, *heritage, source_watcher_);
    restored_->cell.start_all();
    // With a watch the mirror notices a restore by nodes that went back, which new writes may hide.
    if (setting_.by_watch) await_equal("after the restore");
  }

  void empty_source() {
    publish_until([this] { return workload_.fill(kManyNodes); }, [this] { return rules_.source().contains("/many0"); });
    may_accept_ = true;
    if (!await_equal("before the source is emptied")) return;
    say("the source is emptied while no mirror runs");
    processes_.kill_all();
    publish_until([this] { return Workload::clear(rules_.source(), /*top=*/false); },
                  [this] { return rules_.source().size() == 1; });
    processes_.start_all();
    const uint64_t holds = trial_.holds;
    if (await_equal("after the source was emptied") && trial_.holds == holds) {
      findings_.add("kept", "most nodes were deleted, and no operator was asked");
    }
  }

  void close_top() {
    const auto set_acl = [this](const client::AclEntry& entry) {
      const auto is_set = [&] { return rules_.source().at("").readers.starts_with(entry.scheme); };
      const auto go_on = [&] {
        if (publisher().is_free()) publisher().set_acl(std::string(kOriginal), {entry});
        return is_set();
      };
      await(go_on, "the source takes no writes");
    };
    say("the mirror may not read the subtree");
    set_acl({.scheme = "digest", .id = "owner:Vj++wdU3sMAbt+g9TyKj1BT+usI="});  // of the publisher's credentials
    run_for(Duration::seconds(5));
    set_acl(client::AclEntry());
  }

  // --- after the faults

  bool is_equal() const {
    const conclave::mirror::Record& record = rules_.record();
    return rules_.copy() == rules_.source() && !record.partial && record.trouble.kind == Trouble::Kind::none;
  }

  // And stays so for a while, in which what was under way arrives.
  bool await_equal(std::string_view when) {
    const auto rests = [this] {
      if (rules_.source().empty() && publisher().is_free()) publisher().change(workload_.next({}));
      return is_equal() && world_.now() - std::max(source_changed_at_, copy_changed_at_) > kSessionTimeout * 3;
    };
    copy_changed_at_ = world_.now();
    return await(rests, fmt::format("{} the copy does not become equal to the source", when));
  }

  // Until the copy has one more write.
  bool touch() {
    const std::string before = rules_.source().at("").data;
    publish_until([this] { return workload_.touch(); }, [&] { return rules_.source().at("").data != before; });
    return await([this] { return is_equal() && publisher().is_free(); }, "a write does not reach the copy");
  }

  void measure() {
    WideAreaTimes times;
    const Duration bound = kLocalDelay + (setting_.is_wide_area ? kRoundTripMax * 2 : Duration());
    for (size_t n = 0; n < kTimedWrites; ++n) {
      if (!touch()) return;
      times.writes.push_back(publisher().took());
      times.delays.push_back(copy_changed_at_ - source_changed_at_);
      if (times.delays.back() > bound) {
        return findings_.add("prompt", fmt::format("a change took {} ms to the copy", times.delays.back().ms()));
      }
    }
    const auto master = source().cell.master();
    if (!setting_.is_wide_area || setting_.by_watch || !master) return;
    const Instant killed_at = world_.now();
    source().nemesis.hold_down(*master);
    if (!touch()) return;
    times.fail_over = copy_changed_at_ - killed_at;
    trial_.times = std::move(times);
  }

  Random random_;
  const Duration faults_;
  const Setting setting_;
  Findings findings_;
  Trial trial_;
  Rules rules_;
  Workload workload_;
  Watcher source_watcher_{[this](const state::Service& state, const state::Applied*) { see_source(state); }};
  Watcher target_watcher_{
      [this](const state::Service& state, const state::Applied* applied) { see_target(state, applied); }};
  TestedCell first_source_;  // has the world, and goes last
  World& world_;
  TestedCell target_;
  std::optional<SavedState> saved_;
  std::unique_ptr<TestedCell> restored_;
  Processes processes_;
  Instant source_changed_at_;
  Instant copy_changed_at_;
  bool may_accept_ = false;
  std::optional<Instant> accepts_until_;
};

}  // namespace

Trial run_trial(uint64_t seed, consensus::EngineKind engine, Duration faults, const std::set<std::string>& without) {
  return Run(seed, engine, faults, without).execute();
}

}  // namespace conclave::sim::mirror
