// The page's paths that tell of the whole cell, and the answers to other replicas that ask for theirs.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "os/world.h"
#include "server/clients/part.h"
#include "server/page/cell.h"
#include "server/page/part.h"
#include "server/part.h"
#include "server/past/part.h"
#include "server/replica/part.h"
#include "server/replica/record_facts.h"

namespace conclave::server {

class CellPart final : public Part {
 public:
  // References outlive *this.
  CellPart(const CellSettings& settings, os::World& world, ReplicaPart& replica, CompleteFigures figures,
           ClientsPart& clients, PastPart& past, PagePart& page)
      : settings_(settings),
        world_(world),
        replica_(replica),
        figures_(std::move(figures)),
        clients_(clients),
        past_(past),
        page_(page) {}

  Result<> start() override {
    const env::World env = world_.env();
    const auto figures = [this, &clock = env.clock] {
      Figures taken = take_figures(replica_.replica(), clients_.server(), clients_.settings(), clock.now());
      figures_(&taken);
      return taken;
    };
    const auto repair = [this, &clock = env.clock] {
      return repair_summary(state::record_of(replica_.replica().state().cell_record()), clock.wall_ms(),
                            settings_.reconfig);
    };
    const auto word = [this](std::string_view name) { return clients_.server().report(name); };
    cell_ = std::make_unique<CellPage>(
        env, replica_.replica(), replica_.watch(), past_.past(), page_.waiters(),
        CellPage::Sources{.figures = figures,
                          .machines = [this] { return page_.count_machines(); },
                          .repair = repair,
                          .word = word,
                          .hand_over = [this](ReplicaId to) { return replica_.replica().hand_over(to); }});
    page_.offer(cell_->paths(page_.client()));
    return {};
  }
  // REQUIRES: started.
  PeerReports& peer_reports() { return cell_->peer_reports(); }
  void stop() override { cell_->close(); }
  void abandon(bool /*started*/) override {
    if (cell_ != nullptr) cell_->close();
  }

 private:
  const CellSettings& settings_;
  os::World& world_;
  ReplicaPart& replica_;
  const CompleteFigures figures_;
  ClientsPart& clients_;
  PastPart& past_;
  PagePart& page_;
  std::unique_ptr<CellPage> cell_;
};

}  // namespace conclave::server
