// What the master says, and the calls that it is sent.
#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/plant.h"
#include "base/probe.h"
#include "client/chubby/session/session.h"

namespace conclave::chubby {
namespace {

constexpr size_t kReopenBytesMax = 512 << 10;  // of handles in one call, well below a frame's limit
constexpr int64_t kRetryFirstMs = 50;
constexpr int64_t kRetryMaxMs = 1'000;
constexpr char kMayBeAnotherCell[] = "the server did not confirm that it belongs to the same cell";

}  // namespace

void Session::on_message(const wire::ServerMessage& message, const wire::LongDirectory& directory) {
  check_time();
  if (dialling_.link() == nullptr) return;
  met_ = answered_ = true;
  ++figures_.messages_received;
  switch (message.body_case()) {
    case wire::ServerMessage::kElsewhere:
      return on_elsewhere(message.elsewhere());
    case wire::ServerMessage::kSessionOver:
      return on_session_over(message.session_over());
    case wire::ServerMessage::kWelcome:
      return welcomed() ? violated("received a second Welcome message") : on_welcome(message.welcome());
    case wire::ServerMessage::kKeepAlive:
      return welcomed() ? on_keep_alive(message.keep_alive())
                        : violated("received a KeepAlive before the server's handshake response (Welcome)");
    case wire::ServerMessage::kReply:
      return welcomed() ? on_reply(message.reply(), directory)
                        : violated("received a reply to a call before the server's handshake response (Welcome)");
    case wire::ServerMessage::kMembers:
      if (welcomed()) dialling_.locator().learn(message.members());
      break;
    case wire::ServerMessage::kAgain:
      return welcomed() ? on_again(message.again())
                        : violated("the server asked for a new handshake before it had answered the first");
    case wire::ServerMessage::BODY_NOT_SET:
      break;
  }
}

void Session::on_again(const wire::Again& message) {
  CONCLAVE_PROBE("chubby-client.hello-again");
  forget_connection();
  keep_alives_.stop_datagrams();  // The proxy would ignore them.
  // The proxy may hang, so a holder keeps time to find another one before its work must stop. Any other client can
  // outwait its lease if there is a new master, which has granted a whole one. A new connection would not be faster.
  const Duration left = keep_alives_.lease().end() - clock_.now();
  const Duration granted = message.epoch() > epoch_ ? keep_alives_.length() * 2 / 3 : Duration();
  dialling_.wait_again(holds_lock() ? left / 2 : std::max(left, granted));
  on_connected();
}

void Session::on_elsewhere(const wire::Elsewhere& message) {
  ++figures_.redirections;
  dialling_.locator().redirected(message);
  lose_connection("not the master: " + message.reason());
}

void Session::on_session_over(const wire::SessionOver& message) {
  if (!welcomed() && !dialling_.locator().is_of_cell(message.cell_uid())) return lose_connection(kMayBeAnotherCell);
  CONCLAVE_PROBE("chubby-client.session-over");
  dialling_.note_failure(message.reason());
  const bool opened = state_ != SessionState::opening && !ending_;
  finish(opened ? SessionState::expired : SessionState::none,
         {.code = CallCode::session_expired, .message = message.reason()}, /*is_refusal=*/session_ == SessionId());
}

void Session::on_welcome(const wire::Welcome& message) {
  const SessionId session(message.session());
  if (session == SessionId() || message.epoch() == 0)
    return violated("the server's handshake response (Welcome) has no session ID or no epoch");
  if (session_ != SessionId() && session != session_)
    return violated("the server's handshake response (Welcome) is for another session");
  if (message.epoch() < epoch_) return lose_connection("the server is no longer the master");
  // A server that resumes the session knows its password, which proves that it belongs to the cell.
  if (session_ == SessionId() && !dialling_.locator().is_of_cell(message.members().cell_uid()))
    return lose_connection(kMayBeAnotherCell);
  dialling_.locator().learn(message.members());
  dialling_.welcomed(Duration::millis(message.lease_ms()));
  ++figures_.connections;
  cell_ = message.cell();
  calls_.set_taken_by_master(message.calls_max());
  if (message.epoch() != epoch_) begin_epoch(message.epoch());
  Link* const link = dialling_.link();
  if (link == nullptr) return;
  if (session_ == SessionId()) {
    session_ = session;
    password_ = message.password();
  }
  keep_alives_.start(*link, session_, password_, epoch_, Duration::millis(message.lease_ms()), message.strict());
  pump();
}

void Session::begin_epoch(uint64_t epoch) {
  const bool fail_over = epoch_ != 0;
  epoch_ = epoch;
  calls_.drop_reopens();
  if (!fail_over) return;
  CONCLAVE_PROBE("chubby-client.new-epoch");
  ++figures_.fail_overs;
  calls_.forbid_keeping_all();
  user_.on_new_epoch();
  Call call;
  size_t bytes = 0;
  for (wire::Handle& handle : user_.handles_to_present()) {
    const size_t size = handle.ByteSizeLong();
    if (bytes != 0 && bytes + size > kReopenBytesMax) {
      calls_.add_reopen(std::exchange(call, Call()));
      bytes = 0;
    }
    bytes += size;
    *call.message.mutable_reopen()->add_handles() = std::move(handle);
  }
  if (bytes != 0) calls_.add_reopen(std::move(call));
}

void Session::on_keep_alive(const wire::KeepAliveReply& message) {
  if (message.epoch() != epoch_) {
    dialling_.locator().again();
    return lose_connection(
        fmt::format("the master has changed: received epoch {}, but expected epoch {}", message.epoch(), epoch_));
  }
  if (!keep_alives_.on_answer(message)) return;
  dialling_.locator().succeeded();
  pump();
}

void Session::on_notice(const wire::Notice& notice) {
  switch (notice.body_case()) {
    case wire::Notice::kInvalidation:
      ++figures_.invalidations;
      if (!CONCLAVE_PLANT(overtaken_reply_cached)) calls_.forbid_keeping(notice.invalidation().path());
      return user_.on_invalidation(notice.invalidation().path());
    case wire::Notice::kEvent:
      ++figures_.events;
      return user_.on_event(notice.event());
    case wire::Notice::kFailOver:
      calls_.forbid_keeping_all();
      return user_.on_fail_over();
    case wire::Notice::BODY_NOT_SET:
      break;  // of a kind that came later than this library
  }
}

void Session::on_reply(const wire::Reply& message, const wire::LongDirectory& directory) {
  const uint64_t number = message.number();
  if (!calls_.was_used(number)) return violated(fmt::format("received a reply to unknown call {}", number));
  if (message.code() == wire::WRONG_EPOCH) {
    dialling_.locator().again();
    return lose_connection(fmt::format("the master has changed: epoch {} has ended", epoch_));
  }
  if (message.code() == wire::BUSY || message.code() == wire::UNAVAILABLE) {
    CONCLAVE_PROBE("chubby-client.call-put-off");
    calls_.send_again(number);
    return put_off();
  }
  // Calls block in jeopardy (CH-71): the session may be over, and a lock that was granted be another's since. What was
  // done is answered the same when asked for again.
  if (state_ == SessionState::jeopardy && calls_.of_application(number)) {
    CONCLAVE_PROBE("chubby-client.answered-in-jeopardy");
    return calls_.send_again(number);
  }
  std::optional<Call> call = calls_.take(number);
  if (!call) return;  // answered on a former connection, too
  retries_ = 0;
  touch();
  if (call->message.has_reopen()) return on_presented(*call, message);
  if (call->changes && !call->path.empty()) {
    calls_.forbid_keeping(call->path);
    user_.on_invalidation(call->path);
  }
  if (call->given_up) {
    if (call->undo) call->undo(message);
  } else if (call->done) {
    Answer answer{.error = std::nullopt, .reply = &message, .directory = directory};
    answer.keep = message.cacheable() && call->keep && state_ == SessionState::safe;
    if (message.code() != wire::OK) answer.error = {.code = code_of(message.code()), .message = message.message()};
    call->done(answer);
  }
  pump();
}

void Session::on_presented(const Call& call, const wire::Reply& reply) {
  const wire::Reopen& asked = call.message.reopen();
  const wire::Reopened& answered = reply.reopened();
  if (reply.code() == wire::OK && answered.codes_size() != asked.handles_size())
    return violated("the master did not reopen every handle of the session");
  for (int i = 0; i < asked.handles_size(); ++i) {
    user_.on_presented(asked.handles(i).number(), reply.code() == wire::OK ? answered.codes(i) : reply.code());
  }
  pump();
}

void Session::put_off() {
  if (retry_timer_.armed()) return;
  const int64_t most = std::min(kRetryFirstMs << std::min(retries_++, 6), kRetryMaxMs);
  const auto pause = Duration::millis(
      static_cast<int64_t>(random_.between(static_cast<uint64_t>(most / 2), static_cast<uint64_t>(most))));
  retry_timer_.arm(pause, [this] {
    check_time();
    pump();
  });
}

void Session::send_cancel(uint64_t number) {
  wire::ClientMessage message;
  message.mutable_cancel()->set_number(number);
  dialling_.link()->send(message);
}

// Sends what may be sent: in jeopardy handles alone, so that they are there when it ends.
void Session::pump() {
  while (welcomed() && !retry_timer_.armed()) {
    Call* call = calls_.next(state_ != SessionState::safe);
    if (call == nullptr) return;
    if (call->given_up && !call->changes && !call->undo) {
      // Nobody wants to know any more. A place in a line that it had on a former connection must not outlive that.
      send_cancel(call->number);
      calls_.take(call->number);
      continue;
    }
    if (!call->cell.empty() && call->cell != cell_) {
      std::optional<Call> taken = calls_.take(call->number);
      if (!taken->given_up)
        taken->done({.error = CallError{CallCode::wrong_cell, fmt::format("this cell is {}", cell_)}});
      continue;
    }
    ++(call->sent_before ? figures_.calls_sent_again : figures_.calls_sent);
    call->sent_before = true;
    wire::ClientMessage message;
    message.mutable_call()->Swap(&call->message);
    message.mutable_call()->set_epoch(epoch_);
    message.mutable_call()->set_answered_below(std::min(calls_.answered_below(), call->number));
    dialling_.link()->send(message);
    message.mutable_call()->Swap(&call->message);
  }
}

}  // namespace conclave::chubby
