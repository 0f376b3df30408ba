#include "frontend/chubby/requests/replies.h"

#include <fmt/format.h>
#include <utility>

#include "frontend/chubby/costs.h"
#include "frontend/chubby/translate.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::chubby {

metrics::CallTable new_call_table() {
  static const metrics::Labels methods("method", {{wire::Call::kOpen, "Open"},
                                                  {wire::Call::kReopen, "Reopen"},
                                                  {wire::Call::kClose, "Close"},
                                                  {wire::Call::kGetContents, "GetContents"},
                                                  {wire::Call::kGetStat, "GetStat"},
                                                  {wire::Call::kReadDirectory, "ReadDirectory"},
                                                  {wire::Call::kSetContents, "SetContents"},
                                                  {wire::Call::kSetAcl, "SetAcl"},
                                                  {wire::Call::kDelete, "Delete"},
                                                  {wire::Call::kAcquire, "Acquire"},
                                                  {wire::Call::kAwaitLock, "AwaitLock"},
                                                  {wire::Call::kRelease, "Release"},
                                                  {wire::Call::kCheckSequencer, "CheckSequencer"},
                                                  {wire::Call::kEndSession, "EndSession"},
                                                  {wire::Call::kListLocks, "ListLocks"},
                                                  {wire::Call::kListSessions, "ListSessions"},
                                                  {wire::Call::kPrepare, "Prepare"},
                                                  {wire::Call::kDecide, "Decide"},
                                                  {wire::Call::kListPromises, "ListPromises"},
                                                  {wire::Call::kEvict, "Evict"}});
  static const metrics::Labels results("code", {{wire::OK, "OK"},
                                                {wire::WRONG_EPOCH, "WRONG_EPOCH"},
                                                {wire::NO_NODE, "NO_NODE"},
                                                {wire::NODE_EXISTS, "NODE_EXISTS"},
                                                {wire::NOT_EMPTY, "NOT_EMPTY"},
                                                {wire::PERMISSION_DENIED, "PERMISSION_DENIED"},
                                                {wire::NOT_OPEN, "NOT_OPEN"},
                                                {wire::HANDLE_INVALID, "HANDLE_INVALID"},
                                                {wire::WRONG_MODE, "WRONG_MODE"},
                                                {wire::GENERATION_MISMATCH, "GENERATION_MISMATCH"},
                                                {wire::NOT_A_FILE, "NOT_A_FILE"},
                                                {wire::NOT_A_DIRECTORY, "NOT_A_DIRECTORY"},
                                                {wire::LOCK_HELD, "LOCK_HELD"},
                                                {wire::LOCK_DELAYED, "LOCK_DELAYED"},
                                                {wire::LOCK_NOT_HELD, "LOCK_NOT_HELD"},
                                                {wire::TOO_LARGE, "TOO_LARGE"},
                                                {wire::BAD_ARGUMENT, "BAD_ARGUMENT"},
                                                {wire::REFUSED_BEFORE, "REFUSED_BEFORE"},
                                                {wire::BUSY, "BUSY"},
                                                {wire::UNAVAILABLE, "UNAVAILABLE"},
                                                {wire::CANCELLED, "CANCELLED"},
                                                {wire::GAVE_WAY, "GAVE_WAY"}});
  return {methods, results};
}

bool Replies::is_expected(SessionId session, uint64_t call) const {
  const auto expected = expected_.find(session);
  return expected != expected_.end() && expected->second.calls.contains(call);
}

size_t Replies::in_progress(SessionId session) const {
  const auto expected = expected_.find(session);
  return expected == expected_.end() ? 0 : expected->second.calls.size() - expected->second.waits.size();
}

bool Replies::expect(SessionId session, const wire::Call& call) {
  Expected& expected = expected_[session];
  const bool waits = call.has_await_lock();
  const bool has_room = waits ? expected.waits.size() < limits_.handles_max  // each handle has one place
                              : expected.calls.size() - expected.waits.size() < limits_.calls_max;
  expected.calls.try_emplace(call.number(), Begun{call.body_case(), clock_.now()});
  if (waits) expected.waits.insert(call.number());
  return has_room;
}

