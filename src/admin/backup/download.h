// A backup from a running cell: its snapshot, over the network.
#pragma once

#include <string>
#include <vector>

#include "admin/backup/core/held_state.h"
#include "admin/session/cell_network.h"
#include "admin/session/report.h"
#include "base/result.h"
#include "env/network.h"
#include "os/files/files.h"

namespace conclave::cli {

struct RunningCell {
  std::vector<env::Address> servers;
  TlsContext tls;
  std::vector<std::string> auth;  // "scheme:credentials"
};

struct Download {
  env::Address server;  // who gave it
  backup::VerifiedState file;
};

// Writes a backup into the file `name`, from one of the servers: a follower if there is one, and the next when one
// fails or breaks off. It has all that the cell had acknowledged before, and is whole and durable on return. Blocks,
// and says on standard error how far it is. The error tells of each server why not.
Result<Download> download_backup(const RunningCell& cell, os::Files& files, const std::string& name);

// Returns the addresses in their order, but with the master and failed replicas last.
std::vector<env::Address> followers_first(const CellReport& cell);

}  // namespace conclave::cli
