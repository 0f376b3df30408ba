#include "frontend/etcd/watches/distribution.h"

#include <utility>
#include <vector>

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kDueMax = 1000;          // changes for one watch in a round; with more it falls behind
constexpr size_t kDueInAllMax = 400'000;  // likewise for all of them, without the first change of each

}  // namespace

SpanIndex& Distribution::index_of(const Watch& watch) {
  return indexes_[size_t{watch.wants_puts} * kPuts + size_t{watch.wants_deletions} * kDeletions];
}

void Distribution::add(Watch& watch) {
  watch.is_level = true;
  index_of(watch).insert(&watch);
}

void Distribution::remove(Watch& watch) {
  if (std::exchange(watch.is_level, false)) index_of(watch).erase(&watch);
  std::vector<uint64_t>().swap(watch.due);
}

void Distribution::keep_history() {
  const bool is_needed = keyspace_.compacted() > delivered_ && keyspace_.revision() > delivered_;
  pin_ = is_needed ? keyspace_.pin(keyspace_.first_change_after({.revision = delivered_})) : keys::Pin();
}

void Distribution::skip() {
  delivered_ = keyspace_.revision();
  next_ = delivered_ + 1;
  position_ = end_;
  is_at_filtered_ = false;
  last_matched_.reset();
  if (pin_.holds()) pin_ = {};
}

bool Distribution::advance(Budget& budget) {
  while (match(budget) && deliver(budget)) {
    delivered_ = next_ - 1;
    if (pin_.holds()) keep_history();
    if (delivered_ == keyspace_.revision()) return true;
    position_ = keyspace_.first_change_of(std::exchange(next_, keyspace_.revision() + 1));
    end_ = keyspace_.end_of_revisions();
    due_in_all_ = 0;
  }
  return false;
}

bool Distribution::match(Budget& budget) {
  for (; position_ < end_; ++position_, is_at_filtered_ = false, budget.spend(cost::kItem)) {
    if (budget.is_spent()) return false;
    const keys::Version& change = keyspace_.change(position_);
    if (!is_at_filtered_ && !match(indexes_[kBoth], change, budget)) return false;
    is_at_filtered_ = true;
    if (!match(indexes_[change.is_deletion() ? kDeletions : kPuts], change, budget)) return false;
  }
  return true;
}

bool Distribution::match(const SpanIndex& index, const keys::Version& change, Budget& budget) {
  std::vector<Watch*> flooded;
  const std::shared_ptr<Watch> after = std::exchange(last_matched_, nullptr);
  const bool is_complete = index.for_each(change.key->name(), after.get(), [&](SpanIndex::Node& node) {
    auto& watch = static_cast<Watch&>(node);
    budget.spend(cost::kStep);
    if (change.mod_revision >= watch.next) {
      watch.due.push_back(position_);
      if (watch.due.size() == 1) {
        recipients_.push_back(watch.shared_from_this());
        budget.spend(cost::kItem);
      } else if (++due_in_all_ > kDueInAllMax || watch.due.size() > kDueMax) {
        flooded.push_back(&watch);
        budget.spend(3 * cost::kUpdate);
      }
    }
    if (budget.is_spent()) last_matched_ = watch.shared_from_this();
    return !budget.is_spent();
  });
  for (Watch* const watch : flooded) receiver_.fall_behind(*watch, delivered_ + 1);
  return is_complete;
}

bool Distribution::deliver(Budget& budget) {
  for (; !recipients_.empty() && !budget.is_spent(); recipients_.pop_front(), budget.spend(cost::kUpdate)) {
    Watch& watch = *recipients_.front();
    const std::vector<uint64_t> due = std::exchange(watch.due, {});
    if (!due.empty() && !receiver_.deliver(watch, due, next_ - 1, budget)) receiver_.fall_behind(watch, delivered_ + 1);
  }
  return recipients_.empty();
}

}  // namespace conclave::frontend::etcd
