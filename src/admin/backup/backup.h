// `conclave backup`: a copy of the state in one file, and a new cell from it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/backup/core/held_state.h"
#include "admin/backup/download.h"
#include "base/engine_number.h"
#include "base/result.h"

namespace conclave::cli {

struct SaveOptions {
  std::string file;
  std::string from;     // data directory of a replica, which may run; empty: `cell` is asked
  std::string journal;  // where its journal is, if apart
  std::string until;    // see parse_moment; empty: now
  bool force = false;   // also from a directory that the cell has left behind
  RunningCell cell;
  bool json = false;
};
struct RestoreOptions {
  std::string file;
  std::string data;  // the new data directory
  std::vector<int64_t> founders;
  EngineNumber engine = kFirstEngine;
  bool force = false;  // It accepts an older state if the newest one is damaged.
};

// A moment of a cell's history: a transaction (0x...), or a time (2026-12-21T04:05:06.789Z, milliseconds may be left
// out).
Result<backup::Extent> parse_moment(const std::string& text);

// Exit codes: 0 done, or whole; 1 not.
int run_backup_save(const SaveOptions& options);
int run_backup_verify(const std::string& file, bool json);
int run_backup_list(const std::string& directory, bool json);
int run_backup_restore(const RestoreOptions& options);

}  // namespace conclave::cli
