// Remembers how far the log on each peer's disk has reached, also across restarts. Loop thread only.
//
// The marks only serve to detect an operator's mistake. A mark that is lost or late therefore harms nothing else, and a
// failure to read or write the file is only logged.
#pragma once

#include <memory>

#include "env/world.h"
#include "storage/peer_progress.h"

namespace conclave::replica {

class PeerMarks {
 public:
  // Reads the file. Blocking.
  explicit PeerMarks(const env::World& world);
  ~PeerMarks() { *alive_ = false; }

  // Returns disk 0 if nothing is known about the peer.
  storage::DiskProgress of(ReplicaId peer) const;
  // A mark only rises, unless the peer has another disk now.
  void raise(ReplicaId peer, const storage::DiskProgress& progress);
  // Writes the file in the background, if a mark has changed and the last write was at least `pause` ago.
  void save(Duration pause);

 private:
  const env::World& world_;
  storage::PeerProgress marks_;
  bool changed_ = false;
  bool saving_ = false;
  Instant saved_at_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
