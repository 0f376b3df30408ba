// Reports who is the primary of an election: `conclave elect` without a command.
#pragma once

#include <optional>
#include <string>

#include "admin/session/cell_run.h"

namespace conclave::cli {

// Reads the identity of the primary from the open file `name`. It is empty if there is none.
void read_primary(CellRun& run, const std::string& name, chubby::HandleId handle, chubby::Completion<std::string> done);

// Prints who is primary; `follow`: and every later one, until it is interrupted. REQUIRES: lives until the run is over.
class PrimaryCommand {
 public:
  PrimaryCommand(CellRun& run, std::string name, bool follow);

 private:
  void open();
  void look();
  void on_error(const chubby::CallError& error);
  void report(const std::string& primary);

  CellRun& run_;
  const std::string name_;
  const bool follow_;
  chubby::HandleId handle_;
  chubby::Timer timer_;
  uint64_t looks_ = 0;
  uint64_t reported_look_ = 0;  // A look that needs one call can overtake an earlier one that needs two.
  std::optional<std::string> told_;
};

}  // namespace conclave::cli
