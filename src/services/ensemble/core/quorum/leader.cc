#include "services/ensemble/core/quorum/leader.h"

#include <algorithm>
#include <fmt/format.h>
#include <set>

#include "base/overloaded.h"

namespace conclave::ensemble {

using namespace wire::apache;

namespace {

std::unexpected<Error> refuse(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

}  // namespace

Leader::Leader(Settings settings, History history)
    : settings_(std::move(settings)),
      history_(std::move(history)),
      last_(*history_.last_zxid),
      committed_(last_),
      recent_(history_.recent),
      durable_(last_) {
  for (const Record& record : history_.open) recent_.add(record);
  choose_epoch();  // the only voter waits for nobody
}

template <class Holds>
bool Leader::majority(const Voters& voters, Holds holds) const {
  std::set<int64_t> servers = {settings_.self};
  for (const auto& [id, link] : links_) {
    if (!link.observer && holds(link)) servers.insert(link.server);
  }
  return voters.decide([&](int64_t voter) { return servers.contains(voter); });
}

bool Leader::has_majority_of(const Voters& voters) const {
  return majority(voters, [](const Link& link) { return link.phase >= Phase::in_step; });
}

void Leader::know(Voters voters, std::string config, int64_t config_version) {
  settings_.voters = std::move(voters);
  settings_.config = std::move(config);
  settings_.config_version = config_version;
  advance();
}

bool Leader::has_in_step(int64_t server) const {
  return std::ranges::any_of(
      links_, [&](const auto& link) { return link.second.server == server && link.second.phase >= Phase::in_step; });
}

bool Leader::is_in_step(LinkId id) const {
  const auto link = links_.find(id);
  return link != links_.end() && link->second.phase >= Phase::in_step;
}

std::map<LinkId, int64_t> Leader::serving_learners() const {
  std::map<LinkId, int64_t> servers;
  for (const auto& [id, link] : links_) {
    if (link.phase == Phase::serving && link.server != kNobody) servers.emplace(id, link.server);
  }
  return servers;
}

Zxid Leader::acknowledged(LinkId id) const {
  const auto link = links_.find(id);
  const bool tells = link != links_.end() && link->second.phase >= Phase::in_step && !link->second.observer;
  return tells ? link->second.acknowledged : last_;
}

// --- bytes

Result<> Leader::feed(LinkId id, BytesView bytes) {
  const auto found = links_.find(id);
  if (found == links_.end()) return {};
  Link& link = found->second;
  link.held += bytes;
  BytesView in = link.held;
  for (;;) {
    const Result<size_t> size = packet_size(in, settings_.buffer_bytes_max);
    if (!size) return std::unexpected(size.error());
    if (*size == 0) break;
    if (auto done = on(id, link, in.substr(0, *size)); !done) return done;
    in.remove_prefix(*size);
  }
  link.held.erase(0, link.held.size() - in.size());
  return {};
}

Result<> Leader::on(LinkId id, Link& link, BytesView packet) {
  const Result<QuorumMessage> message = decode_quorum_message(packet);
  if (!message) return std::unexpected(message.error());
  const bool is_served = link.phase == Phase::serving;
  return std::visit(
      Overloaded{[&](const LearnerInfo& said) { return on_info(link, said); },
                 [&](const EpochProof& said) { return on_proof(link, said); },
                 [&](const Ack& said) -> Result<> {
                   if (link.phase < Phase::following) return refuse("a follower sent ACK before NEWLEADER");
                   on_ack(link, said.zxid);
                   return {};
                 },
                 [&](const ForwardedRequest&) -> Result<> {
                   if (!is_served) return refuse("a follower forwarded a request before syncing with the leader");
                   news_.emplace_back(Asked{.link = id, .packet = Bytes(packet)});
                   return {};
                 },
                 [&](const PingAnswer& said) -> Result<> {
                   news_.emplace_back(SignsOfLife{said.sessions});
                   return {};
                 },
                 [&](const Revalidation& said) -> Result<> {
                   if (!is_served)
                     return refuse("a follower asked to revalidate a session before syncing with the leader");
                   news_.emplace_back(AskedAboutSession{.link = id, .session = said.session});
                   return {};
                 },
                 [](const auto&) -> Result<> {
                   return refuse("received an unexpected packet type from a follower or observer");
                 }},
      *message);
}

std::vector<std::pair<LinkId, Bytes>> Leader::take_bytes() {
  std::vector<std::pair<LinkId, Bytes>> out;
  for (auto& [id, link] : links_) {
    if (!link.out.empty()) out.emplace_back(id, std::exchange(link.out, {}));
  }
  return out;
}

// --- discovery

Result<> Leader::on_info(Link& link, const LearnerInfo& info) {
  if (link.phase != Phase::connected) return refuse("a follower or observer sent its handshake twice");
  if (info.protocol < kProtocolVersion) return refuse("the follower or observer uses a protocol older than Zab 1.0");
  if (info.config_version.value_or(0) > settings_.config_version) {
    return refuse("the follower or observer has a newer list of servers than the leader");
  }
  for (auto& [id, before] : links_) {  // it has come back: what it had on its disk then may be cut off now
    if (before.server == info.server) before.server = kNobody;
  }
  link.phase = Phase::known;
  link.server = info.server;
  link.observer = info.observer;
  link.accepted = info.accepted_epoch;
  if (!epoch_) {
    choose_epoch();
  } else if (accepted_) {
    encode(LeaderInfo{.epoch = *epoch_}, &link.out);
    link.phase = Phase::asked;
  }
  return {};
}

void Leader::choose_epoch() {
  if (epoch_ || !majority([](const Link& link) { return link.phase >= Phase::known; })) return;
  Epoch highest = history_.accepted;
  for (const auto& [id, link] : links_) highest = std::max(highest, link.accepted);
  epoch_ = Epoch(highest.value + 1);
  write(AcceptEpoch{*epoch_});
  accept_step_ = told_;
}

Result<> Leader::on_proof(Link& link, const EpochProof& proof) {
  if (link.phase != Phase::asked) return refuse("a follower or observer sent ACKEPOCH out of order");
  link.last = proof.last_zxid;
  link.phase = Phase::proven;
  link.votes = proof.current_epoch && proof.last_zxid;
  if (!begun_ && link.votes && std::pair(*proof.current_epoch, *proof.last_zxid) > std::pair(history_.current, last_)) {
    if (!settings_.voters.contains(link.server)) return refuse("a non-voting server has newer data than the leader");
    surpassed_ = true;
  }
  welcome();
  return {};
}

void Leader::welcome() {
  if (surpassed_ || !accepted_) return;
  if (!begun_ && majority([](const Link& link) { return link.phase >= Phase::proven && link.votes; })) {
    begun_ = true;
    write(EnterEpoch{*epoch_});
    enter_step_ = told_;
  }
  for (auto& [id, link] : links_) {
    if (begun_ && link.phase == Phase::proven) synchronise(id, link);
  }
}

// --- synchronisation

void Leader::synchronise(LinkId id, Link& link) {
  if (link.last && recent_.passed(*link.last)) {
    encode(Diff{committed_}, &link.out);
    return send_from(link, *link.last);
  }
  // It has more than was decided. Apache's servers would replay it behind a tree, so that must not come here.
  if (link.last && *link.last > committed_ && link.last->counter() != 0) {
    encode(Trunc{committed_}, &link.out);
    return send_from(link, committed_);
  }
  ++trees_sent_;
  encode(Snap{committed_}, &link.out);
  link.phase = Phase::gets_tree;
  propose_to(link, &link.behind_tree);
  news_.emplace_back(NeedsTree{.link = id, .zxid = committed_});
}

void Leader::send_tree(LinkId id, BytesView piece, bool is_last) {
  const auto found = links_.find(id);
  if (found == links_.end() || found->second.phase != Phase::gets_tree) return;
  Link& link = found->second;
  link.out += piece;
  if (!is_last) return;
  link.out += std::exchange(link.behind_tree, {});
  say_new_leader(link);
}

void Leader::send_from(Link& link, Zxid after) {
  ++histories_sent_;
  recent_.for_each_after(after, [&](const Record& record) {
    encode(Proposal{.zxid = record.zxid, .transaction = *record.transaction}, &link.out);
    encode(Commit{record.zxid}, &link.out);
  });
  propose_to(link, &link.out);
  say_new_leader(link);
}

void Leader::propose_to(const Link& link, Bytes* out) const {
  if (link.observer) return;
  for (const Record& record : open_) encode(Proposal{.zxid = record.zxid, .transaction = *record.transaction}, out);
}

void Leader::say_new_leader(Link& link) {
  encode(NewLeader{.epoch = *epoch_, .config = settings_.config}, &link.out);
  link.phase = Phase::following;
  link.acknowledged = committed_;
}

void Leader::on_ack(Link& link, Zxid zxid) {
  if (zxid.counter() != 0) {
    link.acknowledged = std::max(link.acknowledged, zxid);
    return advance();
  }
  if (link.phase != Phase::following) return;  // it comes again behind UPTODATE
  link.phase = Phase::in_step;
  if (established_) return serve(link);
  establish();
}

void Leader::establish() {
  if (established_ || !entered_ || !has_majority()) return;
  established_ = true;
  for (Record& record : history_.open) news_.emplace_back(std::move(record));
  news_.emplace_back(Established{*epoch_});
  for (auto& [id, link] : links_) {
    if (link.phase == Phase::in_step) serve(link);
  }
}

void Leader::serve(Link& link) {
  link.phase = Phase::serving;
  encode(UpToDate{}, &link.out);
  link.out += std::exchange(link.held_back, {});
  advance();
}

// --- broadcast

void Leader::propose(Record record) {
  last_ = record.zxid;
  for (auto& [id, link] : links_) {
    if (link.observer || link.phase < Phase::gets_tree) continue;
    encode(Proposal{.zxid = record.zxid, .transaction = *record.transaction},
           link.phase == Phase::gets_tree ? &link.behind_tree : &link.out);
  }
  write(record);
  writing_.emplace_back(told_, record.zxid);
  open_.push_back(std::move(record));
}

void Leader::advance() {
  while (established_ && !resigned_ && !open_.empty()) {
    const Zxid zxid = open_.front().zxid;
    const bool decided = durable_ >= zxid && majority([zxid](const Link& link) {
                           return link.phase >= Phase::in_step && link.acknowledged >= zxid;
                         });
    if (!decided) return;
    committed_ = zxid;
    say_committed(open_.front());
    news_.emplace_back(open_.front());
    recent_.add(std::move(open_.front()));
    open_.pop_front();
    while (!syncing_.empty() && syncing_.front().after <= committed_) {
      const auto link = links_.find(syncing_.front().link);
      if (link != links_.end()) encode(Sync{}, &link->second.out);
      syncing_.pop_front();
    }
  }
}

int64_t Leader::successor() const {
  if (settings_.voters.next.empty() || settings_.voters.next.front().contains(settings_.self)) return settings_.self;
  const Link* best = nullptr;
  for (const auto& [id, link] : links_) {
    const bool votes =
        link.phase >= Phase::in_step && !link.observer && settings_.voters.next.front().contains(link.server);
    if (votes && (best == nullptr || link.acknowledged > best->acknowledged)) best = &link;
  }
  return best == nullptr ? settings_.self : best->server;
}

void Leader::say_committed(const Record& record) {
  const bool activates = servers_of(*record.transaction).has_value();
  const int64_t leader = activates ? successor() : settings_.self;
  resigned_ = leader != settings_.self;
  for (auto& [id, link] : links_) {
    if (link.phase < Phase::gets_tree) continue;
    const bool gets_tree = link.phase == Phase::gets_tree;
    Bytes* const out = gets_tree ? &link.behind_tree : link.phase == Phase::serving ? &link.out : &link.held_back;
    if (gets_tree) {  // NEWLEADER, which comes behind it, brings the list of servers
      if (link.observer) encode(Proposal{.zxid = record.zxid, .transaction = *record.transaction}, out);
      encode(Commit{record.zxid}, out);
    } else if (link.observer) {
      activates ? encode(InformAndActivate{record.zxid, leader, *record.transaction}, out)
                : encode(Inform{.zxid = record.zxid, .transaction = *record.transaction}, out);
    } else {
      activates ? encode(CommitAndActivate{record.zxid, leader}, out) : encode(Commit{record.zxid}, out);
    }
  }
}

void Leader::answer_sync(LinkId id) {
  if (!open_.empty()) return syncing_.push_back({.link = id, .after = last_});
  if (const auto link = links_.find(id); link != links_.end()) encode(Sync{}, &link->second.out);
}

void Leader::answer(LinkId id, const RevalidationAnswer& answer) {
  if (const auto link = links_.find(id); link != links_.end()) encode(answer, &link->second.out);
}

void Leader::ping() {
  for (auto& [id, link] : links_) {
    if (link.phase >= Phase::following) encode(Ping{last_}, &link.out);  // any earlier an Apache server would exit
  }
}

// --- the disk

void Leader::write(DiskStep step) {
  ++told_;
  disk_.push_back(std::move(step));
}

void Leader::on_disk(uint64_t steps) {
  if (epoch_ && !accepted_ && steps >= accept_step_) {
    accepted_ = true;
    for (auto& [id, link] : links_) {
      if (link.phase != Phase::known) continue;
      encode(LeaderInfo{.epoch = *epoch_}, &link.out);
      link.phase = Phase::asked;
    }
    welcome();
  }
  if (begun_ && !entered_ && steps >= enter_step_) {
    entered_ = true;
    establish();
  }
  while (!writing_.empty() && writing_.front().first <= steps) {
    durable_ = writing_.front().second;
    writing_.pop_front();
  }
  advance();
}

}  // namespace conclave::ensemble
