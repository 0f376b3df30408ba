#include "sim/recording/program_messages.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "wire/chubby/message.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::sim {
namespace {

namespace chubby = wire::chubby;
namespace zookeeper = wire::zookeeper;

struct Words {
  std::string_view type, text;
};

Words words_of(const chubby::Call& call) {
  switch (call.body_case()) {
    case chubby::Call::kOpen:
      return {"open", call.open().path()};
    case chubby::Call::kReopen:
      return {"reopen", "its handles, at a new master"};
    case chubby::Call::kClose:
      return {"close", ""};
    case chubby::Call::kGetContents:
    case chubby::Call::kGetStat:
    case chubby::Call::kReadDirectory:
      return {"read", ""};
    case chubby::Call::kSetContents:
      return {"write", ""};
    case chubby::Call::kSetAcl:
      return {"set rights", ""};
    case chubby::Call::kDelete:
      return {"delete", ""};
    case chubby::Call::kAcquire:
      return {"acquire", "the lock, if it is free"};
    case chubby::Call::kAwaitLock:
      return {"wait", "until the lock can be had"};
    case chubby::Call::kRelease:
      return {"release", "the lock"};
    case chubby::Call::kEvict:
      return {"evict", "the holder"};
    case chubby::Call::kCheckSequencer:
      return {"good?", call.check_sequencer().sequencer()};
    case chubby::Call::kEndSession:
      return {"end", "the session"};
    case chubby::Call::kPrepare:
      return {"prepare", call.prepare().name()};
    case chubby::Call::kDecide:
      return {call.decide().commit() ? "commit" : "abort", call.decide().name()};
    case chubby::Call::kListLocks:
    case chubby::Call::kListSessions:
    case chubby::Call::kListPromises:
      return {"list", ""};
    case chubby::Call::BODY_NOT_SET:
      break;
  }
  return {"call", ""};
}

// "LOCK_HELD" as "lock held".
std::string lower_case(std::string words) {
  for (char& c : words) c = c == '_' ? ' ' : static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  return words;
}

// That cached data is old is nothing that a program is told.
void describe_notice(const chubby::Notice& notice, recording::Message& message) {
  if (notice.has_invalidation()) return;
  message.background = false;
  message.type = notice.has_fail_over() ? "a new master" : lower_case(chubby::Event::Kind_Name(notice.event().kind()));
}

int32_t number_at(BytesView frame, size_t at) {
  if (frame.size() < at + sizeof(int32_t)) return 0;
  int32_t number = 0;
  std::memcpy(&number, frame.data() + at, sizeof(number));
  return big_endian(number);
}

}  // namespace

void ProgramMessages::sent(Instant now, uint32_t from, uint32_t to, uint64_t channel, BytesView bytes) {
  if (!programs_.contains(from) && !programs_.contains(to)) return;
  if (places_.name(from) == nullptr || places_.name(to) == nullptr) return;
  Direction& direction = channels_[{channel, from}];
  std::vector<uint64_t>& flight = direction.flights.emplace_back();
  // A frame that is none ends the connection; the other side will say so.
  static_cast<void>(direction.frames.feed(bytes, [&](BytesView frame) {
    flight.push_back(out_.send(now, describe(from, to, !std::exchange(direction.greeted, true), frame)));
    return true;
  }));
}

void ProgramMessages::arrived(Instant now, uint32_t from, uint64_t channel) {
  const auto found = channels_.find({channel, from});
  if (found == channels_.end() || found->second.flights.empty()) return;
  for (const uint64_t message : found->second.flights.front()) out_.got(now, message);
  found->second.flights.pop_front();
}

void ProgramMessages::ended(Instant now, uint64_t channel) {
  for (auto it = channels_.lower_bound({channel, 0}); it != channels_.end() && it->first.first == channel;) {
    for (const std::vector<uint64_t>& flight : it->second.flights) {
      for (const uint64_t message : flight) out_.lost(now, message);
    }
    it = channels_.erase(it);
  }
}

