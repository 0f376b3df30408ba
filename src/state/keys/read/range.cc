#include "state/keys/read/range.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <utility>

#include "base/assert.h"

namespace conclave::keys {
namespace {

constexpr size_t kBytesOfALook = 128;  // to compare so many takes the time of looking at a key

bool passes_filters(const Version& version, const RangeRequest& range) {
  const auto within = [](int64_t value, int64_t min, int64_t max) {
    return value >= min && (max == 0 || value <= max);
  };
  return within(version.mod_revision, range.min_mod_revision, range.max_mod_revision) &&
         within(version.put().create_revision, range.min_create_revision, range.max_create_revision);
}

}  // namespace

BytesView Range::Sorted::head_of(const Version& version) {
  static_assert(kHeadBytes <= Values::kPackableBytesMin);
  if (!version.is_packed()) return version.stored().substr(0, kHeadBytes);
  const auto [head, is_new] = heads.try_emplace(&version);
  if (Bytes buffer; is_new) keyspace.entry_of(version, &buffer, work).value.copy(head->second.data(), kHeadBytes);
  return {head->second.data(), kHeadBytes};
}

std::strong_ordering Range::Sorted::compare(const Version& a, const Version& b) {
  switch (request.sort_target) {
    case SortTarget::key:
      return a.key->name() <=> b.key->name();
    case SortTarget::version:
      return a.put().version <=> b.put().version;
    case SortTarget::create:
      return a.put().create_revision <=> b.put().create_revision;
    case SortTarget::mod:
      return a.mod_revision <=> b.mod_revision;
    case SortTarget::value: {
      if (const auto order = head_of(a) <=> head_of(b); std::is_neq(order)) return order;
      Bytes of_a, of_b;
      return keyspace.entry_of(a, &of_a, work, Need::cached_value).value <=>
             keyspace.entry_of(b, &of_b, work, Need::cached_value).value;
    }
  }
  std::unreachable();
}

bool Range::Order::operator()(const Version* a, const Version* b) const {
  if (a == b) return false;  // Abseil checks this in debug builds, and it must not decompress the value.
  const std::strong_ordering order = sorted->compare(*a, *b);
  if (std::is_eq(order)) return a->key->name() < b->key->name();
  return std::is_lt(order) != (sorted->request.sort_order == SortOrder::descend);
}

Range::Range(const Keyspace& keyspace, const RangeRequest& request, Moment moment, RangeResponse* response)
    : keyspace_(keyspace),
      request_(request),
      moment_(moment),
      limit_(request.limit > 0 ? static_cast<size_t>(request.limit) : SIZE_MAX),
      response_(response),
      scan_(keyspace, span_of(request), moment) {
  const bool sorts = request.sort_target != SortTarget::key || request.sort_order == SortOrder::descend;
  if (!sorts || request.count_only || span_of(request).is_one_key()) return;
  sorted_ = std::make_unique<Sorted>(keyspace, request);
}

size_t Range::scratch_bytes() const {
  constexpr size_t kBytesInTree = 12, kBytesWithHead = kBytesInTree + Sorted::kHeadBytes + 32;
  if (sorted_ == nullptr) return 0;
  if (has_selected_) return sorted_->versions.size() * kBytesInTree;
  const bool has_heads = request_.sort_target == SortTarget::value && keyspace_.values().figures().packed_bytes > 0;
  // A transaction may have thousands of ranges that have not begun, and an extent takes too long for that.
  const size_t keys = response_->count > 0 ? keyspace_.extent(span_of(request_)) : keyspace_.index_size();
  return std::min(limit_, keys) * (has_heads ? kBytesWithHead : kBytesInTree);
}

bool Range::prepare(Budget& budget, size_t* looked_at, Versions* selected) {
  if (has_selected_) return counting_ == nullptr || count(budget, looked_at);
  const bool is_complete = scan_.advance(budget, looked_at, [&](const Version& version) {
    if (response_->count++ == 0) first_ = version.key;
    next_ = version.key;
    if (request_.count_only || !passes_filters(version, request_)) return !has_enough();
    ++matches_;
    if (sorted_ != nullptr) {
      sort_in(version, budget, looked_at);
      budget.spend(static_cast<size_t>(-std::exchange(sorted_->work, Budget(0)).left()));
    } else if (selected != nullptr && matches_ <= limit_) {
      selected->push_back(&version);
    }
    return !has_enough();
  });
  if (!is_complete) return false;
  if (sorted_ != nullptr && selected != nullptr) selected->assign(sorted_->versions.begin(), sorted_->versions.end());
  if (sorted_ != nullptr) sorted_->heads = {};
  response_->more = matches_ > limit_;
  has_selected_ = true;
  if (response_->count == 0 || !has_enough() || span_of(request_).is_one_key()) return true;
  passed_ = response_->count - 1;
  const auto known =
      is_page() ? keyspace_.page_marks_.find(moment_.revision, {first_->name(), request_.range_end}) : std::nullopt;
  response_->count = known.value_or(0);
  if (known) {
    mark_next_page();
    return true;
  }
  counting_ = std::make_unique<StretchWalk>(keyspace_, span_of(request_));
  return count(budget, looked_at);
}

void Range::sort_in(const Version& version, Budget& budget, size_t* looked_at) {
  const size_t compared = request_.sort_target == SortTarget::value ? version.value_size() : 0;
  *looked_at += compared / kBytesOfALook;
  budget.spend(compared);
  auto& versions = sorted_->versions;
  if (versions.size() == limit_) {
    const bool is_selected = versions.key_comp()(&version, *versions.rbegin());
    sorted_->heads.erase(is_selected ? *versions.rbegin() : &version);
    if (!is_selected) return;
    versions.erase(std::prev(versions.end()));
  }
  versions.insert(&version);
  budget.spend(cost::kUpdate);
}

// The scan has stopped at the limit, but the response counts the whole range.
bool Range::count(Budget& budget, size_t* looked_at) {
  const uint64_t position = keyspace_.first_change_after(moment_);
  const auto add_stretch = [&](const Census::Stretch& stretch, bool is_whole) {
    const std::optional<size_t> existing = is_whole ? stretch.existing_before(position) : std::nullopt;
    response_->count += static_cast<int64_t>(existing.value_or(0));
    return existing.has_value();
  };
  const auto add_key = [&](const Version& version) {
    const bool is_old_enough = !version.is_deletion() && version.put().create_revision < moment_.revision;
    if (version.is_after(moment_) && !is_old_enough) return true;
    if (!version.is_deletion()) ++response_->count;
    return false;
  };
  if (!counting_->advance(budget, looked_at, add_stretch, add_key)) return false;
  counting_.reset();
  if (is_page()) mark_next_page();
  return true;
}

bool Range::is_page() const {
  return !request_.count_only && moment_.writes == Moment().writes && moment_.revision <= keyspace_.revision();
}

void Range::mark_next_page() {
  keyspace_.page_marks_.add(moment_.revision, {next_->name(), request_.range_end}, response_->count - passed_);
}

bool Range::read(Need need, Budget& budget, Visit visit) {
  Bytes buffer;
  const size_t selected = std::min(matches_, limit_);
  const auto take = [&](const Version& version) {
    if (!passes_filters(version, request_)) return true;
    visit(request_.keys_only ? version.fields() : keyspace_.entry_of(version, &buffer, budget, need));
    return ++read_ < selected;
  };
  if (sorted_ != nullptr) {
    if (read_ == 0) sorted_->next = sorted_->versions.begin();
    for (; read_ < selected && !budget.is_spent(); budget.spend(cost::kItem)) take(**sorted_->next++);
  } else if (selected > 0) {
    size_t looked_at = 0;
    if (scan_.advance(budget, &looked_at, take)) CONCLAVE_ASSERT(read_ == selected);
  }
  if (read_ < selected) return false;
  read_ = 0;
  return true;
}

}  // namespace conclave::keys
