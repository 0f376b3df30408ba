// A BitTorrent tracker: peers announce themselves, and each is told of some others (BT-01). Pure. All of it is soft
// state: a tracker that restarts knows every peer again after one interval.
//
// Invariants:
//   K1  An answer has up to kPeersMax peers, each once. It never has the peer that asks, one that has stopped or has
//       been silent for kSilenceMax, or, for a peer that is complete, another complete one.
//   K2  Peers of the same site come first, but kOtherSitesMin places go to other sites if these have peers: a site
//       that knew only itself would never get the content.
//   K3  Only swarms that were allowed are tracked, each with up to kSwarmMax peers.
//   K4  A peer that announces several addresses with one id is listed under each of them, and counted once.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/random.h"
#include "base/result.h"
#include "base/time.h"

namespace conclave::tracker {

inline constexpr size_t kPeersMax = 30;
inline constexpr size_t kOtherSitesMin = 5;
inline constexpr size_t kSwarmMax = 20'000;
inline constexpr Duration kInterval = Duration::seconds(30);
inline constexpr Duration kShortInterval = Duration::seconds(5);  // for a peer that is fetching in a small swarm
inline constexpr Duration kSilenceMax = Duration::seconds(100);

// The 4 or 16 bytes of an address and the 2 of a port, in network order.
using Endpoint = Bytes;

struct Announce {
  Bytes info_hash;
  Endpoint endpoint;
  Bytes peer_id = {};  // empty: the endpoint alone identifies the peer
  std::string site;
  bool complete = false;
  bool stopped = false;
  size_t wanted = kPeersMax;
};

struct Counts {
  size_t complete = 0;
  size_t fetching = 0;
  friend bool operator==(const Counts&, const Counts&) = default;
};

struct Answer {
  std::vector<Endpoint> peers;
  Counts counts;
  Duration interval = kInterval;  // until the next announce
};

class Tracker {
 public:
  explicit Tracker(uint64_t seed) : random_(seed) {}

  // From now on it tracks these swarms and no others.
  void allow(const std::set<Bytes>& info_hashes);
  bool knows(const Bytes& info_hash) const { return swarms_.contains(info_hash); }

  // Errors: not_found, the swarm is not allowed; limit, it is full.
  Result<Answer> announce(Instant now, const Announce& announce);
  Counts count(Instant now, const Bytes& info_hash);

 private:
  struct Peer {
    Bytes id;
    std::string site;
    bool complete = false;
    bool counted = true;  // false: the same peer has announced another address since
    Instant heard;
  };
  using Swarm = std::map<Endpoint, Peer>;

  // Also forgets the peers that have been silent for too long.
  static Counts count_living(Instant now, Swarm* swarm);
  std::vector<Endpoint> choose(const Swarm& swarm, const Announce& announce);

  Random random_;
  std::map<Bytes, Swarm> swarms_;
};

}  // namespace conclave::tracker
