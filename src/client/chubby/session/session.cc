// The life of the session: its state, by the clock, and its end. Messages are in session_messages.cc.
#include "client/chubby/session/session.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/plant.h"
#include "base/probe.h"

namespace conclave::chubby {
namespace {

void fail_call(Call& call, const CallError& why) {
  if (!call.given_up && call.done) call.done({.error = why});
}

}  // namespace

Session::Session(const Surroundings& around, const Options& options, SessionUser& user, Figures& figures)
    : clock_(around.clock),
      options_(options),
      user_(user),
      figures_(figures),
      random_(around.entropy.u64()),
      state_timer_(around.executor),
      dialling_(around.clock, around.executor, around.network, options, random_, *this, figures),
      keep_alives_(around.clock, around.executor, around.network, options, *this, figures),
      calls_(options.calls_max),
      retry_timer_(around.executor),
      idle_timer_(around.executor),
      end_timer_(around.executor) {}

void Session::submit(Call call) {
  check_time();
  touch();
  if (state_ == SessionState::expired) return fail_call(call, {.code = CallCode::session_expired});
  if (ending_) return ending_->after.push_back(std::move(call));
  calls_.add(std::move(call));
  if (state_ == SessionState::none) return open();
  pump();
}

size_t Session::give_up(const std::function<bool(const Call&)>& which, const CallError& why) {
  auto gone = calls_.give_up(which);
  for (auto& [done, number, turn] : gone) {
    if (const uint64_t known = number != 0 ? number : turn; known != 0 && welcomed()) send_cancel(known);
    if (done) done({.error = why, .given_up = number != 0});
  }
  std::vector<Call> dropped;
  if (ending_) {
    std::erase_if(ending_->after, [&](Call& call) {
      if (!which(call)) return false;
      dropped.push_back(std::move(call));
      return true;
    });
  }
  for (Call& call : dropped) fail_call(call, why);
  return gone.size() + dropped.size();
}

void Session::end(Duration patience, Task done) {
  check_time();
  if (state_ == SessionState::none || state_ == SessionState::expired) return done();
  const CallError why{.code = CallCode::session_expired, .message = "the session was ended by this client"};
  if (state_ == SessionState::opening) {
    finish(SessionState::none, why);
    return done();
  }
  if (ending_) return ending_->done.push_back(std::move(done));
  ending_.emplace().done.push_back(std::move(done));
  Call call;
  call.changes = true;
  call.message.mutable_end_session();
  call.done = [this, why](const Answer&) {
    if (ending_) finish(SessionState::none, why);
  };
  calls_.add(std::move(call));
  end_timer_.arm(patience, [this, why] { finish(SessionState::none, why); });
  pump();
}

void Session::restart() {
  if (state() == SessionState::expired) state_ = SessionState::none;
}

SessionState Session::state() {
  check_time();
  return state_;
}

void Session::open() {
  state_ = SessionState::opening;
  opening_since_ = clock_.now();
  arm_state_timer();
  dialling_.start();
}

// --- connections

void Session::on_connected() {
  answered_ = false;
  wire::ClientMessage message;
  wire::Hello& hello = *message.mutable_hello();
  hello.set_protocol(wire::kProtocol);
  hello.set_cell(options_.cell);
  hello.set_session(session_.value);
  hello.set_password(password_);
  hello.set_frame_bytes_max(wire::kServerFrameBytesMax);
  if (options_.ttl != Duration()) {
    hello.set_lease_ms(static_cast<uint32_t>(std::clamp<int64_t>(options_.ttl.ms(), 1, UINT32_MAX)));
  }
  hello.set_no_cache(options_.cache_entries_max == 0);
  hello.set_cell_uid(dialling_.locator().cell_uid());
  hello.set_learns_members(true);
  hello.set_forward(dialling_.locator().wants_forwarding());
  hello.set_stays(true);
  for (const Credential& credential : options_.credentials) {
    wire::Credential& out = *hello.add_credentials();
    out.set_scheme(credential.scheme);
    out.set_secret(credential.secret);
  }
  if (!options_.user.empty()) {
    wire::Credential& user = *hello.add_credentials();
    user.set_scheme("sasl");
    user.set_secret(options_.user + ':' +
                    (options_.current_password ? options_.current_password() : options_.password));
  }
  keep_alives_.on_hello();
  dialling_.link()->send(message);
}

void Session::on_lost(const std::string& reason, bool broken_protocol) {
  check_time();
  if (dialling_.link() == nullptr) return;
  std::string why = reason;
  const bool in_tls = dialling_.link()->has_tls_error();  // what is wrong with that explains itself
  if (!answered_ && !in_tls) {
    why += " during the handshake: is this the port of the lock service";
    why += options_.encryption == nullptr ? ", and does the server accept connections without TLS?" : "?";
  }
  if (broken_protocol) return violated(why);
  Refusal refusal = in_tls ? Refusal::for_good : Refusal::closed;
  if (answered_) refusal = Refusal::none;
  lose_connection(why, refusal);
}

void Session::on_overdue() {
  dialling_.locator().timed_out();
  KeepAlivesUser::on_overdue();
}

void Session::violated(const std::string& what) {
  CONCLAVE_PROBE("chubby-client.server-broke-protocol");
  ++figures_.violations;
  lose_connection("protocol violation: " + what, answered_ ? Refusal::none : Refusal::for_good);
}

// The one way in which a connection ends without ending the session.
void Session::lose_connection(const std::string& reason, Refusal refusal) {
  forget_connection();
  dialling_.go_on(reason, refusal);
}

void Session::forget_connection() {
  keep_alives_.stop();
  retry_timer_.cancel();
  calls_.connection_lost();
}

// --- time

// A process may have been stopped for long, and its timers be late: so everything asks the clock first.
void Session::check_time() {
  const Instant now = clock_.now();
  if (state_ == SessionState::opening) return check_opening(now);
  if (state_ == SessionState::safe && !keep_alives_.lease().runs(now) && !CONCLAVE_PLANT(jeopardy_not_noticed)) {
    CONCLAVE_PROBE("chubby-client.jeopardy");
    state_ = SessionState::jeopardy;
    ++figures_.jeopardies;
    user_.on_jeopardy();
    arm_state_timer();
  }
  if (state_ == SessionState::jeopardy && keep_alives_.lease().lost(now)) {
    CONCLAVE_PROBE("chubby-client.grace-ended");
    const auto state = ending_ ? SessionState::none : SessionState::expired;
    finish(state, {.code = CallCode::session_expired,
                   .message = "could not reconnect within the grace period: " + last_failure()});
  }
}

void Session::check_opening(Instant now) {
  const Duration waited = now - opening_since_;
  const bool in_vain = waited >= options_.first_contact && met_nobody();
  if (!in_vain && waited < options_.grace) return;
  finish(SessionState::none,
         {.code = CallCode::session_expired,
          .message = (in_vain ? "no server of the cell answers: " : "no master was found: ") + last_failure()});
}

void Session::arm_state_timer() {
  Instant at = keep_alives_.lease().end();
  if (state_ == SessionState::opening) {
    const Instant contact = opening_since_ + options_.first_contact;
    at = opening_since_ + options_.grace;
    if (clock_.now() < contact) at = std::min(at, contact);
  }
  if (state_ == SessionState::jeopardy) at = keep_alives_.lease().grace_end();
  state_timer_.arm(at - clock_.now(), [this] {
    check_time();
    if (state_ == SessionState::opening) arm_state_timer();
  });
}

void Session::on_lease() {
  if (state_ == SessionState::jeopardy) {
    state_ = SessionState::safe;
    user_.on_safe();
  } else if (state_ == SessionState::opening) {
    state_ = SessionState::safe;
    touch();
    arm_idle_timer();
  }
  arm_state_timer();
}

// --- the end

void Session::arm_idle_timer() {
  if (options_.idle_end.us <= 0) return;
  const Duration rest = touched_ + options_.idle_end - clock_.now();
  idle_timer_.arm(std::max(rest, Duration::millis(1)), [this] { on_idle_timer(); });
}

void Session::on_idle_timer() {
  check_time();
  if (state_ != SessionState::safe && state_ != SessionState::jeopardy) return;
  if (!calls_.empty() || user_.has_open_handles()) touch();
  if (clock_.now() - touched_ < options_.idle_end) return arm_idle_timer();
  CONCLAVE_PROBE("chubby-client.idle-end");
  end(options_.grace, [] {});
}

void Session::finish(SessionState state, const CallError& why, bool is_refusal) {
  was_refused_ = is_refusal;
  for (Timer* timer : {&state_timer_, &idle_timer_, &end_timer_}) timer->cancel();
  forget_connection();
  dialling_.stop();
  keep_alives_.reset();
  state_ = state;
  session_ = SessionId();
  password_.clear();
  epoch_ = 0;
  std::vector<Call> calls = calls_.take_all();
  Ending ending = std::exchange(ending_, std::nullopt).value_or(Ending());
  user_.on_gone(state);
  for (Call& call : calls) fail_call(call, why);
  for (Task& task : ending.done) task();
  for (Call& call : ending.after) submit(std::move(call));
}

}  // namespace conclave::chubby
