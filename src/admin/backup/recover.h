// `conclave recover`: a new cell from what one replica has, when the others are lost.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::cli {

struct RecoverOptions {
  std::string from;               // data directory of the replica
  std::string journal;            // where its journal is, if apart
  std::string data;               // the new one
  std::vector<int64_t> founders;  // empty: the replica alone
  bool committed_only = false;
  bool yes = false;  // do not ask
};
// Exit code: 0 done, 1 not.
int run_recover(const RecoverOptions& options);

}  // namespace conclave::cli
