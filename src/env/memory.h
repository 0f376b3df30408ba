// The one account of a server's memory. The replicated state has a limit of its own, which the master enforces. All
// buffers share what that limit leaves, less the part of the resident size that nobody accounts for. Loop thread only.
//
// The account refuses nothing by itself. Each holder asks it before growing, and then waits, gives up what it can
// rebuild, or refuses, in this order.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace conclave::env {

enum class Use : uint8_t {
  state,        // the tree, the keyspace and its history, sessions, locks
  log,          // entries in memory, and on their way to the disk, to peers and to the state
  snapshots,    // old copies that a snapshot has yet to write, and what healing holds
  requests,     // of clients, partial or waiting for their outcome
  responses,    // that clients have not read, and what long ones need while they are made
  watches,      // also handles and subscriptions
  connections,  // of clients, when they are idle
};
inline constexpr std::array<std::string_view, 7> kUseNames = {"state",     "log",     "snapshots",  "requests",
                                                              "responses", "watches", "connections"};

class Memory : public std::enable_shared_from_this<Memory> {
 public:
  struct Limits {
    size_t total = 0;        // 0: there is no limit
    size_t state = 0;        // kept free for the state
    size_t unaccounted = 0;  // the program, the allocator's waste, and a margin
  };

  void set_limits(const Limits& limits) { limits_ = limits; }
  const Limits& limits() const { return limits_; }

  size_t used(Use use) const { return used_[std::to_underlying(use)]; }
  size_t total() const { return total_; }
  // What all uses but the state may take together. A small part is always granted, so that clients can delete data.
  size_t buffers_max() const {
    if (limits_.total == 0) return kNoLimit;
    const size_t taken = std::max(limits_.state, used(Use::state)) + limits_.unaccounted;
    return std::max(limits_.total - std::min(limits_.total, taken), limits_.total / 8);
  }
  // What the holder of `own` bytes of buffers may have in all, beside what the others have now.
  size_t room_for(size_t own) const {
    const size_t others = total_ - used(Use::state) - own;
    return buffers_max() - std::min(buffers_max(), others);
  }
  // Watches and connections stay until their clients give them up, so each may take only a part of the buffers.
  bool may_keep(Use use, size_t bytes) const { return used(use) + bytes <= buffers_max() / 3; }

 private:
  friend class Reservation;
  static constexpr size_t kNoLimit = SIZE_MAX / 16;

  Limits limits_;
  std::array<size_t, kUseNames.size()> used_{};
  size_t total_ = 0;
};

// The bytes of one holder in the account, until it is destroyed.
class Reservation {
 public:
  Reservation(Memory& memory, Use use) : memory_(memory.shared_from_this()), use_(use) {}
  ~Reservation() { set(0); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  void set(size_t bytes) {
    const size_t change = bytes - std::exchange(bytes_, bytes);  // wraps around if it shrinks
    memory_->used_[std::to_underlying(use_)] += change;
    memory_->total_ += change;
  }
  void add(size_t bytes) { set(bytes_ + bytes); }
  void remove(size_t bytes) { set(bytes_ - bytes); }
  size_t bytes() const { return bytes_; }
  // What it may grow to.
  size_t room() const { return memory_->room_for(bytes_); }
  bool may_keep(size_t more) const { return memory_->may_keep(use_, more); }

 private:
  const std::shared_ptr<Memory> memory_;
  const Use use_;
  size_t bytes_ = 0;
};

}  // namespace conclave::env
