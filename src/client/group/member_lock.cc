#include "client/group/member_lock.h"

namespace conclave::group {
namespace {

constexpr Duration kLockCheck = Duration::millis(500);  // sends no message

}  // namespace

void MemberLock::release() {
  attempt_.reset();
  executor_.cancel(std::exchange(timer_, 0));
  if (opening_ != chubby::CallId()) service_.cancel(std::exchange(opening_, chubby::CallId()));
  if (handle_ != chubby::HandleId()) service_.close(std::exchange(handle_, chubby::HandleId()), nullptr);
}

// A member waits for the lock, since a probe holds it for a moment. A probe does not wait.
void MemberLock::take(chubby::LockMode mode, chubby::Completion<void> done) {
  release();
  attempt_.emplace();
  auto acquired = attempt_->guard([done = std::move(done)](const chubby::Outcome<chubby::Acquired>& outcome) mutable {
    if (!outcome) return done(std::unexpected(outcome.error()));
    done({});
  });
  opening_ = service_.open(path_, {.mode = {.read = true, .write = true}},
                           attempt_->guard([this, mode, acquired = std::move(acquired)](
                                               const chubby::Outcome<chubby::Opened>& opened) mutable {
                             opening_ = chubby::CallId();
                             if (!opened)
                               return acquired(chubby::Outcome<chubby::Acquired>(std::unexpected(opened.error())));
                             handle_ = opened->handle;
                             if (mode == chubby::LockMode::shared) {
                               service_.acquire(handle_, mode, std::move(acquired));
                             } else {
                               service_.try_acquire(handle_, mode, std::move(acquired));
                             }
                           }));
}

void MemberLock::hold(std::function<void()> on_expired) {
  on_expired_ = std::move(on_expired);
  take(chubby::LockMode::shared, [this](const chubby::Outcome<void>& /*check_later() sees it*/) { check_later(); });
}

void MemberLock::check_later() {
  timer_ = executor_.schedule(kLockCheck, [this] {
    if (service_.session_state() == chubby::SessionState::expired) on_expired_();
    if (service_.get_sequencer(handle_)) return check_later();
    hold(on_expired_);
  });
}

void MemberLock::probe(chubby::Completion<bool> done) {
  take(chubby::LockMode::exclusive, [this, done = std::move(done)](const chubby::Outcome<void>& taken) mutable {
    release();
    if (taken) return done(false);
    const chubby::CallCode code = taken.error().code;
    if (code == chubby::CallCode::lock_held || code == chubby::CallCode::lock_delayed) return done(true);
    done(std::unexpected(taken.error()));
  });
}

}  // namespace conclave::group
