#include "server/cell/points.h"

#include <algorithm>

#include "base/server_number.h"

namespace conclave::server {

Points::Points(const env::Clock& clock, env::Executor& executor, std::function<Figures()> take,
               std::function<std::string_view()> role, std::function<uint64_t()> number)
    : clock_(clock),
      executor_(executor),
      take_(std::move(take)),
      role_(std::move(role)),
      number_(std::move(number)),
      before_(clock.now()) {
  timer_ = executor_.schedule(kEvery, [this] { add(); });
}

void Points::add() {
  timer_ = executor_.schedule(kEvery, [this] { add(); });
  const Figures figures = take_();
  const ReplicaView self = view_of(figures, role_());
  const Instant now = clock_.now();
  const double seconds = static_cast<double>((now - before_).us) / 1e6;
  // At the first point the log that was there before is no write.
  const auto rate = [&](uint64_t count, uint64_t before) {
    // The counter of zxids restarts with each master.
    return before == 0 ? 0.0 : static_cast<double>(count < before ? count : count - before) / seconds;
  };
  if (points_.size() == kMax) points_.pop_front();
  points_.push_back({.n = number_(),
                     .at_ms = clock_.wall_ms(),
                     .writes_s = rate(figures.replica.zxid.counter(), writes_),
                     .reads_s = rate(self.reads, reads_),
                     .write = self.write,
                     .sync = self.sync,
                     .replicas = parts_of(figures, role_())});
  before_ = now;
  writes_ = figures.replica.zxid.counter();
  reads_ = self.reads;
}

std::vector<Point::Replica> parts_of(const Figures& figures, std::string_view role) {
  const replica::Status& status = figures.replica;
  std::vector<Point::Replica> out;
  for (const replica::PeerStatus& peer : status.peers) {
    std::string part = !peer.connected                ? "unreachable"
                       : peer.id == status.master     ? "master"
                       : status.master == ReplicaId() ? "candidate"
                       : peer.voter                   ? "follower"
                                                      : "observer";
    if (peer.id == status.self) part = view_of(figures, role).part;
    out.push_back({.id = name_of(peer.id), .part = std::move(part), .ballot = status.ballot});
  }
  return out;
}

}  // namespace conclave::server
