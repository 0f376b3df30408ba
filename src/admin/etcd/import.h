// `conclave etcd import`: copies one revision of an etcd, or a snapshot, into the keyspace of a cell, and checks the
// copy. docs/migrate/etcd-import.md is the manual.
#pragma once

#include <string>

#include "admin/etcd/store.h"

namespace conclave::cli::etcd_import {

struct Options {
  StoreOptions source;
  StoreOptions cell;
  std::string prefix;  // empty: all keys
  bool replace = false;
  bool dry_run = false;
  bool without_users = false;
  Duration patience = Duration::seconds(30);
};

// Prints its progress and result.
Exit run(const Options& options);

}  // namespace conclave::cli::etcd_import
