#include "frontend/etcd/watches/catch_up.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/plant.h"

namespace conclave::frontend::etcd {

CatchUp::CatchUp(const Cell& cell, std::shared_ptr<Watch> watch, int64_t last, int64_t compacted)
    : cell_(cell),
      keyspace_(cell.keyspace()),
      watch_(std::move(watch)),
      last_(last),
      compacted_(compacted),
      through_(watch_->next - 1),
      position_(keyspace_.first_change_of(watch_->next)),
      pin_(keyspace_.pin(position_)) {}

bool CatchUp::wants(const keys::Version& change) const {
  return watch_->wants(change) && watch_->span.contains(change.key->name());
}

// Without it, each of many watches would read all changes of other keys, and might never catch up with a writer.
bool CatchUp::search(Budget& budget) {
  constexpr size_t kFewRevisions = 256, kManyRevisions = 64 << 10, kRevisionBytes = 16;
  std::unique_ptr<Missed>& missed = watch_->missed;
  if (missed == nullptr || missed->through <= through_) {
    const size_t steps = (keyspace_.end_of_changes() - position_) / 4;
    if (steps == 0 || last_ <= through_) return missed.reset(), true;
    missed = std::make_unique<Missed>(cell_.context().executor.memory());
    missed->through = last_;
    const size_t most =
        std::min(steps, missed->memory.may_keep(kManyRevisions * kRevisionBytes) ? kManyRevisions : kFewRevisions);
    missed->memory.set(most * kRevisionBytes);
    search_.emplace(keyspace_, watch_->span, through_ + 1, keys::ChangeSearch::Limits{steps, most});
  }
  if (search_) {
    if (!search_->advance(budget)) return false;
    missed->revisions = search_->take_result();
    missed->memory.set(missed->revisions ? missed->revisions->size() * kRevisionBytes : 0);
    search_.reset();
  }
  if (!missed->revisions) return true;
  revisions_ = &*missed->revisions;
  last_ = std::min(last_, missed->through);
  return true;
}

void CatchUp::advance(Budget& budget) {
  budget.spend(cost::kStep);
  if (++position_ == keyspace_.end_of_changes() || revisions_ == nullptr) return;
  const int64_t revision = keyspace_.change(position_).mod_revision;
  const auto next = revisions_->lower_bound(revision);
  const int64_t wanted = next == revisions_->end() ? last_ + 1 : *next;
  if (wanted <= revision) return;
  position_ = keyspace_.first_change_of(wanted);
  budget.spend(cost::kUpdate);
}

std::expected<env::Progress, keys::Code> CatchUp::step(Budget& budget) {
  has_searched_ = has_searched_ || search(budget);
  if (!has_searched_) return env::Progress::more;
  if (!has_end_) {
    if (!find_end(budget)) return env::Progress::more;
    has_end_ = true;
    if (watch_->tenant != nullptr) watch_->tenant->count_events(event_bytes_, cell_.context().clock.now());
    position_ = begin_;
    bytes_ = 0;
    response_ = {.header = cell_.header(through_), .watch_id = watch_->asked.watch_id};
  }
  for (; begin_ < end_; position_ = begin_ = end_of_message_, bytes_ = 0, message_.reset()) {
    if (!message_) {
      if (watch_->asked.fragment && !find_end_of_fragment(budget)) return env::Progress::more;
      end_of_message_ = watch_->asked.fragment ? std::min(std::exchange(position_, begin_), end_) : end_;
      response_.fragment = end_of_message_ < end_;
      message_.emplace(watch_->call, &response_).fill(&response_.events, std::bind_front(&CatchUp::read, this));
      watch_->has_heard = true;
    }
    if (const auto progress = message_->step(budget); progress != env::Progress::done) return progress;
  }
  return env::Progress::done;
}

bool CatchUp::find_end(Budget& budget) {
  constexpr size_t kSkippedBytes = 16;  // for a change that is not wanted, so that the other watches get their turn
  for (; position_ < keyspace_.end_of_changes(); advance(budget)) {
    const keys::Version& change = keyspace_.change(position_);
    if (change.mod_revision > last_) break;
    if (budget.is_spent()) return false;
    if (change.mod_revision > through_ ? bytes_ > kWatchMessageBytes || event_bytes_ > watch_->message_bytes()
                                       : begin_ < end_ && CONCLAVE_PLANT(batch_cut_in_revision)) {
      return true;
    }
    through_ = change.mod_revision;
    if (!wants(change)) {
      bytes_ += kSkippedBytes;
      continue;
    }
    const size_t bytes = watch_->bytes_of(change);
    bytes_ += bytes;
    event_bytes_ += bytes;
    if (begin_ == end_) begin_ = position_;
    end_ = position_ + 1;
  }
  through_ = std::max(through_, last_);
  return true;
}

bool CatchUp::find_end_of_fragment(Budget& budget) {
  for (; position_ < end_; advance(budget)) {
    if (budget.is_spent()) return false;
    const keys::Version& change = keyspace_.change(position_);
    if (!wants(change)) continue;
    if (bytes_ += watch_->bytes_of(change); bytes_ > api::kWriteBytesMax && position_ > begin_) break;
  }
  return true;
}

bool CatchUp::read(Budget& budget, LongMessage& message) {
  for (EventReader events(keyspace_, message.need()); position_ < end_of_message_; advance(budget)) {
    if (budget.is_spent()) return false;
    const keys::Version& change = keyspace_.change(position_);
    if (wants(change)) message.add(events.read(change, watch_->previous_of(change, compacted_), budget), budget);
  }
  position_ = begin_;
  return true;
}

}  // namespace conclave::frontend::etcd
