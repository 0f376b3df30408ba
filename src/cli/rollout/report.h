// What commands that run for long tell: events on standard output, problems on standard error. Loop thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "cli/chubby/cell_run.h"

namespace conclave::cli {

class Report {
 public:
  explicit Report(CellRun& run) : run_(run) {}

  // A line with the time. With --json it also has the name of the event, and the version if that is not empty.
  void tell(std::string_view event, std::string_view version, std::string_view text);
  // Complains, unless that was the last problem of this subject. An empty one says that it is over.
  void problem(const std::string& subject, const std::string& text);

 private:
  CellRun& run_;
  std::map<std::string, std::string> problems_;
};

}  // namespace conclave::cli
