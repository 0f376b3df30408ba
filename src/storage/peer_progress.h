// The file in which a replica remembers how far the logs of its peers have reached. With it the replica can tell a peer
// that the peer's disk was replaced by an older copy. docs/internals/formats/identity.md describes every byte.
#pragma once

#include <map>

#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/membership.h"
#include "env/files.h"

namespace conclave::storage {

inline constexpr const char* kPeerProgressFile = "peer_progress";  // under the data directory

// The disk has durably held the committed log up to the index.
struct DiskProgress {
  consensus::DiskId disk;
  Index holds;
  friend bool operator==(const DiskProgress&, const DiskProgress&) = default;
};
using PeerProgress = std::map<ReplicaId, DiskProgress>;

// Returns an empty map if the file does not exist. Blocking. Errors: corrupt, io.
Result<PeerProgress> read_peer_progress(env::Files& files);
// Replaces the file; durable on return. Blocking.
Result<> save_peer_progress(env::Files& files, const PeerProgress& progress);

}  // namespace conclave::storage
