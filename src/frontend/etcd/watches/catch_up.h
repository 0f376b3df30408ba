// Reads the next few revisions of the history for a watch that is behind, and sends its events in one message, or in
// the fragments of one. A revision may be of any size. The stream's other messages wait meanwhile. Loop thread only.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>

#include "frontend/etcd/core/long_message.h"
#include "frontend/etcd/watches/watch.h"

namespace conclave::frontend::etcd {

class CatchUp {
 public:
  // It reads no revision after `last`. `compacted` is as in Watch::event_of.
  // REQUIRES: the watch's next revision has not been swept.
  CatchUp(const Cell& cell, std::shared_ptr<Watch> watch, int64_t last, int64_t compacted);
  CatchUp(const CatchUp&) = delete;
  CatchUp& operator=(const CatchUp&) = delete;

  // Errors: answer_too_large. REQUIRES: the call is open, and the pin holds.
  std::expected<env::Progress, keys::Code> step(Budget& budget);

  Watch& watch() const { return *watch_; }
  const keys::Pin& pin() const { return pin_; }
  // Once it is done, the watch has all revisions up to this one.
  int64_t through() const { return through_; }

 private:
  bool wants(const keys::Version& change) const;
  // Returns true when the search has ended, or is not needed.
  bool search(Budget& budget);
  // Moves to the next change that the watch may want.
  void advance(Budget& budget);
  bool find_end(Budget& budget);
  bool find_end_of_fragment(Budget& budget);
  bool read(Budget& budget, LongMessage& message);

  const Cell& cell_;
  const keys::Keyspace& keyspace_;
  const std::shared_ptr<Watch> watch_;
  int64_t last_;
  const int64_t compacted_;
  int64_t through_;
  uint64_t position_;  // of the pass that is running
  const keys::Pin pin_;
  size_t bytes_ = 0;        // of that pass
  size_t event_bytes_ = 0;  // of all wanted changes
  std::optional<keys::ChangeSearch> search_;
  bool has_searched_ = false;
  bool has_end_ = false;
  const keys::ChangeSearch::Revisions* revisions_ = nullptr;  // of Watch::missed. The passes skip all others.
  // From the first wanted change that is not sent to behind the last one.
  uint64_t begin_ = 0;
  uint64_t end_ = 0;
  uint64_t end_of_message_ = 0;
  api::WatchResponse response_;
  std::optional<LongMessage> message_;
};

}  // namespace conclave::frontend::etcd
