// The controller, as `conclave rollout` and the simulator run it: observes the machines, and writes what
// client/rollout/core/controller.h decides, under the lock of the file `current`. Loop thread only.
#pragma once

#include <memory>
#include <string>

#include "client/rollout/context.h"
#include "client/rollout/core/controller.h"
#include "env/network.h"

namespace conclave::rollout {

struct ControlOptions {
  std::string directory;
  Plan plan;
  std::string service;     // empty: health is not watched
  bool unwatched = false;  // and the user has said so
  env::Address agent;
  // Rolls back the roll-out that is in progress, whatever its version. This needs no lock.
  bool back = false;
};

class Control {
 public:
  // It has to live until the context is finished.
  static std::unique_ptr<Control> start(Context& context, ControlOptions options);
  virtual ~Control() = default;

  // Ends the process, and leaves the roll-out at its stage.
  virtual void interrupt() = 0;
};

}  // namespace conclave::rollout
