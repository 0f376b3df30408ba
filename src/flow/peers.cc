#include "flow/peers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/plant.h"

namespace conclave::flow {

Result<> Peers::begin(uint64_t life, uint32_t era) {
  has_begun_ = true;
  life_ = life;
  era_ = era;
  settled_ = program_.state().position;
  receipts_.clear();
  left_ = program_.link(kOutside).acknowledged();
  for (const auto& [name, link] : program_.state().links) peers_[name].settled = link.received;
  for (auto& [name, peer] : peers_) {
    if (!program_.state().links.contains(name)) peer.settled = 0;
    if (!peer.connection) continue;
    greet(name, *peer.connection);
    if (auto same = compare(name, *peer.connection); !same) return same;
  }
  return {};
}

void Peers::connected(const Name& name) {
  Connection& connection = peers_[name].connection.emplace(Connection());
  if (has_begun_) greet(name, connection);
}

// `round` is filled in when it leaves.
void Peers::greet(const Name& name, Connection& connection) {
  connection.acknowledged = acknowledgeable(name, peers_[name]);
  const Link& link = program_.link(name);
  first_.push_back({name, Hello{.from = program_.state().name,
                                .to = name,
                                .life = life_,
                                .era = era_,
                                .received = link.received,
                                .acknowledged = connection.acknowledged,
                                .forgotten = link.acknowledged(),
                                .is_full = is_full_}});
}

Result<> Peers::greeted(const Hello& hello) {
  Peer& peer = peers_[hello.from];
  if (!peer.connection) return {};
  peer.life = hello.life;
  peer.connection->hello = hello;
  peer.connection->is_full = hello.is_full;
  return compare(hello.from, *peer.connection);
}

Result<> Peers::compare(const Name& name, Connection& connection) {
  connection.counts = has_begun_ && connection.hello && connection.hello->era == era_;
  if (!connection.counts) return {};
  const Hello& hello = *connection.hello;
  const Link& link = program_.link(name);
  if (hello.received > link.sent || hello.forgotten > link.received) {
    return fail(ErrorKind::corrupt, "`" + name + "` has recorded more messages exchanged with `" +
                                        program_.state().name + "` than this process has on disk. " +
                                        "Either this process's disk lost data, or a duplicate process was still "
                                        "running. In the second case, restarting this process is enough");
  }
  program_.forget(name, hello.acknowledged);
  connection.sent = hello.received;
  // It lacks what this one has forgotten. The other one will see that, and end.
  if (hello.received < program_.link(name).acknowledged()) connection.counts = false;
  return {};
}

void Peers::replaced(const Name& name, uint64_t life) {
  Peer& peer = peers_[name];
  peer.life = std::max(peer.life, life);
}

bool Peers::is_former(const Hello& hello) const {
  const auto peer = peers_.find(hello.from);
  return peer != peers_.end() && hello.life < peer->second.life;
}

bool Peers::counts(const Name& name) const {
  const auto peer = peers_.find(name);
  return peer != peers_.end() && peer->second.connection && peer->second.connection->counts;
}

void Peers::told(const Name& name, uint64_t number, Index position) {
  if (keep_ == Keep::line && name != kOutside) return;  // acknowledged at once
  receipts_.push_back({.position = position, .peer = &peers_[name], .number = number});
}

void Peers::acknowledged(const Name& name, uint64_t number) {
  program_.forget(name, std::min(number, peers_[name].connection->sent));
}

void Peers::taken(uint64_t number) {
  program_.forget(kOutside, number);
  left_ = std::max(left_, program_.link(kOutside).acknowledged());
}

void Peers::full(const Name& name, bool is_full) {
  if (auto& connection = peers_[name].connection) connection->is_full = is_full;
}

void Peers::settle(Index position) {
  settled_ = std::max(settled_, position);
  for (; !receipts_.empty() && receipts_.front().position <= settled_; receipts_.pop_front()) {
    receipts_.front().peer->settled = receipts_.front().number;
  }
}

uint64_t Peers::acknowledgeable(const Name& name, const Peer& peer) const {
  return keep_ == Keep::line ? program_.link(name).received : peer.settled;
}

template <class Append>
void Peers::take_new(const Name& name, uint64_t* sent, const Append& append) {
  const bool at_once = name != kOutside && (keep_ != Keep::log || CONCLAVE_PLANT(sent_before_synced));
  const Link& link = program_.link(name);
  while (*sent < link.sent) {
    const Link::Kept& next = link.kept[*sent - link.acknowledged()];
    if (!at_once && next.cause > settled_) return;
    append(++*sent, next.bytes);
  }
}

std::vector<Envelope> Peers::send(uint64_t round) {
  tell_full();
  std::vector<Envelope> out = std::exchange(first_, {});
  for (Envelope& one : out) {
    if (auto* hello = std::get_if<Hello>(&one.message)) hello->round = round;
  }
  for (auto& [name, peer] : peers_) {
    if (!peer.connection || !peer.connection->counts) continue;
    Connection& connection = *peer.connection;
    take_new(name, &connection.sent, [&](uint64_t number, const Blob& bytes) {
      out.push_back({name, Data{.number = number, .round = round, .bytes = bytes}});
    });
    const uint64_t acknowledgeable_now = acknowledgeable(name, peer);
    if (acknowledgeable_now <= connection.acknowledged) continue;
    connection.acknowledged = acknowledgeable_now;
    out.push_back({name, Acknowledged{.number = acknowledgeable_now, .round = round}});
  }
  return out;
}

std::vector<Leaving> Peers::leave() {
  std::vector<Leaving> out;
  take_new(Name(kOutside), &left_, [&](uint64_t number, const Blob& bytes) { out.push_back({number, bytes}); });
  return out;
}

// Not full again before half of it has gone.
void Peers::tell_full() {
  const size_t kept = program_.kept_bytes();
  const bool now = is_full_ ? kept > kept_bytes_max_ / 2 : kept > kept_bytes_max_;
  if (now == is_full_) return;
  is_full_ = now;
  for (const auto& [name, peer] : peers_) {
    if (peer.connection && has_begun_) first_.push_back({name, Full{.is_full = now}});
  }
}

bool Peers::any_is_full() const {
  return is_full_ || program_.kept_bytes() > kept_bytes_max_ || std::ranges::any_of(peers_, [](const auto& one) {
           return one.second.connection && one.second.connection->is_full;
         });
}

bool Peers::outside_waits() const {
  const Link& outside = program_.link(kOutside);
  return outside.received > settled_posts() || (!outside.kept.empty() && outside.kept.back().cause > settled_);
}

uint64_t Peers::settled_posts() const {
  const auto outside = peers_.find(Name(kOutside));
  return outside == peers_.end() ? 0 : outside->second.settled;
}

}  // namespace conclave::flow
