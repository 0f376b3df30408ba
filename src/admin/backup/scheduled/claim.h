// A second lock on a directory of scheduled backups, for network file systems on which flock() does not reach other
// machines. It is a file that is created exclusively, and that its holder keeps changing. Blocking.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>

#include "base/result.h"

namespace conclave::cli {

class DirectoryClaim {
 public:
  explicit DirectoryClaim(const std::filesystem::path& directory) : path_(directory / "CLAIM") {}
  ~DirectoryClaim();
  DirectoryClaim(const DirectoryClaim&) = delete;
  DirectoryClaim& operator=(const DirectoryClaim&) = delete;

  // Takes the claim, or returns the replica that is using the directory. REQUIRES: this process holds the flock().
  Result<std::optional<std::string>> take(int64_t replica);

 private:
  std::string read() const;

  const std::filesystem::path path_;
  std::jthread renewing_;
};

// A thread that is blocked on a hung disk keeps the files of its process open, even after SIGKILL. After this call,
// SIGTERM releases the flock() of `descriptor`, and then kills the process. REQUIRES: the process has one thread.
void unlock_at_sigterm(int descriptor);

}  // namespace conclave::cli
