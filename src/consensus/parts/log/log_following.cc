#include "consensus/parts/log/log_following.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"

namespace conclave::consensus {

bool LogFollowing::take(Index prev_index, Ballot prev_ballot, std::vector<Entry> entries) {
  if (server_.contradicts(matched_, prev_index, prev_ballot, entries)) {
    server_.log_drop(
        master(),
        "log entries from the master conflict with entries that this replica has already committed or received");
    return false;
  }
  const Index upto = prev_index + entries.size();
  server_.store(std::move(entries));
  matched_ = std::max({matched_, upto, server_.log.committed()});
  return true;
}

void LogFollowing::told_committed(Index committed) {
  server_.log.commit_to(std::min(committed, std::max(matched_, server_.log.committed())));
}

// The leader's log holds whatever any majority, with us or without, ever committed: so does ours then.
void LogFollowing::caught_up(Index last) {
  if (server_.owed == Index() || matched_ < last) return;
  CONCLAVE_PROBE("log.caught-up-after-a-loss");
  log::info(server_.name, "recovered the lost log entries; this replica votes again", {{"index", to_string(matched_)}});
  server_.owed = Index();
}

void LogFollowing::jump() {
  matched_ = std::min(std::max(matched_, server_.log.committed()), server_.log.last());
}

}  // namespace conclave::consensus
