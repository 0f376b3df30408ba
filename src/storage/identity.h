// The identity of a replica's disk, whether it took part in founding its cell, and whether the cell has listed it as a
// member. The file `identity` is beside the segments of the journal, so that it is lost with the journal, and a replica
// that starts empty is not taken for the former one (B38). docs/internals/formats/identity.md describes every byte.
#pragma once

#include <string>
#include <vector>

#include "base/codec/data_format.h"
#include "base/crypto/cell_uid.h"
#include "base/result.h"
#include "consensus/api/membership.h"
#include "env/entropy.h"
#include "env/files.h"

namespace conclave::storage {

inline constexpr const char* kJournalDirectory = "journal";  // under the data directory
inline constexpr const char* kIdentityName = "identity";     // in that directory

// What an operator has to know about a disk with Identity::outdated.
inline constexpr const char* kOutdatedDisk =
    "this data directory is an older copy of the replica's data, such as a restored disk snapshot, or the disk has "
    "lost synced writes. If the replica voted, acknowledged writes could be lost. Move the directory away, start the "
    "replica with an empty one, and run conclave member replace. If a majority of the replicas was restored from older "
    "copies, use conclave recover";

struct Identity {
  CellId cell;
  ReplicaId replica;
  consensus::DiskId disk;                   // never 0
  std::vector<consensus::Member> founders;  // the membership as of index 0; empty: it is not known that it founded any
  bool listed = false;                      // some membership has named this disk
  bool witness = false;                     // the disk of a witness, for good
  CellUid uid;                              // of the cell whose data this is
  bool outdated = false;                    // a peer knew that this disk had held more than it does
  DataFormat format = DataFormat::v1;       // of the cell
  friend bool operator==(const Identity&, const Identity&) = default;
};

// Both copies.
Bytes encode_identity(const Identity& identity);
// Error: corrupt, if neither copy is whole; unsupported.
Result<Identity> decode_identity(BytesView bytes);

// Reads the file in `directory`, or draws a name and makes it if there is neither file nor journal. Makes the
// directory. Blocking. Errors, each naming the file: corrupt (damaged, or one of identity and segments is missing;
// outdated), invalid_argument (of another cell or replica; of a witness unless `witness`, and the reverse), io.
Result<Identity> open_identity(env::Files& files, const std::string& directory, CellId cell, ReplicaId replica,
                               env::Entropy& entropy, bool witness = false);
// Replaces the file; durable on return. Blocking.
Result<> save_identity(env::Files& files, const std::string& directory, const Identity& identity);

}  // namespace conclave::storage
