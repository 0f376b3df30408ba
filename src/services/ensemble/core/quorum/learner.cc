#include "services/ensemble/core/quorum/learner.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::ensemble {

using namespace wire::apache;

namespace {

std::unexpected<Error> broken(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

bool follows(Zxid zxid, Zxid last) {
  return zxid.epoch() == last.epoch() ? zxid.value == last.value + 1
                                      : zxid.epoch() > last.epoch() && zxid.counter() == 1;
}

}  // namespace

Learner::Learner(const Settings& settings, History history) : settings_(settings), history_(std::move(history)) {
  if (history_.strayed) history_.last_zxid.reset();
  encode(LearnerInfo{.observer = settings.observer,
                     .accepted_epoch = history_.accepted,
                     .server = settings.self,
                     .config_version = settings.config_version},
         &out_);
}

// --- bytes

Result<> Learner::feed(BytesView bytes) {
  held_ += bytes;
  BytesView in = held_;
  for (;;) {
    const Result<bool> taken = phase_ == Phase::tree ? take_tree(&in) : take(&in);
    if (!taken) return std::unexpected(taken.error());
    if (!*taken) break;
  }
  held_.erase(0, held_.size() - in.size());
  return {};
}

Result<bool> Learner::take(BytesView* in) {
  const Result<size_t> size = packet_size(*in, settings_.buffer_bytes_max);
  if (!size) return std::unexpected(size.error());
  if (*size == 0) return false;
  const Result<QuorumMessage> message = decode_quorum_message(in->substr(0, *size));
  if (!message) return std::unexpected(message.error());
  const Result<> done = std::visit([this](const auto& said) { return on(said); }, *message);
  if (!done) return std::unexpected(done.error());
  in->remove_prefix(*size);
  return true;
}

Result<bool> Learner::take_tree(BytesView* in) {
  const Result<SnapshotItem> item = reader_->next(in);
  if (!item) return std::unexpected(item.error());
  if (std::holds_alternative<SnapshotWaits>(*item)) return false;
  migrate::ApacheTree& tree = state_->tree;
  if (const auto* session = std::get_if<SessionTimeout>(&*item)) tree.add(*session);
  if (const auto* list = std::get_if<AclList>(&*item)) tree.add(*list);
  if (const auto* node = std::get_if<SnapshotNode>(&*item)) {
    state_->last_time_ms = std::max({state_->last_time_ms, node->stat.ctime_ms, node->stat.mtime_ms});
    if (!tree.add(*node)) {
      return broken(fmt::format("node {} refers to an ACL that is not in the snapshot", node->path));
    }
  }
  if (std::holds_alternative<SnapshotEnd>(*item)) {
    reader_.reset();
    phase_ = Phase::history;
  }
  return true;
}

// --- discovery

Result<> Learner::expect(Phase phase, std::string_view what) const {
  if (phase_ == phase) return {};
  return broken(fmt::format("the leader sent the {} packet out of order", what));
}

Result<> Learner::on(const LeaderInfo& said) {
  if (auto due = expect(Phase::discovery, "LEADERINFO"); !due) return due;
  if (said.protocol < kProtocolVersion) return broken("the leader uses a protocol older than Zab 1.0");
  if (said.epoch < history_.accepted) {
    return broken(fmt::format("the leader has epoch {}, but this server has already accepted epoch {}",
                              said.epoch.value, history_.accepted.value));
  }
  phase_ = Phase::choice;
  epoch_ = said.epoch;
  EpochProof proof{.last_zxid = history_.last_zxid, .current_epoch = {}};
  if (said.epoch > history_.accepted) {  // otherwise this was answered before, and is no vote for it
    proof.current_epoch = history_.current;
    write(AcceptEpoch{said.epoch});
  }
  say_when_durable(proof);
  return {};
}

// --- synchronisation

Result<> Learner::on(const Diff&) {
  if (auto due = expect(Phase::choice, "DIFF"); !due) return due;
  if (!history_.last_zxid)
    return broken("the leader sent an incremental sync (DIFF), but this server has no data to apply it to");
  go_on_from(*history_.last_zxid);
  return {};
}

void Learner::go_on_from(Zxid last) {
  phase_ = Phase::history;
  last_ = last;
  for (Record& record : history_.open) news_.emplace_back(std::move(record));
  history_.open.clear();
}

Result<> Learner::on(const Trunc& said) {
  if (auto due = expect(Phase::choice, "TRUNC"); !due) return due;
  if (said.last_kept < history_.decided) {  // ZOOKEEPER-3526
    return fail(ErrorKind::corrupt,
                fmt::format("the leader asked to truncate the log to 0x{:x}, which would remove committed transactions",
                            said.last_kept.value));
  }
  write(CutBehind{said.last_kept});
  if (said.last_kept < history_.recent.last()) {
    return fail(ErrorKind::unavailable, fmt::format("truncating the log to zxid 0x{:x}", said.last_kept.value));
  }
  std::deque<Record>& open = history_.open;
  while (!open.empty() && open.back().zxid > said.last_kept) open.pop_back();
  if ((open.empty() ? history_.recent.last() : open.back().zxid) != said.last_kept) {
    return fail(
        ErrorKind::corrupt,
        fmt::format("cannot truncate the log to zxid 0x{:x}: the log has no such transaction", said.last_kept.value));
  }
  go_on_from(said.last_kept);
  return {};
}

Result<> Learner::on(const Snap& said) {
  if (auto due = expect(Phase::choice, "SNAP"); !due) return due;
  phase_ = Phase::tree;
  last_ = said.last_contained;
  reader_.emplace(SnapshotForm::stream, settings_.buffer_bytes_max);
  state_ = std::make_shared<migrate::ApacheState>();
  state_->last_zxid = said.last_contained;
  return {};
}

Result<> Learner::on(const NewLeader& said) {
  if (auto due = expect(Phase::history, "NEWLEADER"); !due) return due;
  if (said.epoch != epoch_) return broken("the leader sent different epochs in LEADERINFO and NEWLEADER");
  phase_ = Phase::acknowledged;
  config_ = said.config.value_or(BytesView());
  news_.emplace_back(NextServers{config_});
  if (state_) {  // from here on its tree is exactly the leader's
    news_.emplace_back(NewState{.state = state_, .config = config_});
    write(Replace{state_});
    for (const Record& record : open_) write(record);
    state_.reset();
  }
  write(EnterEpoch{epoch_});
  step_of_epoch_ = told_;
  const Ack in_step{Zxid(epoch_, 0)};
  say_when_durable(in_step);
  if (settings_.observer) return {};
  for (const Record& record : open_) say_when_durable(Ack{record.zxid});
  return {};
}

Result<> Learner::on(const UpToDate&) {
  if (auto due = expect(Phase::acknowledged, "UPTODATE"); !due) return due;
  phase_ = Phase::broadcast;
  say_when_durable(Ack{Zxid(epoch_, 0)});
  news_.emplace_back(InStep{.epoch = epoch_, .config = config_});
  return {};
}

// --- broadcast

Result<> Learner::propose(Zxid zxid, BytesView transaction) {
  if (phase_ < Phase::history)
    return broken("the leader sent a transaction before starting synchronization with DIFF, TRUNC or SNAP");
  if (state_ && zxid <= *last_) return {};  // within the tree
  if (!follows(zxid, *last_)) {
    return fail(ErrorKind::corrupt, fmt::format("unexpected zxid 0x{:x} after 0x{:x}", zxid.value, last_->value));
  }
  last_ = zxid;
  if (const auto servers = servers_of(transaction)) news_.emplace_back(NextServers{std::string(*servers)});
  open_.push_back({.zxid = zxid, .transaction = std::make_shared<const Bytes>(transaction)});
  if (state_) return {};  // written behind the tree
  write(open_.back());
  if (!settings_.observer && is_synchronised()) say_when_durable(Ack{zxid});
  return {};
}

Result<> Learner::decide(Zxid zxid) {
  if (open_.empty() || open_.front().zxid != zxid) {
    const bool in_tree = state_ && zxid <= state_->last_zxid;
    if (in_tree) return {};
    return broken(fmt::format("the leader committed transaction 0x{:x} out of order", zxid.value));
  }
  Record record = std::move(open_.front());
  open_.pop_front();
  if (!state_) {
    news_.emplace_back(std::move(record));
    return {};
  }
  const auto transaction = decode_transaction(*record.transaction);
  if (!transaction) return std::unexpected(transaction.error());
  state_->tree.apply(*transaction);
  state_->last_zxid = zxid;
  state_->last_time_ms = transaction->header.time_ms;
  return {};
}

Result<> Learner::on(const Inform& said) {
  if (auto proposed = propose(said.zxid, said.transaction); !proposed) return proposed;
  return decide(said.zxid);
}

Result<> Learner::on(const CommitAndActivate& said) {
  if (auto decided = decide(said.zxid); !decided) return decided;
  news_.emplace_back(NewServers{said.leader});
  return {};
}

Result<> Learner::on(const InformAndActivate& said) {
  if (auto proposed = propose(said.zxid, said.transaction); !proposed) return proposed;
  return on(CommitAndActivate{.zxid = said.zxid, .leader = said.leader});
}

Result<> Learner::on(const Ping& said) {
  if (!is_synchronised() || durable_ < step_of_epoch_) return {};  // the leader wants an ACK first
  report_touches(said.last_proposed);
  return {};
}

void Learner::report_touches(Zxid last_proposed) {
  PingAnswer answer{.last_proposed = last_proposed, .sessions = {}};
  for (const auto& [session, timeout_ms] : touched_) answer.sessions.push_back({session, timeout_ms});
  touched_.clear();
  encode(answer, &out_);
}

Result<> Learner::on(const RevalidationAnswer& said) {
  news_.emplace_back(Revalidated{.session = said.session, .valid = said.valid});
  return {};
}

Result<> Learner::on(const Sync&) {
  news_.emplace_back(Synced{});
  return {};
}

template <class Other>
Result<> Learner::on(const Other&) {
  return broken("received an unexpected packet type from the leader");
}

// --- of our clients

void Learner::request(const ForwardedRequest& request) {
  encode(request, &out_);
}

void Learner::revalidate(SessionId session, int32_t timeout_ms) {
  encode(Revalidation{{.session = session, .timeout_ms = timeout_ms}}, &out_);
}

// --- the disk

void Learner::write(DiskStep step) {
  if (!settings_.has_disk) return;
  ++told_;
  disk_.push_back(std::move(step));
}

void Learner::say_when_durable(const QuorumMessage& message) {
  if (durable_ == told_) return encode(message, &out_);
  waiting_.push_back({.step = told_, .bytes = {}});
  encode(message, &waiting_.back().bytes);
}

void Learner::on_disk(uint64_t steps) {
  durable_ = steps;
  while (!waiting_.empty() && waiting_.front().step <= durable_) {
    out_ += waiting_.front().bytes;
    waiting_.pop_front();
  }
}

}  // namespace conclave::ensemble
