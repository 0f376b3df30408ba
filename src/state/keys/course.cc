#include "state/keys/course.h"

#include <compare>
#include <utility>

#include "base/plant.h"

namespace conclave::keys {
namespace {

// Decompression counts as effort, so that a small keyspace of huge values cannot hold up the writes for long.
constexpr size_t kUnpackedBytesPerLook = 2 << 10;

std::strong_ordering order_of(const Entry& entry, const Compare& compare) {
  switch (compare.target) {
    case CompareTarget::version:
      return entry.version <=> compare.version;
    case CompareTarget::create:
      return entry.create_revision <=> compare.create_revision;
    case CompareTarget::mod:
      return entry.mod_revision <=> compare.mod_revision;
    case CompareTarget::value:
      return entry.value <=> BytesView(compare.value);
    case CompareTarget::lease:
      return entry.lease <=> compare.lease;
  }
  std::unreachable();
}

bool holds_for(const Entry& entry, const Compare& compare) {
  const std::strong_ordering order = order_of(entry, compare);
  switch (compare.result) {
    case CompareResult::equal:
      return std::is_eq(order);
    case CompareResult::greater:
      return std::is_gt(order);
    case CompareResult::less:
      return std::is_lt(order);
    case CompareResult::not_equal:
      return std::is_neq(order);
  }
  std::unreachable();
}

struct Decider {
  const View& view;
  Searches& searches;
  Course course = {};
  Bytes buffer = {};

  // It must hold for every key of its range. Without any the numbers are 0, and no compare of values holds.
  std::expected<bool, Code> holds(const Compare& compare) {
    for (const Operation* const step : course.steps) {
      const auto* const put = std::get_if<PutRequest>(&step->request);
      if (put != nullptr && put->key == compare.key && CONCLAVE_PLANT(nested_compare_sees_new)) {
        return holds_for({put->key, put->value, view.revision() + 1, view.revision() + 1, 1, put->lease}, compare);
      }
    }
    bool any = false;
    const auto fails = searches.run([&](Searches::Progress at) -> std::optional<bool> {
      return view.any_of(span_of(compare), at, [&](const Seen& seen) {
        at.budget.spend(compare.value.size() / 8);
        any = true;
        Entry entry = seen.entry;
        if (compare.target == CompareTarget::value && seen.holder != nullptr) {
          entry.value = view.keyspace().entry_of(*seen.holder, &buffer, at.budget).value;
          if (seen.holder->is_packed()) *at.looked_at += entry.value.size() / kUnpackedBytesPerLook;
        }
        return !holds_for(entry, compare);
      });
    });
    if (!fails) return fails;
    if (*fails) return false;
    if (compare.target != CompareTarget::value && holds_for({}, compare)) return true;
    return searches.run([&](Searches::Progress at) {
      return any ? true : view.any_of(span_of(compare), at, [](const Seen&) { return true; });
    });
  }

  Code follow(const TxnRequest& txn) {
    bool succeeded = true;
    for (auto compare = txn.compare.begin(); succeeded && compare != txn.compare.end(); ++compare) {
      const auto held = holds(*compare);
      if (!held) return held.error();
      succeeded = *held;
    }
    course.branches.push_back(succeeded ? 1 : 0);
    for (const Operation& operation : succeeded ? txn.success : txn.failure) {
      if (const auto* const nested = std::get_if<TxnRequest>(&operation.request)) {
        if (const Code code = follow(*nested); code != Code::ok) return code;
        continue;
      }
      const auto* const range = std::get_if<RangeRequest>(&operation.request);
      if (range != nullptr && range->revision != 0 && course.unreadable == Code::ok) {
        if (range->revision < view.compacted()) course.unreadable = Code::compacted;
        if (range->revision > view.revision()) course.unreadable = Code::future_revision;
      }
      course.steps.push_back(&operation);
    }
    return Code::ok;
  }
};

}  // namespace

std::expected<Course, Code> decide(const TxnRequest& txn, const View& view, Searches& searches) {
  Decider decider{view, searches};
  if (const Code code = decider.follow(txn); code != Code::ok) return std::unexpected(code);
  return std::move(decider.course);
}

}  // namespace conclave::keys