void Replies::session_ended(SessionId session) {
  const auto ended = expected_.find(session);
  if (ended == expected_.end()) return;
  const Instant now = clock_.now();
  for (const auto& [number, begun] : ended->second.calls) {
    // SessionCalls answers EndSession itself, after the session is gone.
    counts_.record(begun.method, begun.method == wire::Call::kEndSession ? wire::OK : wire::CANCELLED, now - begun.at);
  }
  expected_.erase(ended);
}

bool Replies::is_put_off(SessionId session, uint64_t call, size_t bytes) {
  const auto found = sessions_.find(session);
  const ClientLink* const link = found == sessions_.end() ? nullptr : found->second.link;
  if (link == nullptr || !link->lacks_memory_for(bytes)) return false;
  answer(session, call, wire::BUSY);
  return true;
}

void Replies::answer(const Asked& asked, wire::Code code, std::string message) {
  wire::Reply reply;
  reply.set_code(code);
  reply.set_message(std::move(message));
  answer(asked, std::move(reply));
}

void Replies::answer(const Asked& asked, state::Code code) {
  answer(asked, to_wire(code), std::string(code == state::Code::quota_exceeded ? kNoRoom : ""));
}

void Replies::answer(const Asked& asked, wire::Reply reply) {
  if (log_ != nullptr && asked.call.has_open()) record_open(asked, reply);
  reply.set_number(asked.call.number());
  answer(asked.session, std::move(reply));
}

void Replies::answer(SessionId session, uint64_t call, wire::Code code, std::string message) {
  wire::Reply reply;
  reply.set_number(call);
  reply.set_code(code);
  reply.set_message(std::move(message));
  answer(session, std::move(reply));
}

void Replies::answer(SessionId session, wire::Reply reply) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return;
  const uint64_t call = reply.number();
  const wire::Code code = reply.code();
  Bytes frame;
  if (found->second.link != nullptr) {
    wire::ServerMessage message;
    *message.mutable_reply() = std::move(reply);
    put_frame(message, &frame);
  }
  answer(session, call, std::span(&frame, 1), code);
}

void Replies::answer(SessionId session, uint64_t call, std::span<Bytes> frame, wire::Code code) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end() || !is_expected(session, call)) return;
  ClientLink* const link = found->second.link;
  size_t bytes = 0;
  for (const Bytes& piece : frame) bytes += piece.size();
  if (link != nullptr && bytes > kFrameLengthBytes + link->frame_bytes_max()) {
    wire::Reply refusal;
    refusal.set_number(call);
    refusal.set_code(wire::TOO_LARGE);
    refusal.set_message(fmt::format("the response has {} bytes, which exceeds this client's limit of {}", bytes,
                                    link->frame_bytes_max()));
    return answer(session, std::move(refusal));
  }
  Expected& expected = expected_.at(session);
  const auto begun = expected.calls.find(call);
  const Instant now = clock_.now();
  counts_.record(begun->second.method, code, now - begun->second.at);
  expected.calls.erase(begun);
  expected.waits.erase(call);
  if (link == nullptr) return;
  if (const auto& tenancy = found->second.tenancy) tenancy->sent(bytes, now);
  work_ += (std::exchange(last_answered_, session) == session ? cost::kUpdate : kSendCost) + bytes * cost::kByte;
  link->send_pieces(frame);
}

// A client that has a file open may read it from its cache, without a message.
void Replies::record_open(const Asked& asked, const wire::Reply& reply) const {
  const std::string& path = asked.call.open().path();
  const auto session = sessions_.find(asked.session);
  if (session == sessions_.end() || !log_->wants(audit::Operation::open, path)) return;
  const bool done = reply.code() == wire::OK;
  log_->add({.operation = audit::Operation::open,
             .result = done ? audit::Result::success : audit::Result::failure,
             .session = asked.session,
             .who = session->second.identities,
             .node = path,
             .reason = done ? std::string() : wire::Code_Name(reply.code())});
}

size_t Replies::size() const {
  size_t sum = 0;
  for (const auto& [session, expected] : expected_) sum += expected.calls.size();
  return sum;
}

}  // namespace conclave::frontend::chubby
