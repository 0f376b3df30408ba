// The commands of `conclave group`: process groups as the cell has them, and the end of one whose members are all lost.
#pragma once

#include <functional>
#include <string>

#include "admin/group/text.h"
#include "admin/session/cell_run.h"
#include "admin/session/run.h"

namespace conclave::cli {

void run_group_list(Run& run);
void run_group_show(Run& run, const std::string& name);

// `name`: as a program gives it. Says why not and ends, or goes on.
void read_group(Run& run, const std::string& name, std::function<void(ListedGroup)> go);
// Writes a view without members over the one that was read, so that the next process begins the group anew. `key`:
// kKeyBytes at random. Refused if the group has changed since.
void run_group_forget(Run& run, const ListedGroup& read, const Bytes& key);

struct ForgetGroupOptions {
  std::string name;
  bool yes = false;    // does not ask
  bool force = false;  // even if a member lives
};
// The whole way, with the user's consent. Returns an exit code.
int forget_group(const CellOptions& cell, const ForgetGroupOptions& options);

}  // namespace conclave::cli
