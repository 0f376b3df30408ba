#include "services/ensemble/core/own_state.h"

#include <fmt/format.h>
#include <utility>

#include "admin/migrate/core/make_state.h"
#include "base/log.h"
#include "base/overloaded.h"
#include "services/ensemble/core/facts/facts.h"
#include "state/tree/path.h"

namespace conclave::ensemble {
namespace {

// DataTree.DIGEST_LOG_INTERVAL and DIGEST_LOG_LIMIT.
constexpr uint64_t kDigestEvery = 128;
constexpr size_t kDigestsMax = 1'024;

}  // namespace

Result<> OwnState::replace(const migrate::ApacheState& by, BytesView config) {
  const auto made = migrate::make_state(by, self_, *tree_, config);
  if (!made) return std::unexpected(made.error());
  sum_.begin(made->abandoned == 0 ? by.tree.digest() : std::nullopt);
  differs_ = false;
  digests_.clear();
  history.recent = Recent(by.last_zxid);
  for (replica::ReplicaObserver* observer : observers_) observer->on_state_replaced();
  return {};
}

Result<OwnState::Done> OwnState::apply(const Record& record) {
  const auto transaction = wire::apache::decode_transaction(*record.transaction);
  if (!transaction) return std::unexpected(transaction.error());
  auto facts = facts_of(*transaction, *tree_, self_);
  if (!facts) return std::unexpected(facts.error());
  sum_.leave(*transaction, *tree_);
  state::Applied applied = tree_->apply(facts->transaction);
  if (applied.skipped) {
    return fail(ErrorKind::corrupt, fmt::format("transactions are missing: zxid 0x{:x} came directly after zxid 0x{:x}",
                                                record.zxid.value, tree_->last_zxid().value));
  }
  sum_.enter(*tree_);
  compare(*transaction);
  if (record.zxid.value % kDigestEvery == 0 && sum_.get()) {
    digests_.push_back({.zxid = record.zxid, .digest = *sum_.get()});
    if (digests_.size() > kDigestsMax) digests_.pop_front();
  }
  history.recent.add(record);
  for (replica::ReplicaObserver* observer : observers_) observer->on_applied(applied);
  return Done{.session = transaction->header.session,
              .number = transaction->header.xid,
              .reply = {.outcome = facts->refusal ? *std::move(facts->refusal) : std::move(applied.outcome),
                        .zxid = record.zxid}};
}

void OwnState::compare(const wire::apache::Transaction& transaction) {
  const auto& theirs = transaction.digest;
  if (!theirs || theirs->version != wire::apache::TreeDigest{}.version || theirs->sum == 0) return;
  if (differs_ || !sum_.get() || *sum_.get() == theirs->sum) return;
  log::warning("ensemble",
               "this server's data digest (checksum) differs from the leader's: compare this server's data with "
               "another server's",
               {{"since", fmt::format("0x{:x}", transaction.header.zxid.value)}});
  differs_ = true;  // told once
}

void OwnState::begin_steps(std::function<void(uint64_t steps)> durable) {
  ++writer_;
  steps_ = 0;
  durable_ = std::move(durable);
}

void OwnState::write(std::vector<DiskStep> steps) {
  steps_ += steps.size();
  for (DiskStep& step : steps) {
    remember(step);
    gathered_.push_back(std::move(step));
  }
  if (writing_ == 0) write_gathered();
}

void OwnState::write_gathered() {
  ++writing_;
  disk_->write(std::exchange(gathered_, {}),
               alive_.guard([this, writer = writer_, count = steps_](const Result<>& written) {
                 if (!written) return failed_(written.error());
                 --writing_;
                 if (writer == writer_) durable_(count);
                 if (writing_ == 0 && !gathered_.empty()) write_gathered();
               }));
}

void OwnState::when_written(std::function<void()> done) {
  disk_->write(std::exchange(gathered_, {}), alive_.guard([this, done = std::move(done)](const Result<>& written) {
    written ? done() : failed_(written.error());
  }));
}

void OwnState::remember(const DiskStep& step) {
  std::visit(Overloaded{[&](const AcceptEpoch& s) { history.accepted = s.epoch; },
                        [&](const EnterEpoch& s) { history.current = s.epoch; },
                        [&](const Record& s) { history.last_zxid = s.zxid; },
                        [&](const CutBehind& s) { history.last_zxid = s.last_kept; },
                        [&](const Replace& s) {
                          history.last_zxid = s.state->last_zxid;
                          history.strayed = false;
                        }},
             step);
}

std::string OwnState::servers() const {
  const auto config = tree_->get(state::kConfigPath, state::super_identities());
  return config ? std::string(config->data) : std::string();
}

void OwnState::load(const std::string& config, std::function<void(const std::string& known)> done) {
  if (!gathered_.empty()) write_gathered();
  disk_->load(alive_.guard([this, config, done = std::move(done)](Result<Stored> stored) {
    if (!stored) return failed_(stored.error());
    history.accepted = stored->accepted;
    history.current = stored->current;
    history.last_zxid.reset();
    history.open.clear();
    if (!stored->damage.empty()) {
      log::error("ensemble", "local data is corrupt; waiting for the leader's snapshot", {{"reason", stored->damage}});
    } else if (!stored->state) {
      log::warning("ensemble",
                   "there is no data on disk; waiting for the other servers to elect a leader and send a snapshot");
    }
    std::string known;
    if (stored->state) {
      const auto node = stored->state->tree.nodes().find(state::kConfigPath);
      if (node != stored->state->tree.nodes().end()) known = node->second.data.value_or("");
      history.last_zxid = stored->state->last_zxid;
      if (auto replaced = replace(*stored->state, config); !replaced) return failed_(replaced.error());
      history.recent = std::move(stored->recent);
      if (stored->plan) {
        history.last_zxid = stored->plan->zxid;
        history.open.push_back(*std::move(stored->plan));
      }
      if (stored->state->strayed != Zxid()) {
        log::warning("ensemble",
                     "the data loaded from disk does not match its recorded digest (checksum) and may have diverged; "
                     "compare the data with another server's",
                     {{"since", fmt::format("0x{:x}", stored->state->strayed.value)}});
      }
    }
    done(known);
  }));
}

}  // namespace conclave::ensemble
