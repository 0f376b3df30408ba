// Makes a file or directory whole or not at all: beside its place, under another name, until it is there to its last
// byte. An attempt that is interrupted leaves nothing; what one left that was killed goes at the next one.
#pragma once

#include <memory>
#include <string>

#include "admin/backup/interruption.h"
#include "base/result.h"

namespace conclave::cli {

class Beside {
 public:
  // Makes the directory TARGET.unfinished. Error: already_exists, if there is something at `target`; an empty directory
  // is nothing.
  static Result<Beside> begin(const std::string& target);
  Beside(Beside&& other) noexcept;
  Beside& operator=(Beside&&) = delete;
  ~Beside();  // removes it

  const std::string& directory() const { return directory_; }
  // Gives `made`, the directory or a file in it, the name of the target. Durable on return. A directory that root has
  // made belongs to whom the one above it belongs.
  Result<> finish(const std::string& made);

 private:
  Beside(std::string target, std::string directory);

  std::string target_;
  std::string directory_;  // empty: moved away
  std::unique_ptr<RemovedWhenInterrupted> interruption_;
};

}  // namespace conclave::cli
