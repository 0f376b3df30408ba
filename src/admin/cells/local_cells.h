// The cells of which this machine has a replica, by the configuration files of their servers.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

inline constexpr char kCellsDirectory[] = "/etc/conclave/cells";  // as in conclave@.service

struct LocalCell {
  std::string name;
  CellId id;
  std::vector<env::Address> replicas;  // for clients of ZooKeeper's protocol
  env::Address local;                  // that of this machine among them
  std::string data_directory;
  std::string journal_directory;  // empty: the data directory
};

// `places`: files, or directories whose files *.toml are meant. `tls`: the addresses are to be those for TLS. Sorted
// by name, and not empty.
Result<std::vector<LocalCell>> read_local_cells(const std::vector<std::string>& places, bool tls);

}  // namespace conclave::cli
