#include "server/process/service_manager.h"

#include <algorithm>
#include <cstddef>
#include <fmt/format.h>
#include <utility>

#include "base/server_number.h"
#include "frontend/zookeeper/server_mode.h"
#include "process/systemd.h"

namespace conclave::server {
namespace {

constexpr Duration kUntilReady = Duration::millis(50);
constexpr Duration kAfterwards = Duration::seconds(1);

}  // namespace

std::string standing_line(const replica::Status& status, bool serving) {
  if (frontend::zookeeper::works_as_witness(status)) {
    return fmt::format("witness following replica {} in a {}-replica cell", name_of(status.master),
                       status.peers.size());
  }
  if (status.digests.verdict == replica::DigestStatus::Verdict::healing) return "not serving: replica state is corrupt";
  if (status.is_withdrawn) return "not serving: this replica's data is stale; run conclave doctor";
  if (!serving) return "not serving: " + (status.waits_for.empty() ? "no master is known" : status.waits_for);
  const std::string cell = fmt::format("in a {}-replica cell", status.peers.size());
  switch (status.standing) {
    case replica::Standing::master:
      return "master " + cell;
    case replica::Standing::follower:
      return fmt::format("follower of replica {} {}", name_of(status.master), cell);
    case replica::Standing::observer:
      return fmt::format("observer of replica {} {}", name_of(status.master), cell);
    case replica::Standing::seeking:
      break;
  }
  return "seeking a master " + cell;
}

void ServiceManager::status(std::string_view line) {
  notify(socket_, process::Transition::none, line);
}

void ServiceManager::watch(const env::Clock& clock, env::Executor& executor, const replica::ReplicaPort& replica) {
  if (socket_.empty()) return;
  clock_ = &clock;
  executor_ = &executor;
  replica_ = &replica;
  began_ = clock.now();
  look();
}

void ServiceManager::look() {
  const bool serving = replica_->serving();
  const replica::Status status = replica_->status();
  const bool works = serving || frontend::zookeeper::works_as_witness(status);
  const bool now_ready = !ready_ && (works || clock_->now() - began_ >= kPatience);
  const std::string line = standing_line(status, serving);
  // What could not be sent is said again.
  if ((now_ready || line != told_) &&
      notify(socket_, now_ready ? process::Transition::ready : process::Transition::none, line)) {
    told_ = line;
    ready_ = ready_ || now_ready;
  }
  timer_ = executor_->schedule(ready_ ? kAfterwards : kUntilReady, [this] { look(); });
}

void ServiceManager::stopping(std::string_view line) {
  unwatch();
  notify(socket_, process::Transition::stopping, line);
}

void ServiceManager::unwatch() {
  if (timer_ != 0) executor_->cancel(std::exchange(timer_, 0));
}

}  // namespace conclave::server
