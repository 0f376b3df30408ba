// The vote of a server, and the votes of others. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>

#include "services/ensemble/core/election/voters.h"
#include "wire/apache/election.h"

namespace conclave::ensemble {

using wire::apache::kNobody;
using wire::apache::Notification;
using wire::apache::ServerState;

struct Vote {
  int64_t leader = kNobody;
  int64_t zxid = kNobody;   // the last one of that leader
  int64_t epoch = kNobody;  // and the last one with which it was in step
  int64_t round = 0;
  friend bool operator==(const Vote&, const Vote&) = default;

  static Vote of(const Notification& said) {
    return {.leader = said.leader, .zxid = said.zxid, .epoch = said.peer_epoch, .round = said.round};
  }
  // Which of two candidates is to lead? Rounds do not matter.
  bool beats(const Vote& other) const {
    return std::tie(epoch, zxid, leader) > std::tie(other.epoch, other.zxid, other.leader);
  }
};

// The last word of each voter.
class Votes {
 public:
  struct Word {
    ServerState state = ServerState::looking;
    Vote vote;
    int32_t format = 2;

    // Do both speak of the same leader? Servers that have one may have come to it in different rounds.
    bool alike(const Word& other) const {
      if (state == ServerState::looking || other.state == ServerState::looking) return vote == other.vote;
      if ((format == 0) != (other.format == 0)) return vote.leader == other.vote.leader;
      return vote.leader == other.vote.leader && vote.epoch == other.vote.epoch;
    }
  };

  void clear() { words_.clear(); }
  void set(int64_t voter, const Word& word) { words_[voter] = word; }
  // Do enough voters say this?
  bool decide(const Word& word, const Voters& voters) const {
    return voters.decide([&](int64_t voter) {
      const auto said = words_.find(voter);
      return said != words_.end() && said->second.alike(word);
    });
  }
  bool leads(int64_t server) const {
    const auto said = words_.find(server);
    return said != words_.end() && said->second.state == ServerState::leading;
  }

 private:
  std::map<int64_t, Word> words_;
};

}  // namespace conclave::ensemble
