// Passes on what the other replicas report, for commands that can reach only this one. Each request gets the answers to
// earlier ones, with their ages, and asks again. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "replica/replica_port.h"
#include "server/cell/told_figures.h"

namespace conclave::server {

class PeerReports {
 public:
  struct Own {
    std::function<std::string(std::string_view word)> word;
    std::function<std::string()> status;
    std::function<Result<>(ReplicaId to)> hand_over;
  };

  // References outlive *this.
  PeerReports(const env::Clock& clock, const replica::ReplicaPort& replica, ToldFigures& told, Own own)
      : clock_(clock), replica_(replica), told_(told), own_(std::move(own)) {}

  // Answers another replica, or returns null if the question is about something else.
  nlohmann::ordered_json tell(std::string_view question) const;
  // Returns the JSON that admin/session/local_administration.cc reads.
  std::string relay();
  // Begins to transfer the mastership, through the master if this replica is not it.
  Result<> hand_over(ReplicaId to);

 private:
  struct Peer {
    nlohmann::ordered_json report;
    Instant asked_at;                    // for `report`
    std::optional<Instant> waits_since;  // for the next one
  };

  const env::Clock& clock_;
  const replica::ReplicaPort& replica_;
  ToldFigures& told_;
  const Own own_;
  std::map<ReplicaId, Peer> peers_;
};

}  // namespace conclave::server
