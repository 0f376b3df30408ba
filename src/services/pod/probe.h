// `conclave pod ready` and `alive`, and the file by which `conclave pod run` tells them what the pod waits for.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

// Replaces a file as a whole, by one that only this user can read. Not durably: it is written at every start.
Result<> replace_file(const std::string& path, std::string_view content);

class PodState {
 public:
  // `http`: where the pod's server answers.
  PodState(std::string directory, env::Address http);

  // Writes and logs it if it is new. Empty: the pod waits for nothing.
  void wait_for(const std::string& what);

 private:
  std::string directory_;
  env::Address http_;
  std::string written_ = "nothing yet";
};

enum class Probe { ready, alive };

// Prints the answer, and returns the exit code. `http` counts where no pod has left its state in the directory.
int run_probe(Probe probe, const std::string& directory, env::Address http);

}  // namespace conclave::cli
