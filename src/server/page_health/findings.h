// Collects the statuses of all replicas for the console, and answers GET /v1/doctor. The others are asked over the peer
// connections, so it needs no client certificate. Each request gets what they answered to the previous one. Loop thread
// only, except for answer().
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "env/world.h"
#include "health/report.h"
#include "server/cell/told_figures.h"
#include "server/page_client/client.h"

namespace conclave::server {

class Findings {
 public:
  using OwnStatus = std::function<wire::admin::ReplicaStatus()>;
  using Word = std::function<std::string(std::string_view word)>;

  // `word` answers a four-letter word, for peers of release 0.2.0. References outlive *this.
  Findings(const env::World& world, ToldFigures& told, OwnStatus own, Word word)
      : clock_(world.clock), peers_(world.peers), told_(told), own_(std::move(own)), word_(std::move(word)) {}

  // Answers another replica, or returns null if the question is about something else.
  nlohmann::ordered_json tell(std::string_view question) const;
  health::CellReport look(const wire::admin::ReplicaStatus& own);
  // On the thread of HTTP.
  HttpAnswer answer(PageClient& page, const Question& question);

 private:
  struct Heard {
    wire::admin::ReplicaStatus status;
    Instant at;
    int64_t at_ms = 0;  // the same moment on the wall clock
  };

  void hear(ReplicaId from, const nlohmann::ordered_json& json);

  const env::Clock& clock_;
  const env::PeerNetwork& peers_;
  ToldFigures& told_;
  const OwnStatus own_;
  const Word word_;
  std::map<ReplicaId, Heard> heard_;
  std::optional<Instant> asked_at_;
  Instant asking_since_;  // The others have been asked regularly since this time.
};

}  // namespace conclave::server
