// The commands of `conclave txn`: transactions over several databases, as the cell has them, and the end of those that
// were left behind.
#pragma once

#include <string>
#include <vector>

#include "admin/session/cell_run.h"
#include "base/time.h"
#include "client/blocking/txn/names.h"
#include "process/options.h"

namespace conclave::cli {

struct TxnRecoverOptions {
  std::vector<std::string> postgres;  // databases, as libpq takes them
  std::vector<std::string> mariadb;   // servers, by words
  std::vector<std::string> cells;     // other cells whose files take part, by their replicas
  std::string directory = txn::kDirectory;
  Duration every;                         // between rounds of a service; zero: ends when all of now has ended
  Duration wait = Duration::seconds(30);  // of one that is none: at most so long
  Duration kept = Duration::seconds(3'600);
  process::Options process{.log_level = "error"};
};

// Each returns its exit code: kCellDone, kCellRefused ... of admin/session/run.h.
int list_transactions(const CellOptions& cell, const std::string& directory);
// `name`: or the beginning of one.
int show_transaction(const CellOptions& cell, const std::string& directory, const std::string& name);
// Takes it that this database has ended its part: one that is gone for good, or was made anew.
int forget_database(const CellOptions& cell, const std::string& directory, const std::string& name,
                    const std::string& database);
int recover_transactions(const CellOptions& cell, const TxnRecoverOptions& options);

}  // namespace conclave::cli
