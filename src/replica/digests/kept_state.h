// Writes a wrong state to a file in the data directory before it is replaced, a slice at a time, and removes all but
// the newest such files. A failure is logged and does not hold up the healing. Loop thread only.
#pragma once

#include <memory>
#include <string>

#include "env/world.h"
#include "state/service/scrub/state_dump.h"

namespace conclave::replica {

class KeptState {
 public:
  static constexpr const char* kDirectory = "wrong-states";
  static constexpr size_t kFilesMax = 3;

  // REQUIRES: the state does not change until finished().
  KeptState(env::World& world, state::Service& service, Index applied, const std::string& why);
  ~KeptState();

  bool finished() const { return finished_; }
  // Below the data directory; empty: it is not written, or not yet.
  const std::string& file() const { return file_; }
  // Logs in which nodes the state that the service has now differs. Returns false if it has to be called again.
  bool log_differences(Budget& budget);
  uint64_t memory_bytes() const { return dump_.memory_bytes(); }

 private:
  struct Writer;

  void write(Bytes slice, bool last);

  env::World& world_;
  state::StateDump dump_;
  const std::shared_ptr<Writer> writer_;
  state::StateDump::Differences found_;
  bool finished_ = false;
  std::string file_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
