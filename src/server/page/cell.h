// What the page of this server shows of the whole cell: /v1/cell, /v1/history and /v1/follow. The other replicas are
// asked when somebody looks, so that each look has what they answered to the one before. Loop thread only, but for the
// answers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "env/world.h"
#include "server/cell/follow.h"
#include "server/cell/peer_reports.h"
#include "server/cell/points.h"
#include "server/cell/replica_view.h"
#include "server/cell/told_figures.h"
#include "server/http/on_demand.h"
#include "server/locks/waiters.h"
#include "server/page/paths.h"
#include "server/page_client/client.h"
#include "server/page_health/findings.h"
#include "server/past/past.h"
#include "state/txn/cell_record.h"

namespace conclave::server {

class CellPage {
 public:
  // On the loop.
  struct Sources {
    std::function<Figures()> figures;                 // of this server
    std::function<std::optional<size_t>()> machines;  // of the registry; nothing: this replica is no member
    std::function<std::string()> repair;              // as `conclave status` shows it
    Findings::Word word;
    std::function<Result<>(ReplicaId to)> hand_over;
  };
  // References outlive it.
  CellPage(const env::World& world, const replica::ReplicaPort& replica, WriteWatch& watch, Past& past,
           Waiters& waiters, Sources sources);
  // The threads of HTTP get no answers any more.
  void close();

  // `page` outlives them.
  Paths paths(PageClient& page);
  PeerReports& peer_reports() { return peer_reports_; }

  // What the answer to /v1/cell is made of. Pure from there on.
  struct Told {
    ReplicaView view;
    Duration age{0};
  };
  struct Look {
    Figures figures;
    ReplicaView self;
    std::map<ReplicaId, Told> others;  // that have answered of late
    std::optional<size_t> locks_held, machines;
    int32_t transactions = 0;  // that have a record
    double writes_s = 0, entries_s = 0, reads_s = 0;
    state::CellRecord record;
    std::string repair;
    std::vector<Stall> stalls;  // the latest
    health::CellReport cell;
    std::optional<int64_t> no_master_since_ms;
  };
  static nlohmann::ordered_json cell_json(const Look& look);

  struct History {
    uint64_t last_n = 0;  // smaller than before: the server has begun anew
    std::deque<Point> points;
    std::vector<MasterChange> masters;
    std::vector<SessionEnding> sessions;  // that expired
    std::vector<LockChange> locks;        // that were lost
    std::vector<LeaseExpiry> leases;
  };
  // What is newer than `after`.
  static nlohmann::ordered_json history_json(const History& history, uint64_t after);

 private:
  Look look();
  History history() const;
  HttpAnswer answer_history(PageClient& page, const Question& question);
  HttpAnswer answer_followed(PageClient& page, const Question& question);
  nlohmann::ordered_json answer(std::string_view what) const;
  void hear(ReplicaId from, const nlohmann::ordered_json& json);

  struct Heard {
    ReplicaView view;
    Instant at;
  };
  // Between two looks.
  struct Rate {
    Instant at;
    uint64_t count = 0;
    double a_second = 0;

    double update(Instant now, uint64_t total);
  };

  const env::Clock& clock_;
  Past& past_;
  Waiters& waiters_;
  const Sources sources_;
  ToldFigures told_;
  Findings findings_;
  PeerReports peer_reports_;
  Follow follow_;
  Points points_;
  std::map<ReplicaId, Heard> heard_;
  Rate writes_, entries_;
  std::map<ReplicaId, Rate> reads_;
  OnDemand<Look> looks_;
  OnDemand<History> histories_;
};

}  // namespace conclave::server
