#include "sim/rollout/host.h"

#include <utility>

#include "sim/rollout/process.h"

namespace conclave::sim::rollout {

// The follower's command.
class Host::Loading final : public shipped::Command {
 public:
  Loading(Host& host, env::Executor& executor, std::function<void(int)> on_exit) {
    host.command_life_ = host.host_.lives();
    executor.schedule(host.record_.some_time(10, 1000), alive_.guard([this, &host, on_exit = std::move(on_exit)] {
      host.command_life_ = 0;
      // A command that is told to end may still have done its work.
      on_exit(ended_ && host.record_.random.chance(1, 2) ? 143 : host.load());
    }));
  }
  void end(Duration /*timeout*/) override { ended_ = true; }

 private:
  bool ended_ = false;
  Alive alive_;
};

struct Host::Running {
  Running(Host& host, size_t keep)
      : process(host.record_, host.host_, host.name_,
                [&host](std::string_view event, std::string_view /*text*/) {
                  if (event == "switched") host.on_switch();
                }),
        follower(process, {.directory = kDirectory,
                           .machine = host.name_,
                           .keep = keep,
                           .start_command =
                               [this, &host](const std::string& /*version*/, const std::string& /*path*/,
                                             std::function<void(int)> on_exit) {
                                 if (process.is_alive()) host.require_verified("runs its command for");
                                 return std::make_unique<Loading>(host, process.executor(), std::move(on_exit));
                               },
                           .parse_manifest = parse_torrent}) {}

  Process process;
  shipped::Follower follower;
};

Host::Host(Record& record, Swarm& swarm, const Qualities& qualities, sim::Host& host, std::string name,
           std::string site)
    : record_(record), qualities_(qualities), host_(host), name_(std::move(name)) {
  host_.disk().options().survive_percent = static_cast<uint32_t>(record.random.below(2) * 50);
  (void)StoreFiles(host_.env(), host_.disk()).make_directories("contents");
  host_.boot([this, &swarm, site = std::move(site), keep = record.random.below(2)](const env::World& env) {
    auto running = std::make_shared<Running>(*this, keep);
    const auto start_transfers = [&](std::function<void()> changed) {
      return std::make_unique<Peer>(record_, swarm, host_, site, std::move(changed));
    };
    // The host owns the worker.
    (void)running->follower.begin({.files = std::make_unique<StoreFiles>(env, host_.disk()),
                                   .worker = {std::shared_ptr<void>(), &env.snapshot_worker},
                                   .start_transfers = start_transfers});
    return running;
  });
}

std::string Host::linked() const {
  const std::string link = peek(host_.disk(), shipped::Store::kLinkName).value_or("");
  const size_t digit = link.find_first_of("0123456789");
  return digit == std::string::npos ? "" : link.substr(digit, link.rfind('/') - digit);
}

bool Host::is_whole(const std::string& version, bool durable) const {
  return peek(host_.disk(), content_file(content_id(version)), durable) == content_id(version);
}

bool Host::uses(const std::string& version) const {
  return linked() == version && (running_ == version || running_.empty());
}

void Host::lose_power(Instant until) {
  host_.crash(Crash::power_cut);
  power_at_ = until;
  running_.clear();
}

void Host::stop_follower(Instant until, bool kill) {
  restart_at_ = until;
  if (kill || !host_.running() || host_.paused()) return host_.crash(Crash::kill);
  host_.process<Running>().follower.leave();
}

void Host::damage_content() {
  const shipped::Target& target = record_.target;
  const std::string& version = target.is_under_way() && record_.random.chance(1, 4) ? target.former : target.version;
  const std::string id = content_id(version);
  damaged_.insert(version);
  // A follower cannot tell a write into a file that it is still fetching from its own.
  if (is_whole(version, true) && record_.random.chance(1, 2)) {
    host_.disk().corrupt(disk_name(content_file(id)), 0, 1);
  } else {
    host_.disk().remove(disk_name("contents/" + id));
  }
}

void Host::step() {
  if (!has_power()) return;
  if (!host_.running() && record_.now() >= restart_at_) host_.restart();
  std::erase_if(damaged_, [this](const std::string& version) { return is_whole(version, true); });
  const std::string version = linked();
  if (version.empty() && last_linked_.empty()) return;
  if (!is_whole(version, false)) {
    if (damaged_.contains(version)) return;
    record_.violate("whole", fmt::format("{} has its link at {}, which is not whole", name_, version));
  } else if (running_.empty() && qualities_.at(version) != Quality::fails_to_load) {
    running_ = version;
    running_since_ = record_.now();
  }
}

void Host::on_switch() {
  require_verified("switches to");
  if (command_life_ == host_.lives()) record_.violate("whole", name_ + " moves its link while its command runs");
  const std::string from = std::exchange(last_linked_, linked());
  if (record_.target.is_under_way() && from == record_.target.version && from != last_linked_) {
    record_.violate("staged", fmt::format("{} returns to {} at `{}`", name_, last_linked_, to_string(record_.target)));
  }
  ++record_.trial.switches;
}

int Host::load() {
  const std::string version = linked();
  if (!is_whole(version, false) || qualities_.at(version) == Quality::fails_to_load) return 1;
  if (!record_.calm && record_.random.chance(1, 8)) return 1;
  running_ = version;
  running_since_ = record_.now();
  return 0;
}

void Host::require_verified(std::string_view doing) {
  if (is_whole(linked(), true)) return;
  record_.violate("verified", fmt::format("{} {} {}, of which not all is on its disk", name_, doing, linked()));
}

}  // namespace conclave::sim::rollout
