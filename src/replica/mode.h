// What a replica does with its state. This is the only record of it: the other parts read it from here, and only
// Replica changes it. Every transition is checked. Pure.
//
//   applying <-> delivering        applying, delivering -> loading -> applying
//                                  applying, delivering -> healing -> applying
//
// The role is the engine's (Replica::role), and a replica acts as the master exactly while its Proposer is active.
#pragma once

#include <cstdint>

#include "base/assert.h"

namespace conclave::replica {

class Mode {
 public:
  enum class State : uint8_t {
    witness,     // It has no state, and never changes its mode.
    applying,    // It applies entries as they are committed.
    delivering,  // Applying waits while a front end delivers the events of the last transaction.
    loading,     // It is far behind, and loads a snapshot from a peer.
    healing,     // Its state is corrupt, and is being replaced.
  };

  explicit Mode(bool is_witness) : state_(is_witness ? State::witness : State::applying) {}

  State state() const { return state_; }
  bool is_witness() const { return state_ == State::witness; }
  bool is_healing() const { return state_ == State::healing; }
  bool has_usable_state() const { return state_ == State::applying || state_ == State::delivering; }
  bool replaces_state() const { return state_ == State::loading || state_ == State::healing; }

  // It has no effect while the state is being replaced, which ReplicaPort::pause_applying allows.
  void set_delivering(bool is_delivering) {
    if (has_usable_state()) state_ = is_delivering ? State::delivering : State::applying;
  }
  void begin_replacing(State how) {
    CONCLAVE_ASSERT(has_usable_state());
    state_ = how;
    CONCLAVE_ASSERT(replaces_state());
  }
  void end_replacing() {
    CONCLAVE_ASSERT(replaces_state());
    state_ = State::applying;
  }

 private:
  State state_;
};

}  // namespace conclave::replica
