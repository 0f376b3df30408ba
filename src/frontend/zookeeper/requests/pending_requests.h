// The requests of one connection that have no reply yet, in order of arrival. Writes after a sync are held here until
// that is answered (P2 of pipeline.h). Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/time.h"
#include "replica/replica_port.h"
#include "state/txn/request.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

struct PendingRequest {
  int32_t xid = 0;
  wire::OpCode op = wire::OpCode::error;
  bool ready = true;  // a write is not until it completes; a read runs when it comes to the front
  wire::ErrorCode refused = wire::ErrorCode::ok;  // known to fail without asking anyone
  Instant received;
  size_t bytes = 0;
  Bytes body;                     // of a read that waits, or a check or sync, to answer from; of a backup, the answer
  std::vector<wire::OpCode> ops;  // of a multi
  replica::Reply reply;           // of a write that completed
  bool barrier = false;           // a sync that the replica took
  std::unique_ptr<state::Request> held = nullptr;  // of a write behind a sync: not submitted yet
};

// The work of a read that may take several turns (P5 of pipeline.h), in bytes of a request. 0: it is another request.
inline constexpr size_t kLongReadWeightMax = 32 << 10;
inline size_t long_read_weight(const PendingRequest& request) {
  using enum wire::OpCode;
  if (request.op == get_ephemerals || request.op == get_acl || request.op == who_am_i) return kLongReadWeightMax;
  return request.op == multi_read || request.op == set_watches || request.op == set_watches2 ? request.bytes + 1 : 0;
}

class PendingRequests {
 public:
  size_t size() const { return queue_.size() - head_; }
  std::span<const PendingRequest> all() const { return std::span(queue_).subspan(head_); }
  size_t bytes() const { return bytes_; }
  // With what each request takes in this queue and at the replica.
  static size_t memory_of(const PendingRequest& request) { return request.bytes + kRequestBytes; }
  size_t memory() const { return bytes_ + size() * kRequestBytes; }
  size_t long_reads_weight() const { return long_reads_weight_; }
  // A write that comes now is behind a sync.
  bool has_sync() const { return syncs_ > 0; }
  bool front_is_ready() const { return size() > 0 && queue_[head_].ready; }

  // Returns its number.
  uint64_t add(PendingRequest&& request) {
    if (head_ > 32 && head_ > queue_.size() / 2) {
      queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(head_));
      head_ = 0;
    }
    bytes_ += request.bytes;
    long_reads_weight_ += long_read_weight(request);
    if (request.barrier) ++syncs_;
    if (request.held) holding_ = true;
    queue_.push_back(std::move(request));
    return head_number_ + size() - 1;
  }

  // REQUIRES: it was added and not taken.
  PendingRequest& at(uint64_t number) {
    CONCLAVE_ASSERT(number >= head_number_);
    CONCLAVE_ASSERT(number - head_number_ < size());
    return queue_[head_ + static_cast<size_t>(number - head_number_)];
  }

  // REQUIRES: size() > 0.
  PendingRequest take_front() {
    PendingRequest request = std::move(queue_[head_]);
    ++head_;
    ++head_number_;
    bytes_ -= request.bytes;
    long_reads_weight_ -= long_read_weight(request);
    if (request.barrier) --syncs_;
    if (head_ == queue_.size()) {
      queue_.clear();
      if (queue_.capacity() > kKeptMax) queue_.shrink_to_fit();
      head_ = 0;
    }
    return request;
  }

  // Calls `submit` with the writes that no sync is before any more, and their numbers.
  template <class Submit>
  void let_go(Submit submit) {
    if (!holding_) return;
    for (size_t i = head_; i < queue_.size(); ++i) {
      if (queue_[i].barrier) return;
      if (!queue_[i].held) continue;
      const auto request = std::exchange(queue_[i].held, nullptr);
      submit(std::move(*request), head_number_ + i - head_);
    }
    holding_ = false;
  }

 private:
  static constexpr size_t kRequestBytes = 256;
  static constexpr size_t kKeptMax = 64;  // places, in an idle connection

  std::vector<PendingRequest> queue_;  // from head_ on
  size_t head_ = 0;
  uint64_t head_number_ = 1;  // of queue_[head_]
  size_t bytes_ = 0;
  size_t long_reads_weight_ = 0;
  size_t syncs_ = 0;
  bool holding_ = false;  // some writes are held
};

}  // namespace conclave::frontend::zookeeper
