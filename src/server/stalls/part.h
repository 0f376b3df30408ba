// Makes stalls of the event loop visible: in the metrics, in the log, and in `conclave why master`.
#pragma once

#include <optional>
#include <vector>

#include "os/world.h"
#include "server/part.h"
#include "server/past/part.h"
#include "server/stalls/turn_meter.h"

namespace conclave::server {

class StallsPart final : public Part {
 public:
  // References outlive *this.
  StallsPart(os::World& world, PastPart& past) : world_(world), past_(past) {}
  ~StallsPart() override { world_.loop().observe_turns(nullptr); }

  Result<> start() override { return {}; }
  void begin() override;
  std::vector<PartFigures> figures() const override;

 private:
  void report(const Stall& stall);

  os::World& world_;
  PastPart& past_;
  std::optional<TurnMeter> meter_;
  Instant quiet_until_{0};
  Duration last_logged_{0};
};

}  // namespace conclave::server
