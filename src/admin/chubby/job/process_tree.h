// Finds the descendants of this process in /proc, whichever process group or session they are in.
#pragma once

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace conclave::cli {

struct ProcessEntry {
  pid_t pid = 0;
  pid_t parent = 0;
  pid_t group = 0;
  int terminal = 0;  // its device number; 0: none
  bool is_stopped = false;
  std::string name = {};
};

// Returns whether /proc is mounted and belongs to this PID namespace. The other functions require that.
bool can_list_processes();
std::optional<ProcessEntry> find_process(pid_t pid);
// Parents come before their children.
std::vector<ProcessEntry> own_descendants();
// Replaces the name and the command line that ps and pkill see. This overwrites argv.
void rename_this_process(const char* name);

}  // namespace conclave::cli
