#include "sim/rollout/peer.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace conclave::sim::rollout {
namespace {

constexpr std::string_view kTorrentHead = "d4:infod";
constexpr Duration kTick = Duration::seconds(1);

}  // namespace

// Versions are numbers. No piece is all zeros, as a part of a file is that was never written.
std::string content_id(const std::string& version) {
  return fmt::format("{:f>40}", version);
}

Bytes torrent_of(const std::string& version) {
  return fmt::format("{}{}", kTorrentHead, content_id(version));
}

Result<shipped::Manifest> parse_torrent(Bytes torrent) {
  if (torrent.size() != torrent_of("0").size()) return fail(ErrorKind::corrupt, "it is not a manifest");
  const std::string id = torrent.substr(kTorrentHead.size());
  return shipped::Manifest{.torrent = std::move(torrent),
                           .id = id,
                           .name = "app",
                           .size = id.size(),
                           .files = {{.path = "app", .size = id.size()}}};
}

std::string content_file(const std::string& id) {
  return fmt::format("contents/{}/app", id);
}

Peer::Peer(Record& record, Swarm& swarm, sim::Host& host, std::string site, std::function<void()> changed)
    : record_(record),
      swarm_(swarm),
      host_(host.id().value),
      executor_(host.env().executor),
      files_(host.env(), host.disk()),
      site_(std::move(site)),
      changed_(std::move(changed)) {
  swarm_.peers[host_] = this;
  executor_.schedule(record_.some_time(1, 1000), alive_.guard([this] { tick(); }));
}

Peer::~Peer() {
  std::erase_if(swarm_.peers, [this](const auto& peer) { return peer.second == this; });
}

void Peer::remove(const std::string& id) {
  if (const auto removed = torrents_.extract(id)) announce(id, removed.mapped(), true);
}

void Peer::tick() {
  executor_.schedule(kTick, alive_.guard([this] { tick(); }));
  for (auto& [id, torrent] : torrents_) {
    if (!std::exchange(torrent.checked, true)) torrent.verified = intact(host_, id);
    if (record_.now() >= torrent.announce_at) announce(id, torrent, false);
    if (torrent.progress.complete) continue;
    for (uint64_t pieces = record_.random.between(1, 4); pieces > 0; --pieces) copy_piece(id, torrent);
    const uint64_t done = torrent.verified.count() * kPieceBytes;
    torrent.progress.stalled = done > torrent.progress.done ? Duration() : torrent.progress.stalled + kTick;
    torrent.progress.done = done;
    torrent.progress.complete = torrent.verified.all();
    if (torrent.progress.complete) announce(id, torrent, false);
  }
  changed_();
}

void Peer::announce(const std::string& id, Torrent& torrent, bool stopped) {
  torrent.peers.clear();
  Duration interval = tracker::kInterval;
  for (Seed& seed : swarm_.seeds) {
    // Without registered seeds, it uses the trackers that the manifest names: all of them.
    const bool is_known = trackers_.empty() || std::ranges::count(trackers_, seed.url()) > 0;
    const tracker::Answer answer = !is_known || !reaches(seed.host())
                                       ? tracker::Answer{.interval = tracker::kShortInterval}
                                       : seed.announce({.info_hash = id,
                                                        .endpoint = std::to_string(host_),
                                                        .site = site_,
                                                        .complete = torrent.verified.all(),
                                                        .stopped = stopped});
    for (const tracker::Endpoint& peer : answer.peers) torrent.peers.push_back(static_cast<uint32_t>(std::stoul(peer)));
    interval = std::min(interval, answer.interval);
  }
  torrent.announce_at = record_.now() + interval;
}

void Peer::copy_piece(const std::string& id, Torrent& torrent) {
  if (torrent.peers.empty() || torrent.verified.all()) return;
  const size_t first = record_.random.below(torrent.peers.size());
  for (size_t i = 0; i < torrent.peers.size(); ++i) {
    const Pieces lacking = served_by(torrent.peers[(first + i) % torrent.peers.size()], id) & ~torrent.verified;
    if (lacking.none()) continue;
    size_t piece = record_.random.below(kPieces);
    while (!lacking[piece]) piece = (piece + 1) % kPieces;
    const size_t offset = piece * kPieceBytes;
    const auto written =
        files_.write_at(content_file(id), id.size(), offset, BytesView(id).substr(offset, kPieceBytes));
    if (!written) torrent.progress.problem = written.error().message;
    torrent.verified[piece] = written.has_value();
    swarm_.fetched_at = record_.now();
    return;
  }
}

Peer::Pieces Peer::intact(uint32_t host, const std::string& id) const {
  const Bytes bytes = peek(record_.world.host(host).disk(), content_file(id)).value_or("");
  Pieces pieces;
  for (size_t at = 0; at + kPieceBytes <= bytes.size(); at += kPieceBytes) {
    pieces[at / kPieceBytes] = bytes.compare(at, kPieceBytes, id, at, kPieceBytes) == 0;
  }
  return pieces;
}

Peer::Pieces Peer::served_by(uint32_t host, const std::string& id) const {
  if (!reaches(host)) return {};
  if (std::ranges::count(swarm_.seeds, host, &Seed::host) > 0) return ~Pieces();
  const auto peer = swarm_.peers.find(host);
  if (peer == swarm_.peers.end() || !peer->second->torrents_.contains(id)) return {};
  return peer->second->torrents_.at(id).verified & intact(host, id);
}

bool Peer::reaches(uint32_t host) const {
  const sim::Host& other = record_.world.host(host);
  return other.running() && !other.paused() && !record_.world.is_cut(host_, host);
}

}  // namespace conclave::sim::rollout
