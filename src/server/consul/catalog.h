// Answers the queries of Consul's API about the whole registry: /v1/catalog and /v1/health. Loop thread only.
//
// Invariants:
//   C1  The index of a query changes when its result does, and it only rises, also across restarts unless the clock is
//       set back. A request waits only while its index is the current one, so an index from another agent never hides a
//       change.
//   C2  An agent that has not joined the registry answers no query, since clients remove whatever a list lacks.
//   C3  An agent that is cut off answers with what it last knew, and does not say that an unknown service has no
//       instances.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "registry/agent.h"
#include "wire/http/server.h"

namespace conclave::server::consul {

class Catalog {
 public:
  static constexpr size_t kWaitingMax = 700;   // blocking queries
  static constexpr size_t kIndexesMax = 4096;  // The least recently used query loses its index, and gets a new one.
  static constexpr Duration kJoinTimeout = Duration::seconds(3);  // A request waits this long for the agent to join.

  // REQUIRES: the arguments outlive *this, which outlives the replies.
  Catalog(const registry::Agent& agent, const env::Clock& clock);
  ~Catalog();
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Returns nothing if the path is not one of the catalog's.
  std::optional<http::Reply> answer(const http::Request& request);

 private:
  struct Query;
  struct Contents;
  struct Index {
    uint64_t value = 0;
    uint64_t inputs = 0;  // Contents::version_for() when the result was last computed
    uint64_t result = 0;  // its hash
    uint64_t used = 0;
  };

  std::optional<http::Response> poll(const Query& query, Duration waited);
  const Contents& contents();
  uint64_t index_of(const Query& query);

  const registry::Agent& agent_;
  const env::Clock& clock_;
  std::unique_ptr<Contents> contents_;
  std::map<uint64_t, Index> indexes_;  // by Query::key
  uint64_t last_index_ = 0;
  uint64_t uses_ = 0;
  std::shared_ptr<int> waiting_ = std::make_shared<int>();  // Each waiting request holds a copy.
};

}  // namespace conclave::server::consul
