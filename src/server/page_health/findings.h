// GET /v1/doctor. The other replicas are asked over the peer connections, so it needs no client certificate. Each
// request gets what they answered to the previous one. Loop thread only, except for answer().
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "replica/replica_port.h"
#include "server/cell/told_figures.h"
#include "server/page_client/client.h"
#include "server/page_health/diagnose.h"

namespace conclave::server {

class Findings {
 public:
  static constexpr std::string_view kQuestion = "words";

  struct Sources {
    std::function<ReplicaWords()> own;  // without an address
    Diagnose diagnose = nullptr;
  };
  // References outlive *this.
  Findings(const env::Clock& clock, const replica::ReplicaPort& replica, ToldFigures& told, const Sources& sources)
      : clock_(clock), replica_(replica), told_(told), sources_(sources) {}

  // For another replica.
  nlohmann::ordered_json tell() const;
  // On the thread of HTTP.
  HttpAnswer answer(PageClient& page, const Question& question);

 private:
  struct Seen {
    std::vector<ReplicaWords> replicas;
    bool has_master = false;
  };
  struct Heard {
    ReplicaWords words;
    Instant at;
  };

  // Returns nothing until the others have had time to answer.
  std::optional<Seen> look();

  const env::Clock& clock_;
  const replica::ReplicaPort& replica_;
  ToldFigures& told_;
  const Sources& sources_;
  std::map<ReplicaId, Heard> heard_;
  std::optional<Instant> asked_at_;
  Instant asking_since_;  // without a long break
};

}  // namespace conclave::server
