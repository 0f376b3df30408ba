// The two files by which data directories remember that one site of a cell went on alone (docs/operate/two-sites.md).
// Blocking.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "env/network.h"

namespace conclave::server {

// In a directory of the former cell: no replica starts on it. Durable on return.
Result<> mark_superseded(const std::string& data_directory, CellId successor);
// What has happened and what to do, for people; nothing if the directory has no such mark.
std::optional<std::string> why_superseded(const std::string& data_directory);
// The same words, whether the mark could be written or not.
std::string superseded_by(CellId successor);

// In the first directory of the successor: where the other replicas of the former cell listen for peers.
Result<> write_former_replicas(const std::string& data_directory, const std::vector<env::Address>& addresses);
// Empty without the file. Error: corrupt, with the line.
Result<std::vector<env::Address>> read_former_replicas(const std::string& data_directory);

}  // namespace conclave::server
