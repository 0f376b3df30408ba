// Reads the followers' reports in a directory of releases. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/recipes/file.h"
#include "client/rollout/context.h"
#include "client/rollout/core/report.h"

namespace conclave::rollout {

class Reports {
 public:
  // Without the directory of reports there are none, which is no error.
  using Done = std::function<void(const chubby::Outcome<std::vector<Report>>&)>;

  Reports(Context& context, std::string_view directory);

  const std::string& name() const { return directory_.name(); }
  // Lists the directory, and reads the files that have changed. REQUIRES: the former read has ended.
  void read(Done done);

 private:
  struct Known {
    std::string revision;  // of the file
    Report report;
  };

  void on_listing(const chubby::Outcome<chubby::Directory>& listing);
  void read_file(const std::string& file);
  void on_file(const std::string& file, const chubby::Outcome<chubby::Contents>& contents);
  // Ends the read when no file is left.
  void read_more();

  Context& context_;
  chubby::RecipeFile directory_;
  std::map<std::string, Known> known_;  // by file name
  Done done_;
  std::vector<std::string> unread_;
  size_t unanswered_ = 0;
  std::optional<chubby::CallError> error_;
};

}  // namespace conclave::rollout
