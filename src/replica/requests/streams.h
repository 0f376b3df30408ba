// Requests of replicas as they reach the master: one stream for each process of a replica, and the answers that it may
// not have received. Loop thread only; no I/O of its own.
//
//   M1  From each origin, sequences are taken 1, 2, 3 ... without gap or repetition (go-back-N). Once a new incarnation
//       of an origin has been heard, nothing of an earlier one is taken, however late it arrives.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/ids.h"
#include "replica/queue/taken_request.h"
#include "wire/peer/request_messages.h"

namespace conclave::replica {

class Streams {
 public:
  using Answer = std::function<void(wire::peer::Answers)>;
  using Handle = std::function<void(TakenRequest&&)>;

  void clear() { origins_.clear(); }

  // `handle` gets the new requests of the message, in order, and must not clear the streams. `answer_again` first gets
  // the answers to what was taken before.
  void take(ReplicaId from, const wire::peer::Forward& forward, const Answer& answer_again, const Handle& handle);
  // The answer is kept until its origin says that it has it. False: that process is gone, and needs none.
  bool answered(const state::RequestTag& tag, const wire::peer::Answers::Item& answer);
  // Its outcome is in the log, where the origin finds it.
  void applied(const state::RequestTag& tag);

  size_t unanswered() const;
  size_t answers_kept() const;

 private:
  struct Origin {
    uint64_t incarnation = 0;
    std::vector<uint64_t> former;  // incarnations whose stream has ended
    uint64_t next_sequence = 1;
    std::map<uint64_t, wire::peer::Answers::Item> answers;  // by sequence, until the origin has them
    absl::btree_map<uint64_t, uint64_t> sequence_of;        // of answers still awaited: number to sequence
  };

  // The stream that `incarnation` of `from` is in; null when that one has ended.
  Origin* stream_of(ReplicaId from, uint64_t incarnation);
  Origin* find(const state::RequestTag& tag);

  std::map<ReplicaId, Origin> origins_;
};

}  // namespace conclave::replica
