#include "server/replica/write_watch.h"

#include <algorithm>
#include <variant>

#include "state/txn/batch.h"
#include "state/txn/text.h"
#include "state/txn/transaction.h"

namespace conclave::server {
namespace {

template <class T>
void keep_latest(std::deque<T>& kept, T one) {
  if (kept.size() == WriteWatch::kKept) kept.pop_front();
  kept.push_back(std::move(one));
}

bool carries(const std::vector<consensus::Entry>& entries, Index index) {
  return std::ranges::find(entries, index, &consensus::Entry::index) != entries.end();
}

}  // namespace

const PickedWrite* WriteWatch::pick(Instant since) {
  watch();
  if (picked_ && picked_->marks.got >= since) return &*picked_;
  picks_ = true;
  return nullptr;
}

const WriteMarks* WriteWatch::marks(Index index) const {
  const auto found = std::ranges::find(entries_, index, &WriteMarks::index);
  return found == entries_.end() ? nullptr : &*found;
}

std::optional<Instant> WriteWatch::submitted(uint64_t number) const {
  const auto found = std::ranges::find(requests_, number, &std::pair<uint64_t, Instant>::first);
  return found == requests_.end() ? std::nullopt : std::optional(found->second);
}

void WriteWatch::note_request(uint64_t number) {
  keep_latest(requests_, {number, clock_.now()});
}

void WriteWatch::take(const consensus::Entry& entry) {
  if (entry.kind != consensus::EntryKind::transaction) return;
  const auto txn = state::decode_transaction(state::BatchReader(entry.payload.view()).next());
  if (!txn) return;
  picks_ = false;
  picked_ = PickedWrite{.marks = entries_.back(),
                        .ballot = to_string(entry.ballot),
                        .text = state::facts_text(*txn),
                        .subjects = subjects_of(*txn),
                        .origin = txn->origin.replica,
                        .number = txn->origin.number};
}

void WriteWatch::note(const consensus::Event& event, const consensus::Output& output) {
  if (event.now >= until_) {  // nobody follows any more
    until_ = {};
    picks_ = false;
    picked_.reset();
    entries_.clear();
    requests_.clear();
    return;
  }
  const bool leads = picks_ && replica_ != nullptr && replica_->status().standing == replica::Standing::master;
  for (const consensus::Entry& entry : output.persist.entries) {
    keep_latest(entries_, {.index = entry.index, .persist = output.persist.number, .got = event.now});
    if (leads && picks_) take(entry);
  }
  if (const auto* const persisted = std::get_if<consensus::Persisted>(&event.body)) {
    for (auto entry = entries_.rbegin(); entry != entries_.rend() && !entry->durable; ++entry) {
      if (entry->persist <= persisted->persist) entry->durable = event.now;
    }
  }
  if (!output.committed.empty() && !entries_.empty()) {
    for (auto entry = entries_.rbegin(); entry != entries_.rend() && !entry->committed; ++entry) {
      if (entry->index <= output.committed.back().index) entry->committed = event.now;
    }
  }
  if (picked_) note_picked(event, output);
}

void WriteWatch::note_picked(const consensus::Event& event, const consensus::Output& output) {
  if (!picked_->marks.durable || !picked_->marks.committed) {
    if (const WriteMarks* const now = marks(picked_->marks.index)) picked_->marks = *now;
  }
  for (const auto* envelopes : {&output.send, &output.send_when_durable}) {
    for (const consensus::Envelope& envelope : *envelopes) {
      if (carries(envelope.message.entries, picked_->marks.index)) picked_->sent.emplace(envelope.to, event.now);
      if (picked_->marks.committed) picked_->told.emplace(envelope.to, event.now);
    }
  }
  const auto* const message = std::get_if<consensus::MessageReceived>(&event.body);
  if (message == nullptr || picked_->heard.contains(message->from) || replica_ == nullptr) return;
  const replica::Status status = replica_->status();
  const auto peer = std::ranges::find(status.peers, message->from, &replica::PeerStatus::id);
  if (peer != status.peers.end() && peer->match >= picked_->marks.index) {
    picked_->heard.emplace(message->from, event.now);
  }
}

}  // namespace conclave::server
