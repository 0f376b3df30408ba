// The files in a data directory of Apache ZooKeeper: their names, and the contents of the short ones. Pure.
//
//   myid                          the server's number
//   version-2/snapshot.Z          a tree; Z: the last zxid applied when writing began, in hex
//   version-2/snapshot.Z.gz, snapshot.Z.snappy
//   version-2/log.Z               transactions, the first of them Z. In another directory if dataLogDir is set
//   version-2/acceptedEpoch       the highest epoch promised to a leader
//   version-2/currentEpoch        that of the last leader whose history was taken over
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace conclave::wire::apache {

inline constexpr std::string_view kVersionFolder = "version-2";
inline constexpr std::string_view kAcceptedEpochFile = "acceptedEpoch";
inline constexpr std::string_view kCurrentEpochFile = "currentEpoch";
// Conclave writes a text under this name, which ZooKeeper takes for its last log. So ZooKeeper refuses to start, also
// if it has no other files.
inline constexpr std::string_view kFenceFile = "log.7fffffffffffffff";

enum class Compression { none, gzip, snappy };

struct SnapshotName {
  Zxid zxid;
  Compression compression = Compression::none;
  friend bool operator==(const SnapshotName&, const SnapshotName&) = default;
};

std::string snapshot_name(Zxid zxid);
std::string log_name(Zxid zxid);
// nullopt: not the name of a snapshot.
std::optional<SnapshotName> parse_snapshot_name(std::string_view name);
std::optional<Zxid> parse_log_name(std::string_view name);

// What an epoch file holds, without a line end.
std::string epoch_text(Epoch epoch);
// A number, and spaces or line ends around it. Errors: corrupt.
Result<Epoch> parse_epoch_text(std::string_view text);

}  // namespace conclave::wire::apache
