#include "admin/chubby/acquisition.h"

#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "admin/chubby/parents.h"
#include "admin/chubby/primary.h"
#include "admin/chubby/text.h"
#include "base/printing/printable.h"
#include "client/chubby/names.h"

namespace conclave::cli {

using chubby::Acquired;
using chubby::CallCode;
using chubby::Contents;
using chubby::LockMode;
using chubby::Opened;
using chubby::Outcome;

Acquisition::Acquisition(CellRun& run, const LockOptions& options, Supervisor supervisor)
    : run_(run), options_(options), holder_(run, options.hold, std::move(supervisor), [this] {
        // Readers must not take this candidate for the primary once the next one has the lock.
        if (!options_.identity.empty()) run_.service().set_contents(handles_.front(), "", std::nullopt, nullptr);
        close_handles();
      }) {
  if (options_.patience) {
    run_.executor().schedule(*options_.patience, [this] {
      if (holder_.over() || held_.size() == locks_.size()) return;
      run_.complain(fmt::format("{}: the lock was not acquired within {} ms", locks_[held_.size()].name,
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
    failed(holder_.names(), order.error());
    return;
  }
  locks_ = *std::move(order);
  make_next_parents(0);
}

template <class T, class Then>
chubby::Completion<T> Acquisition::step(const std::string& name, Then then) {
  return [this, name, round = round_, then = std::move(then)](const Outcome<T>& outcome) {
    if (holder_.over() || round != round_) return;
    run_.reached();
    outcome ? then(*outcome) : failed(name, outcome.error());
  };
}

void Acquisition::make_next_parents(size_t next) {
  if (holder_.over()) return;
  if (!options_.parents || next == locks_.size()) return open_next();
  make_parents(run_.service(), locks_[next].name, [this, next](const std::expected<void, NameError>& made) {
    if (made) return make_next_parents(next + 1);
    if (made.error().error.code == CallCode::session_expired) return failed(made.error().name, made.error().error);
    run_.complain(Run::text_of(made.error().name, made.error().error));
    holder_.stop(kLockFailed);
  });
}

void Acquisition::open_next() {
  if (held_.size() == locks_.size()) return start_job();
  const std::string& name = locks_[held_.size()].name;
  chubby::OpenOptions options{.mode = {.read = true, .write = true},
                              .events = {.contents = !options_.identity.empty()},
                              .lock_delay_ms = static_cast<uint32_t>(options_.hold.lock_delay.ms()),
                              .creation = chubby::Creation::if_missing,
                              .on_event = [this, &name, round = round_](const chubby::Event& event) {
                                if (round == round_ && !holder_.over()) on_event(name, event);
                              }};
  run_.service().open(name, std::move(options), step<Opened>(name, [this](const Opened& opened) {
                        handles_.push_back(opened.handle);
                        report_primary();
                        options_.once_per == Duration() ? acquire() : read_cell_clock();
                      }));
}

void Acquisition::acquire() {
  const chubby::LockName& lock = locks_[held_.size()];
  auto done = step<Acquired>(lock.name, [this, &lock](const Acquired& acquired) {
    held_.push_back({.name = lock.name, .acquired = acquired});
    open_next();
  });
  if (options_.attempt) {
    run_.service().try_acquire(handles_.back(), *lock.mode, std::move(done));
  } else {
    run_.service().acquire(handles_.back(), *lock.mode, std::move(done));
  }
}

void Acquisition::start_job() {
  const Duration wanted = run_.options().ttl, granted = run_.first_to_expire().ttl();
  if (wanted != Duration() && granted != wanted) {
    run_.complain(fmt::format("the master runs an older release that ignores --ttl; the lease is {} ms", granted.ms()));
  }
  const std::string& name = locks_.front().name;
  const auto write_and_start = [this, &name](const std::string& contents) {
    run_.service().set_contents(
        handles_.front(), contents, std::nullopt, step<chubby::Stat>(name, [this](const auto&) {
          if (!options_.identity.empty()) {
            run_.complain(fmt::format("{} is primary: this candidate was elected with generation {}",
                                      printable(options_.identity), held_.front().acquired.generation));
          }
          holder_.start(held_);
        }));
  };
  if (!options_.identity.empty()) return write_and_start(options_.identity);
  if (options_.once_per == Duration()) return holder_.start(held_);
  run_.service().get_contents(handles_.front(), step<Contents>(name, [this, write_and_start](const Contents& read) {
                                if (const auto schedule = schedule_if_due(read))
                                  write_and_start(schedule->record(*invoked_ms_ + (now() - invoked_at_).ms()));
                              }));
}

void Acquisition::on_event(const std::string& name, const chubby::Event& event) {
  if (event.kind != chubby::EventKind::handle_invalid) {
    // The reads of many standbys must not slow down the handover that they report.
    if (!report_timer_.armed()) report_timer_.arm(Duration::millis(500), [this] { report_primary(); });
    return;
  }
  if (!holder_.started() && event.evicted)
    return start_again(name, "an operator has evicted this holder", Duration::seconds(1));
  if (!holder_.started()) return failed(name, {.code = CallCode::handle_invalid});
  event.evicted ? holder_.evicted(name) : holder_.removed(name);
}

void Acquisition::report_primary() {
  if (holder_.over() || options_.identity.empty() || handles_.empty() || !held_.empty()) return;
  read_primary(run_, locks_.front().name, handles_.front(), [this](const Outcome<std::string>& primary) {
    if (!primary || !held_.empty() || std::exchange(primary_, *primary) == *primary) return;
    if (!primary_.empty()) run_.complain(printable(primary_) + " is primary");
  });
}

// The cell stamps every write with its time, so this rewrites the file unchanged. If another client writes first, its
// stamp is just as recent.
void Acquisition::read_cell_clock() {
  const std::string& name = locks_.front().name;
  const chubby::HandleId handle = handles_.front();
  run_.service().get_contents(
      handle, step<Contents>(name, [this, &name, handle](const Contents& before) {
        if (!schedule_if_due(before)) return;
        auto stamped = step<Contents>(name, [this](const Contents& after) {
          if (!invoked_ms_) {
            invoked_ms_ = after.stat.modified_ms;
            invoked_at_ = now();
          }
          if (schedule_if_due(after)) acquire();
        });
        run_.service().set_contents(
            handle, before.contents, before.stat.content_generation,
            [this, handle, stamped = std::move(stamped)](const Outcome<chubby::Stat>& written) mutable {
              if (!written && written.error().code != CallCode::generation_mismatch &&
                  written.error().code != CallCode::refused_before) {
                return stamped(std::unexpected(written.error()));
              }
              run_.service().get_contents(handle, std::move(stamped));
            });
      }));
}

std::optional<OncePer> Acquisition::schedule_if_due(const Contents& contents) {
  const auto schedule = OncePer::read(contents.contents, options_.once_per);
  if (!schedule) {
    run_.complain(holder_.names() + ": --once-per keeps its record in the lock file, but the file contains other data");
    holder_.stop(kLockFailed);
  } else if (invoked_ms_ && *invoked_ms_ < schedule->earliest_ms()) {
    if (isatty(STDERR_FILENO) != 0)  // cron would send any output by mail.
      run_.complain(
          fmt::format("{}: skipped, because the command was already started in this period; it can run again from {}",
                      holder_.names(), utc(schedule->earliest_ms())));
    holder_.stop(kCellDone);
  }
  return holder_.over() ? std::nullopt : schedule;
}

void Acquisition::failed(const std::string& name, const chubby::CallError& error) {
  if (error.code == CallCode::handle_invalid && !options_.attempt) {
    // The lock went with its file, so the cell no longer knows when the former holder has stopped.
    const Duration stopping = std::max(run_.first_to_expire().ttl(), options_.hold.kill_after.value_or(kCleanUpTime));
    return start_again(name, "the lock file was removed, and its holder needs time to stop",
                       stopping + options_.hold.lock_delay);
  }
  if (error.code == CallCode::session_expired && !options_.attempt && !handles_.empty()) {
    return start_again(name, "the session expired while this command was waiting", Duration::millis(100));
  }
  run_.complain(Run::text_of(name, error, /*making=*/true));
  if (error.code == CallCode::session_expired && !run_.client().was_refused() && !options_.attempt &&
      (round_ > 0 || options_.patience)) {
    return start_again(name, "a new session could not be opened", Duration::seconds(1));
  }
  const bool held = error.code == CallCode::lock_held || error.code == CallCode::lock_delayed;
  holder_.stop(held ? kLockNotGot : kLockFailed);
}

void Acquisition::start_again(const std::string& name, std::string_view why, Duration delay) {
  ++round_;
  close_handles();
  held_.clear();
  run_.complain(fmt::format("{}: {}; trying again in {} ms", name, why, delay.ms()));
  run_.executor().schedule(delay, [this] {
    run_.service().restart();
    make_next_parents(0);
  });
}

void Acquisition::close_handles() {
  for (const chubby::HandleId handle : std::exchange(handles_, {})) run_.service().close(handle, nullptr);
}

}  // namespace conclave::cli
