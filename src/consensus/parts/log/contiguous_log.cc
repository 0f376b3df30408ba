#include "consensus/parts/log/contiguous_log.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "consensus/api/entry_run.h"

namespace conclave::consensus {

Index ContiguousLog::last_of_round(Index index, uint64_t round, Index floor) const {
  index = std::min(index, last());
  while (index > floor && ballot_at(index).round > round) index = index.prev();
  return index;
}

void ContiguousLog::append(Entry entry) {
  CONCLAVE_ASSERT(entry.index == last().next());
  CONCLAVE_ASSERT(entry.ballot.round >= last_ballot().round);
  entries_.push_back(std::move(entry));
}

void ContiguousLog::truncate(Index from) {
  CONCLAVE_ASSERT(from > committed_);
  while (last() >= from) entries_.pop_back();
}

void ContiguousLog::commit_to(Index index) {
  CONCLAVE_ASSERT(index <= last());
  committed_ = std::max(committed_, index);
}

void ContiguousLog::release(Index keep_after) {
  const Index to = std::min(keep_after, committed_);
  while (base_ < to) {
    base_ballot_ = entries_.front().ballot;
    entries_.pop_front();
    base_ = base_.next();
  }
}

bool ContiguousLog::install(Index index, Ballot ballot) {
  const bool kept = index <= last() && matches(index, ballot);
  if (kept) {
    committed_ = std::max(committed_, index);
    release(index);
    return true;
  }
  entries_.clear();
  base_ = committed_ = index;
  base_ballot_ = ballot;
  return false;
}

std::vector<Entry> ContiguousLog::run(Index from, Index to, size_t bytes_max) const {
  CONCLAVE_ASSERT(from > base_);
  return entry_run(*this, from, std::min(to, last()), bytes_max);
}

}  // namespace conclave::consensus
