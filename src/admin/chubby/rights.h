// The command acl: which lists of /acl say who may use a node; and what is wrong with a list.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/session/run.h"
#include "base/bytes.h"

namespace conclave::cli {

struct AclSetOptions {
  std::optional<std::string> read, write, change_acl;  // nothing: as it is
  bool force = false;  // also if a list lets nobody in, so that nobody would have the right
  // Of a list of cells. Each has its own /acl, and a spread directory is in all of them, so all are looked at.
  std::vector<std::string> cells = {};
};

void run_acl_get(Run& run, const std::string& name);
void run_acl_set(Run& run, const std::string& name, AclSetOptions change);

// What the lines of a list say that let nobody in, for a person; empty: all of them name somebody.
struct ListFaults {
  size_t principals = 0;  // that may get in
  std::string first;      // what is wrong with the first line that is none
};
ListFaults faults_of_list(BytesView contents);
// Is it a list, by its name?
bool is_list(std::string_view name);

}  // namespace conclave::cli
