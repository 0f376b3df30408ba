// Takes the place of libtorrent. It announces at the seeds' trackers, and copies a few pieces a second from the peers
// that they name to the simulated disk. A content is one file, whose bytes are its id.
#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/alive.h"
#include "client/rollout/contents/transfers.h"
#include "sim/rollout/files.h"
#include "sim/rollout/record.h"
#include "sim/rollout/seed.h"

namespace conclave::sim::rollout {

std::string content_id(const std::string& version);
Bytes torrent_of(const std::string& version);
Result<shipped::Manifest> parse_torrent(Bytes torrent);
// The name of the content's file in a store.
std::string content_file(const std::string& id);

class Peer;

// The network of all peers. The endpoint of a peer is the number of its host.
struct Swarm {
  std::deque<Seed> seeds;
  std::map<uint32_t, const Peer*> peers;  // by host
  Instant fetched_at;                     // when the last piece was copied
};

class Peer final : public shipped::Transfers {
 public:
  Peer(Record& record, Swarm& swarm, sim::Host& host, std::string site, std::function<void()> changed);
  ~Peer() override;

  void fetch(const shipped::Manifest& manifest, const std::string& /*directory*/) override {
    torrents_.try_emplace(manifest.id);
  }
  void offer(const shipped::Manifest& manifest, const std::string& directory) override { fetch(manifest, directory); }
  void remove(const std::string& id) override;
  void set_trackers(const std::vector<std::string>& urls) override { trackers_ = urls; }
  const shipped::Progress& progress(const std::string& id) const override { return torrents_.at(id).progress; }

 private:
  static constexpr size_t kPieces = 5;
  static constexpr size_t kPieceBytes = 8;
  using Pieces = std::bitset<kPieces>;

  struct Torrent {
    bool checked = false;
    Pieces verified;
    shipped::Progress progress;
    std::vector<uint32_t> peers;
    Instant announce_at;
  };

  void tick();
  void announce(const std::string& id, Torrent& torrent, bool stopped);
  void copy_piece(const std::string& id, Torrent& torrent);
  // The pieces that are right on the disk of a host.
  Pieces intact(uint32_t host, const std::string& id) const;
  Pieces served_by(uint32_t host, const std::string& id) const;
  bool reaches(uint32_t host) const;

  Record& record_;
  Swarm& swarm_;
  const uint32_t host_;
  env::Executor& executor_;
  StoreFiles files_;
  const std::string site_;
  const std::function<void()> changed_;
  std::vector<std::string> trackers_;
  std::map<std::string, Torrent> torrents_;  // by id
  Alive alive_;
};

}  // namespace conclave::sim::rollout
