// `conclave cells backup`: one backup of all cells of this machine, from the disks of its replicas
// (admin/backup/core/cut.h).
#pragma once

#include <string>
#include <vector>

#include "admin/cells/local_cells.h"
#include "admin/session/cell_network.h"

namespace conclave::cli {

struct CellsBackupOptions {
  std::string directory;  // is made, with a file NAME.backup for each cell
  TlsContext tls;
  std::vector<std::string> auth;  // "scheme:credentials"
  bool json = false;
};

// Exit codes: 0 saved; 1 not, and nothing is left.
int run_cells_backup(const std::vector<LocalCell>& cells, const CellsBackupOptions& options);

}  // namespace conclave::cli
