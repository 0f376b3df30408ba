#include "frontend/chubby/requests/replies.h"

#include <fmt/format.h>
#include <utility>

#include "frontend/chubby/costs.h"
#include "frontend/chubby/translate.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::chubby {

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
  expected.calls.insert(call.number());
  if (waits) expected.waits.insert(call.number());
  return has_room;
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
  Bytes frame;
  if (found->second.link != nullptr) {
    wire::ServerMessage message;
    *message.mutable_reply() = std::move(reply);
    put_frame(message, &frame);
  }
  answer(session, call, std::span(&frame, 1));
}

void Replies::answer(SessionId session, uint64_t call, std::span<Bytes> frame) {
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
  expected.calls.erase(call);
  expected.waits.erase(call);
  if (link == nullptr) return;
  if (const auto& tenancy = found->second.tenancy) tenancy->sent(bytes, clock_.now());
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
