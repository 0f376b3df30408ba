#include "admin/chubby/holding.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <utility>

namespace conclave::cli {
namespace {

// The job is paused this long before its lease ends, or by a tenth of a shorter lease.
constexpr Duration kPauseMargin = Duration::millis(500);
constexpr Duration kLeasePollMin = Duration::millis(20);

bool is_ignored(int number) {
  struct sigaction action{};
  return sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

}  // namespace

Holder::Holder(CellRun& run, HoldOptions options, Supervisor supervisor, std::function<void()> give_up)
    : run_(run),
      options_(std::move(options)),
      give_up_(std::move(give_up)),
      command_(run.world().loop(), std::move(supervisor), options_.kill_after, *this),
      lease_timer_(run.executor()) {
  run_.service().on_session([this](chubby::SessionEvent event) { on_session(event); });
  std::vector<int> signals = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};
  std::erase_if(signals, is_ignored);  // as under nohup
  run_.world().on_signal(signals, [this](int number) { on_signal(number); });
}

std::string Holder::names() const {
  return fmt::format("{}", fmt::join(options_.names, ", "));
}

void Holder::start(const std::vector<HeldLock>& locks) {
  if (over_) return;
  started_ = true;
  std::string names, sequencers, generations;
  for (const HeldLock& lock : locks) {
    const char* const separator = names.empty() ? "" : "\n";
    names += separator + lock.name;
    sequencers += separator + lock.acquired.sequencer;
    generations += separator + std::to_string(lock.acquired.generation);
  }
  const blocking::TlsOptions tls = run_.options().tls.value_or(blocking::TlsOptions());
  deadline_ = options_.in_jeopardy == InJeopardy::go_on ? kNoJobDeadline : safe_until();
  command_.start({"CONCLAVE_LOCK=" + names, "CONCLAVE_SEQUENCER=" + sequencers, "CONCLAVE_GENERATION=" + generations,
                  "CONCLAVE_SERVERS=" + run_.options().servers_text, "CONCLAVE_TLS_CA=" + tls.authorities,
                  "CONCLAVE_TLS_CERT=" + tls.certificate, "CONCLAVE_TLS_KEY=" + tls.key, run_.members_for_child()},
                 deadline_);
  if (deadline_ != kNoJobDeadline) follow_lease();
}

Instant Holder::safe_until() const {
  const chubby::Client& client = run_.first_to_expire();
  return client.lease_end() - std::min(kPauseMargin, client.ttl() / 10);
}

void Holder::follow_lease() {
  if (over_ || lost_) return;
  if (const Instant until = safe_until(); until > deadline_) command_.run_until(deadline_ = until);
  lease_timer_.arm(std::max((deadline_ - now()) / 16, kLeasePollMin), [this] { follow_lease(); });
}

Instant Holder::kill_time(Instant successor_from) const {
  if (options_.kill_after) return now() + *options_.kill_after;
  return options_.in_jeopardy == InJeopardy::go_on ? now() + kCleanUpTime : successor_from;
}

// A job whose time has passed is killed without being resumed.
void Holder::lost(const std::string& name, const std::string& why, Instant kill_at) {
  if (over_ || std::exchange(lost_, true)) return;
  command_.end(kill_at);
  run_.complain(fmt::format("{}: the lock is lost: {}; stopping the command", name, why));
}

// If the cell has ended the session before its lease, the lock-delay may have passed already.
void Holder::lose_session(const std::string& why) {
  lost(names(), why, kill_time(now() < deadline_ ? now() : deadline_ + options_.lock_delay));
}

void Holder::removed(const std::string& name) {
  lost(name, "the lock file was removed", kill_time(now()));
}

// The cell waits for the job only until the current lease ends.
void Holder::evicted(const std::string& name) {
  lost(name, "an operator has evicted this holder", std::min(kill_time(now() + kCleanUpTime), safe_until()));
}

void Holder::stop(int code) {
  if (!std::exchange(over_, true)) run_.finish(code);
}

void Holder::on_session(chubby::SessionEvent event) {
  if (over_ || lost_ || !started_) return;
  if (event == chubby::SessionEvent::expired) return lose_session("the session has expired");
  if (options_.in_jeopardy != InJeopardy::go_on) return;
  run_.complain(event == chubby::SessionEvent::jeopardy
                    ? "session in jeopardy: no master answers, so the lock may be lost"
                    : "the session is safe again: a master answered, and the lock was kept");
}

void Holder::on_paused(bool is_paused) {
  paused_ = is_paused;
  if (lost_) return;
  if (options_.in_jeopardy == InJeopardy::stop) return lose_session("the session is in jeopardy (no master answers)");
  run_.complain(is_paused ? "session in jeopardy: the lease was not renewed in time, so the command is paused"
                          : "the session is safe again: the lock was kept, and the command is resumed");
}

void Holder::on_abandoned() {
  lose_session("the lease expired while this process was suspended");
}

void Holder::on_signal(int number) {
  if (!started_) {
    if (options_.is_service ? is_stop_signal(number) : number != SIGWINCH) stop(128 + number);
  } else if (paused_ && !lost_ && is_stop_signal(number)) {
    lose_session("a signal to stop arrived while the session was in jeopardy");
  } else {
    command_.forward(number);
  }
}

void Holder::on_exit(int code) {
  if (std::exchange(over_, true)) return;
  if (lost_) return run_.finish(kLockLost);
  if (started_) give_up_();
  run_.finish(code);
}

}  // namespace conclave::cli
