// The page's paths that tell of the whole cell, and the answers to other replicas that ask for theirs.
#pragma once

#include <memory>

#include "os/world.h"
#include "server/clients/part.h"
#include "server/memory/part.h"
#include "server/page/cell.h"
#include "server/page/part.h"
#include "server/part.h"
#include "server/past/part.h"
#include "server/replica/part.h"

namespace conclave::server {

class CellPart final : public Part {
 public:
  // References outlive *this.
  CellPart(os::World& world, ReplicaPart& replica, const MemoryPart& memory, const ClientsPart& clients, PastPart& past,
           PagePart& page)
      : world_(world), replica_(replica), memory_(memory), clients_(clients), past_(past), page_(page) {}

  Result<> start() override {
    const env::World env = world_.env();
    const auto figures = [this, &clock = env.clock] {
      Figures taken = take_figures(replica_.replica(), clients_.server(), clients_.settings(), clock.now());
      taken.parts = memory_.figures();
      return taken;
    };
    cell_ = std::make_unique<CellPage>(
        env, replica_.replica(), replica_.watch(), past_.past(), page_.waiters(),
        CellPage::Sources{.figures = figures, .machines = [this] { return page_.count_machines(); }});
    page_.offer(cell_->paths(page_.client()));
    return {};
  }
  void stop() override { cell_->close(); }
  void abandon(bool /*started*/) override {
    if (cell_ != nullptr) cell_->close();
  }

 private:
  os::World& world_;
  ReplicaPart& replica_;
  const MemoryPart& memory_;
  const ClientsPart& clients_;
  PastPart& past_;
  PagePart& page_;
  std::unique_ptr<CellPage> cell_;
};

}  // namespace conclave::server
