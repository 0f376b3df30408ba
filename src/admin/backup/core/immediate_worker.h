// A worker that runs each job and its completion at once: for commands, which have no event loop.
#pragma once

#include "env/executor.h"

namespace conclave::backup {

class ImmediateWorker final : public env::Worker {
 public:
  void submit(Task work, Task done) override {
    work();
    done();
  }
};

}  // namespace conclave::backup
