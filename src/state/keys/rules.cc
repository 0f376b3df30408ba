#include "state/keys/rules.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/overloaded.h"

namespace conclave::keys {
namespace {

template <class Enum>
bool is_up_to(Enum value, Enum last) {
  return value >= Enum{} && value <= last;
}

Code check_lists(const TxnRequest& txn, size_t length_max, size_t* in_all);

Code check_operation(const Operation& operation, size_t length_max, size_t* in_all) {
  return std::visit(
      Overloaded{[](std::monostate) { return Code::key_not_found; },  // as etcd answers
                 [](const RangeRequest& range) {
                   if (range.key.empty()) return Code::no_key_given;
                   const bool known =
                       is_up_to(range.sort_order, SortOrder::descend) && is_up_to(range.sort_target, SortTarget::value);
                   return known ? Code::ok : Code::invalid_sort;
                 },
                 [](const PutRequest& put) {
                   if (put.key.empty()) return Code::no_key_given;
                   if (put.ignore_value && !put.value.empty()) return Code::value_given;
                   return put.ignore_lease && put.lease != 0 ? Code::lease_given : Code::ok;
                 },
                 [](const DeleteRequest& deletion) { return deletion.key.empty() ? Code::no_key_given : Code::ok; },
                 [&](const TxnRequest& nested) { return check_lists(nested, length_max, in_all); }},
      operation.request);
}

Code check_lists(const TxnRequest& txn, size_t length_max, size_t* in_all) {
  const size_t longest = std::max({txn.compare.size(), txn.success.size(), txn.failure.size()});
  *in_all += txn.compare.size() + txn.success.size() + txn.failure.size();
  if (longest > length_max || *in_all > kOperationsInAllMax) return Code::too_many_operations;
  for (const Compare& compare : txn.compare) {
    if (compare.key.empty()) return Code::no_key_given;
    if (!is_up_to(compare.result, CompareResult::not_equal) || !is_up_to(compare.target, CompareTarget::lease)) {
      return Code::invalid_compare;
    }
  }
  for (const auto* const branch : {&txn.success, &txn.failure}) {
    for (const Operation& operation : *branch) {
      if (const Code code = check_operation(operation, length_max - longest, in_all); code != Code::ok) return code;
    }
  }
  return Code::ok;
}

struct Written {
  std::set<BytesView> put;
  SpanSet deleted;

  bool add_put(BytesView key) { return !deleted.covers({key, {}}) && put.insert(key).second; }
};

// Nothing: a key may be put twice, or put and deleted. The two branches of a nested transaction do not disturb each
// other, and a nested one may delete what an earlier nested one has put, as in etcd.
std::optional<Written> written_by(const std::vector<Operation>& branch) {
  Written written;
  for (const Operation& operation : branch) {
    if (const auto* deletion = std::get_if<DeleteRequest>(&operation.request)) written.deleted.add(span_of(*deletion));
  }
  for (const Operation& operation : branch) {
    const auto* const nested = std::get_if<TxnRequest>(&operation.request);
    if (nested == nullptr) continue;
    auto either = written_by(nested->success), other = written_by(nested->failure);
    if (!either || !other) return std::nullopt;
    either->put.merge(other->put);
    if (!std::ranges::all_of(either->put, [&](BytesView key) { return written.add_put(key); })) return std::nullopt;
    written.deleted.add(either->deleted);
    written.deleted.add(other->deleted);
  }
  for (const Operation& operation : branch) {
    const auto* const put = std::get_if<PutRequest>(&operation.request);
    if (put != nullptr && !written.add_put(put->key)) return std::nullopt;
  }
  return written;
}

bool writes_once(const std::vector<Operation>& branch) {
  const bool is_plain =
      branch.empty() || (branch.size() == 1 && !std::holds_alternative<TxnRequest>(branch[0].request));
  return is_plain || written_by(branch).has_value();
}

}  // namespace

Code check_form(const TxnRequest& txn, size_t operations_max) {
  size_t in_all = 0;
  if (const Code code = check_lists(txn, operations_max, &in_all); code != Code::ok) return code;
  return writes_once(txn.success) && writes_once(txn.failure) ? Code::ok : Code::duplicate_key;
}

bool only_reads(const TxnRequest& txn) {
  return all_operations(txn, [](const Operation& operation) {
    return !std::holds_alternative<PutRequest>(operation.request) &&
           !std::holds_alternative<DeleteRequest>(operation.request);
  });
}

bool is_serializable(const TxnRequest& txn) {
  const auto accepts_old = [](const Operation& operation) {
    const auto* const range = std::get_if<RangeRequest>(&operation.request);
    return range != nullptr && range->serializable;
  };
  return !(txn.success.empty() && txn.failure.empty()) && all_operations(txn, accepts_old);
}

bool is_permitted(const TxnRequest& txn, const Users& users, const Caller& caller) {
  if (users.is_root(caller)) return true;
  const auto may_read = [&](Span span) { return users.permits(caller, Access::read, span); };
  const auto may_write = [&](Span span, bool reads) {
    return users.permits(caller, Access::write, span) && (!reads || may_read(span));
  };
  const auto may_compare = [&](const TxnRequest& one) {
    return std::ranges::all_of(one.compare, [&](const Compare& compare) { return may_read(span_of(compare)); });
  };
  const Overloaded may{
      [](std::monostate) { return true; }, [&](const RangeRequest& range) { return may_read(span_of(range)); },
      [&](const PutRequest& put) { return may_write({put.key, {}}, put.prev_kv || put.ignore_value); },
      [&](const DeleteRequest& deletion) { return may_write(span_of(deletion), deletion.prev_kv); }, may_compare};
  return may_compare(txn) &&
         all_operations(txn, [&](const Operation& operation) { return std::visit(may, operation.request); });
}

}  // namespace conclave::keys
