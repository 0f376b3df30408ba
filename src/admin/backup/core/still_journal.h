// The files of a journal while a replica writes to it, as a crash could have left them: reading them twice gives the
// same result.
//
// Only the newest segment changes, and there only the part after the last batch but one, since a batch is written when
// the one before is durable. So its end is determined once, when it is opened, from back to front, and the file ends
// there. Reads only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/files.h"

namespace conclave::backup {

class StillJournal final : public env::Files {
 public:
  explicit StillJournal(env::Files& files) : files_(files) {}

  // The newest segment is the one that the last list() showed.
  Result<std::unique_ptr<env::File>> open(std::string_view name, Open mode) override;
  Result<std::vector<std::string>> list(std::string_view directory) override;
  Result<bool> exists(std::string_view name) override { return files_.exists(name); }
  Result<> make_directory(std::string_view) override;
  Result<> rename(std::string_view, std::string_view) override;
  Result<> remove(std::string_view) override;
  Result<> sync_directory(std::string_view) override;
  Result<> lock() override;
  Result<uint64_t> free_bytes() override { return files_.free_bytes(); }

 private:
  env::Files& files_;
  std::string newest_;
  uint64_t newest_number_ = 0;
};

}  // namespace conclave::backup
