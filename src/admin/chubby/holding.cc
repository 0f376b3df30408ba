#include "admin/chubby/holding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <utility>

#include "admin/chubby/parents.h"
#include "client/chubby/names.h"

namespace conclave::cli {

using chubby::Acquired;
using chubby::CallCode;
using chubby::CallError;
using chubby::Event;
using chubby::EventKind;
using chubby::LockMode;
using chubby::Opened;
using chubby::OpenOptions;
using chubby::Outcome;
using chubby::SessionEvent;

Holder::Holder(CellRun& run, HoldOptions options) : run_(run), options_(std::move(options)) {
  run_.service().on_session([this](SessionEvent event) { on_session(event); });
  run_.world().on_signal({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH},
                         [this](int number) { on_signal(number); });
  run_.world().on_signal({SIGCHLD}, [this](int) {
    if (command_ != nullptr) command_->wake_if_stopped();
  });
}

void Holder::prepare(std::move_only_function<void()> go) {
  make_next_parents(options_.parents ? 0 : options_.names.size(), std::move(go));
}

void Holder::make_next_parents(size_t next, std::move_only_function<void()> go) {
  if (next == options_.names.size()) return go();
  make_parents(run_.service(), options_.names[next],
               [this, next, go = std::move(go)](const std::expected<void, NameError>& made) mutable {
                 if (over_) return;
                 if (made) return make_next_parents(next + 1, std::move(go));
                 run_.complain(Run::text_of(made.error().name, made.error().error));
                 stop(kLockFailed);
               });
}

std::string Holder::names() const {
  return fmt::format("{}", fmt::join(options_.names, ", "));
}

void Holder::got(const std::vector<std::string>& names, const std::vector<std::string>& sequencers) {
  if (over_) return;
  const blocking::TlsOptions tls = run_.options().tls.value_or(blocking::TlsOptions());
  // Neither has line ends within.
  std::vector<std::pair<std::string, std::string>> environment = {
      {"CONCLAVE_SEQUENCER", fmt::format("{}", fmt::join(sequencers, "\n"))},
      {"CONCLAVE_LOCK", fmt::format("{}", fmt::join(names, "\n"))},
      {"CONCLAVE_SERVERS", run_.options().servers_text},
      {"CONCLAVE_TLS_CA", tls.authorities},
      {"CONCLAVE_TLS_CERT", tls.certificate},
      {"CONCLAVE_TLS_KEY", tls.key}};
  auto started =
      HeldCommand::start(run_.world().loop(), {.arguments = options_.command, .environment = std::move(environment)},
                         [this](int code) { on_exit(code); });
  if (!started) {
    run_.complain(started.error().message);
    return on_exit(started.error().kind == ErrorKind::not_found ? kCommandNotFound : kCommandNotRun);
  }
  command_ = *std::move(started);
}

void Holder::lost(const std::string& name, const std::string& why) {
  if (over_ || std::exchange(lost_, true)) return;
  if (command_ == nullptr) {
    run_.complain(fmt::format("{}: {}", name, why));
    return stop(kLockFailed);
  }
  run_.complain(fmt::format("{}: the lock is lost: {}; stopping the command", name, why));
  command_->end(options_.kill_after);
}

void Holder::failed(const std::string& name, const CallError& error) {
  if (over_ || lost_) return;
  run_.complain(Run::text_of(name, error, /*making=*/true));
  const bool held = error.code == CallCode::lock_held || error.code == CallCode::lock_delayed;
  stop(held ? kLockNotGot : kLockFailed);
}

void Holder::stop(int code) {
  if (!std::exchange(over_, true)) run_.finish(code);
}

void Holder::on_session(SessionEvent event) {
  if (over_ || command_ == nullptr) return;
  switch (event) {
    case SessionEvent::jeopardy:
      if (options_.in_jeopardy == InJeopardy::stop)
        return lost(names(), "the session is in jeopardy (no master answers)");
      run_.complain("session in jeopardy: no master answers, so the lock may be lost");
      paused_ = options_.in_jeopardy == InJeopardy::pause && !lost_;
      if (paused_) command_->signal(SIGSTOP);
      return;
    case SessionEvent::safe:
      run_.complain("the session is safe again: a master answered, and the lock was kept");
      if (std::exchange(paused_, false)) command_->signal(SIGCONT);
      return;
    case SessionEvent::expired:
      return lost(names(), "the session has expired");
  }
}

void Holder::on_signal(int number) {
  if (command_ != nullptr) return command_->signal(number);
  if (number != SIGWINCH) stop(128 + number);
}

void Holder::on_exit(int code) {
  if (std::exchange(over_, true)) return;
  if (lost_) return run_.finish(kLockLost);
  give_up_();
  run_.finish(code);
}

LockCommand::LockCommand(CellRun& run, const LockOptions& options)
    : run_(run), options_(options), holder_(run, options.hold) {
  holder_.give_up_by([this] {
    for (const chubby::HandleId handle : handles_) run_.service().close(handle, nullptr);
  });
  if (options_.patience) {
    run_.executor().schedule(*options_.patience, [this] {
      if (holder_.over() || sequencers_.size() == locks_.size()) return;
      run_.complain(fmt::format("{}: the lock was not acquired within {} ms", locks_[sequencers_.size()].name,
                                options_.patience->ms()));
      holder_.stop(kLockNotGot);
    });
  }
  std::vector<chubby::LockName> names;
  names.reserve(options_.hold.names.size());
  for (const std::string& name : options_.hold.names) names.push_back({name});
  auto order =
      chubby::in_lock_order(names, options_.shared ? LockMode::shared : LockMode::exclusive, run_.options().home());
  if (!order) {
    holder_.failed(holder_.names(), order.error());
    return;
  }
  locks_ = *std::move(order);
  holder_.prepare([this] { open_next(); });
}

void LockCommand::open_next() {
  if (holder_.over()) return;
  if (sequencers_.size() == locks_.size()) {
    std::vector<std::string> names;
    names.reserve(locks_.size());
    for (const chubby::LockName& lock : locks_) names.push_back(lock.name);
    return holder_.got(names, sequencers_);
  }
  const chubby::LockName& lock = locks_[sequencers_.size()];
  OpenOptions options{.mode = {.read = true, .write = true},
                      .lock_delay_ms = static_cast<uint32_t>(options_.hold.lock_delay_ms),
                      .creation = chubby::Creation::if_missing,
                      .on_event = [this, &lock](const Event& event) {
                        if (event.kind == EventKind::handle_invalid)
                          holder_.lost(lock.name, "the lock file was removed");
                      }};
  run_.service().open(lock.name, std::move(options), [this, &lock](const Outcome<Opened>& opened) {
    run_.reached();
    if (!opened) return holder_.failed(lock.name, opened.error());
    handles_.push_back(opened->handle);
    acquire(lock);
  });
}

void LockCommand::acquire(const chubby::LockName& lock) {
  auto done = [this, &lock](const Outcome<Acquired>& acquired) {
    if (!acquired) return holder_.failed(lock.name, acquired.error());
    sequencers_.push_back(acquired->sequencer);
    open_next();
  };
  if (options_.attempt) {
    run_.service().try_acquire(handles_.back(), *lock.mode, std::move(done));
  } else {
    run_.service().acquire(handles_.back(), *lock.mode, std::move(done));
  }
}

}  // namespace conclave::cli
