// When a write passed the stations of this replica: taken from its client, proposed, written to disk, durable, heard
// from others, committed. Only while somebody follows a write on a page; otherwise a step of the engine costs one call
// that returns at once. Loop thread only.
//
// The master picks the write, the next one that it proposes. The others note all that they get, and are asked for that
// one.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "env/clock.h"
#include "replica/engine_observer.h"
#include "replica/replica_port.h"
#include "server/replica/subjects.h"

namespace conclave::server {

// Times are of the clock of the replica that noted them; none: it has not come so far.
struct WriteMarks {
  Index index;
  uint64_t persist = 0;
  std::optional<Instant> got = {};  // the entry: proposed, or in a message
  std::optional<Instant> durable = {}, committed = {};
};

// The write that a master picked.
struct PickedWrite {
  WriteMarks marks;
  std::string ballot;
  std::string text;                         // "set /app/config"
  std::optional<Subjects> subjects = {};    // what `text` names; none: the master is of an earlier release
  ReplicaId origin;                         // where its client is
  uint64_t number = 0;                      // of the request there
  std::map<ReplicaId, Instant> sent = {};   // the entry left for them
  std::map<ReplicaId, Instant> heard = {};  // they have it on their disks
  std::map<ReplicaId, Instant> told = {};   // something left for them when it was committed, which says so
};

class WriteWatch final : public replica::EngineObserver {
 public:
  static constexpr size_t kKept = 20'000;  // entries, and requests
  static constexpr Duration kPatience = Duration::seconds(3);

  explicit WriteWatch(const env::Clock& clock) : clock_(clock) {}
  // REQUIRES: it outlives all steps that are watched.
  void see(const replica::ReplicaPort& replica) { replica_ = &replica; }

  // Watches for so long from now on.
  void watch() { until_ = clock_.now() + kPatience; }
  // A master picks a write, unless it has picked one since then. Null: none has come.
  const PickedWrite* pick(Instant since);

  const WriteMarks* marks(Index index) const;
  // When the request with this number came from its client.
  std::optional<Instant> submitted(uint64_t number) const;

  // replica::EngineObserver
  void on_replayed(const consensus::Entry&) override {}
  void on_recovered(const consensus::Recovered&, Index) override {}
  void on_step(const consensus::Event& event, const consensus::Output& output) override {
    if (until_ != Instant()) note(event, output);
  }
  void on_submitted(uint64_t number) override {
    if (until_ != Instant()) note_request(number);
  }
  void on_snapshot(Index) override {}

 private:
  void note(const consensus::Event& event, const consensus::Output& output);
  void note_request(uint64_t number);
  void note_picked(const consensus::Event& event, const consensus::Output& output);
  void take(const consensus::Entry& entry);

  const env::Clock& clock_;
  const replica::ReplicaPort* replica_ = nullptr;
  Instant until_;  // 0: nobody follows a write
  bool picks_ = false;
  std::optional<PickedWrite> picked_;
  std::deque<WriteMarks> entries_;                     // by index
  std::deque<std::pair<uint64_t, Instant>> requests_;  // by number
};

}  // namespace conclave::server