recording::Message ProgramMessages::describe(uint32_t from, uint32_t to, bool first, BytesView frame) {
  recording::Message message{.from = *places_.name(from), .to = *places_.name(to)};
  const auto asks = programs_.find(from);
  const auto answers = programs_.find(to);
  if (asks != programs_.end() && answers != programs_.end()) {
    message.text = printable(frame);
    message.type = message.text.substr(0, message.text.find_first_of(" :"));
    message.refusal = message.type == "refused";
    return message;
  }
  const bool is_request = asks != programs_.end();
  Program& program = is_request ? asks->second : answers->second;
  if (program.protocol == Protocol::chubby) {
    if (const auto said = chubby::decode_server_message(frame); !is_request && said && said->has_welcome()) {
      on_session_(to, SessionId(said->welcome().session()));
    }
    describe_chubby(frame, is_request, program, message);
  } else {
    describe_zookeeper(frame, is_request, first, program, message);
  }
  return message;
}

void ProgramMessages::describe_chubby(BytesView frame, bool is_request, Program& program, recording::Message& message) {
  if (is_request) {
    const auto said = chubby::decode_client_message(frame);
    if (!said) return;
    if (said->has_call()) return describe_call(said->call(), program, message);
    message.type = said->has_hello() ? "hello" : said->has_cancel() ? "cancel" : "KeepAlive";
    message.background = !said->has_cancel();  // it says hello to one after the other until one is the master
    return;
  }
  const auto said = chubby::decode_server_message(frame);
  if (!said) return;
  if (said->has_reply()) return describe_reply(said->reply(), program, message);
  if (said->has_keep_alive()) {
    message.type = "lease";
    message.background = true;
    for (const chubby::Notice& notice : said->keep_alive().notices()) describe_notice(notice, message);
  } else if (said->has_welcome()) {
    message.type = "welcome";
    message.text = fmt::format("epoch {}, a lease of {} ms", said->welcome().epoch(), said->welcome().lease_ms());
  } else if (said->has_elsewhere()) {
    message.type = "not here";
    message.text = said->elsewhere().reason();
    message.background = message.refusal = true;
  } else {
    message.type = "session over";
    message.text = said->session_over().reason();
    message.refusal = true;
  }
}

void ProgramMessages::describe_call(const chubby::Call& call, Program& program, recording::Message& message) {
  const auto [type, text] = words_of(call);
  program.calls[call.number()] = message.type = type;
  message.text = printable(text);
}

void ProgramMessages::describe_reply(const chubby::Reply& reply, Program& program, recording::Message& message) {
  const std::string asked = std::exchange(program.calls[reply.number()], "");
  program.calls.erase(reply.number());
  message.refusal = reply.code() != chubby::OK || (reply.has_sequencer() && !reply.sequencer().valid());
  if (reply.code() != chubby::OK) {
    message.type = lower_case(chubby::Code_Name(reply.code()));
  } else if (reply.has_acquired()) {
    message.type = "yours";
  } else if (reply.has_sequencer()) {
    message.type = reply.sequencer().valid() ? "yes" : "no";
  } else {
    message.type = asked == "wait" ? "your turn" : "done";
  }
  message.text = fmt::format("answers \"{}\"", asked);
}

// Requests are a number, an opcode, and mostly a path; replies the number, a zxid, and a code.
void ProgramMessages::describe_zookeeper(BytesView frame, bool is_request, bool first, Program& program,
                                         recording::Message& message) {
  constexpr size_t kCode = 12, kPath = 12;
  if (first) {
    message.type = is_request ? "connect" : "connected";
    return;
  }
  const int32_t xid = number_at(frame, 0);
  message.background = xid == zookeeper::kXidPing;
  if (is_request) {
    const auto operation = zookeeper::opcode_from_wire(number_at(frame, 4));
    message.type = operation ? to_string(*operation) : "request";
    const auto size = static_cast<size_t>(std::max(number_at(frame, 8), 0));
    const BytesView path = frame.substr(std::min(kPath, frame.size()), size);
    message.text = path.starts_with('/') ? fmt::format("{} {}", message.type, printable(path)) : message.type;
    program.calls[static_cast<uint64_t>(xid)] = message.text;
  } else if (xid == zookeeper::kXidNotification) {
    message.type = "event";
  } else {
    const auto code = static_cast<zookeeper::ErrorCode>(number_at(frame, kCode));
    message.refusal = code != zookeeper::ErrorCode::ok;
    message.type = message.refusal ? to_string(code) : "ok";
    message.text = fmt::format("answers \"{}\"", std::exchange(program.calls[static_cast<uint64_t>(xid)], ""));
    program.calls.erase(static_cast<uint64_t>(xid));
  }
}

}  // namespace conclave::sim
