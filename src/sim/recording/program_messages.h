// What programs say to replicas and to each other, over connections. A message leaves with the bytes that complete its
// frame, and arrives when they do. One thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/codec/frame.h"
#include "page/recording/recording.h"
#include "sim/recording/places.h"
#include "wire/chubby/chubby.pb.h"

namespace conclave::sim {

class ProgramMessages {
 public:
  // What a program speaks with replicas. Between programs every frame is a text, its first word the type.
  enum class Protocol : uint8_t { zookeeper, chubby };

  // `on_session` hears which session of the lock service a program got.
  ProgramMessages(recording::Recording& out, const Places& places,
                  std::function<void(uint32_t program, SessionId)> on_session)
      : out_(out), places_(places), on_session_(std::move(on_session)) {}

  void add(uint32_t program, Protocol protocol) { programs_[program].protocol = protocol; }
  void sent(Instant now, uint32_t from, uint32_t to, uint64_t channel, BytesView bytes);
  void arrived(Instant now, uint32_t from, uint64_t channel);
  // The connection is over, and whatever is on its way.
  void ended(Instant now, uint64_t channel);

 private:
  struct Program {
    Protocol protocol = Protocol::chubby;
    std::map<uint64_t, std::string> calls;  // without an answer, by number: their types
  };
  struct Direction {
    FrameReader frames{SIZE_MAX / 2};
    bool greeted = false;                       // its first frame has gone
    std::deque<std::vector<uint64_t>> flights;  // numbers in the recording, by what was given to the connection
  };
  recording::Message describe(uint32_t from, uint32_t to, bool first, BytesView frame);
  static void describe_call(const wire::chubby::Call& call, Program& program, recording::Message& message);
  static void describe_reply(const wire::chubby::Reply& reply, Program& program, recording::Message& message);
  static void describe_chubby(BytesView frame, bool is_request, Program& program, recording::Message& message);
  static void describe_zookeeper(BytesView frame, bool is_request, bool first, Program& program,
                                 recording::Message& message);

  recording::Recording& out_;
  const Places& places_;
  const std::function<void(uint32_t, SessionId)> on_session_;
  std::map<uint32_t, Program> programs_;                         // by host
  std::map<std::pair<uint64_t, uint32_t>, Direction> channels_;  // by channel and sender
};

}  // namespace conclave::sim
