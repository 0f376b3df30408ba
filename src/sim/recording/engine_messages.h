// What the engines of a cell say to each other: a message leaves when its frame does, and arrives when the other engine
// takes it. What was sent before one that is taken, and was not taken, is lost. One thread.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>

#include "consensus/factory/factory.h"
#include "page/recording/recording.h"

namespace conclave::sim {

class EngineMessages {
 public:
  EngineMessages(recording::Recording& out, consensus::EngineKind engine) : out_(out), engine_(engine) {}

  // For messages that arrive in any order: whoever moves them says which is taken, by the number in the recording.
  uint64_t tell(Instant now, ReplicaId from, ReplicaId to, const consensus::Message& message);

  void sent(Instant now, ReplicaId from, ReplicaId to, const consensus::Message& message);
  void taken(Instant now, ReplicaId from, ReplicaId to, const consensus::Message& message);
  // The process of `to` has ended: it takes nothing more of what is on its way.
  void lose_all(Instant now, ReplicaId to);

 private:
  struct Flight {
    uint64_t id = 0;  // in the recording
    uint64_t content = 0;
  };
  struct Link {
    std::deque<Flight> flights;
    std::string ballot;                       // of the newest message that names one
    std::map<std::string, std::string> said;  // by type: the newest message, without its stamp
  };
  static bool is_background(Link& link, const recording::Message& message);

  recording::Recording& out_;
  const consensus::EngineKind engine_;
  std::map<std::pair<ReplicaId, ReplicaId>, Link> links_;
};

}  // namespace conclave::sim
