#include "sim/check/keys/effect.h"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>
#include <utility>

#include "base/overloaded.h"

namespace conclave::sim::check::etcd {
namespace {

using keys::CompareResult;
using keys::CompareTarget;
using keys::SortTarget;

template <class Ranged>
std::vector<KeyValue> named_by(const Ranged& request, const State& state) {
  std::vector<KeyValue> kvs;
  for (const auto& [key, kv] : state) {
    if (in_range(key, request.key, request.range_end)) kvs.push_back(kv);
  }
  return kvs;
}

template <class Value>
bool stands(const Value& value, CompareResult result, const Value& operand) {
  if (result == CompareResult::less) return value < operand;
  if (result == CompareResult::greater) return value > operand;
  return (value == operand) == (result == CompareResult::equal);
}

bool holds(const keys::Compare& compare, const State& state) {
  std::vector<KeyValue> kvs = named_by(compare, state);
  if (kvs.empty() && compare.target == CompareTarget::value) return false;
  if (kvs.empty()) kvs.emplace_back();
  return std::ranges::all_of(kvs, [&](const KeyValue& kv) {
    switch (compare.target) {
      case CompareTarget::version:
        return stands(kv.version, compare.result, compare.version);
      case CompareTarget::create:
        return stands(kv.create_revision, compare.result, compare.create_revision);
      case CompareTarget::mod:
        return stands(kv.mod_revision, compare.result, compare.mod_revision);
      case CompareTarget::lease:
        return stands(kv.lease, compare.result, compare.lease);
      case CompareTarget::value:
        break;
    }
    return stands(kv.value, compare.result, compare.value);
  });
}

std::tuple<int64_t, BytesView> rank_of(const KeyValue& kv, SortTarget target) {
  switch (target) {
    case SortTarget::version:
      return {kv.version, {}};
    case SortTarget::create:
      return {kv.create_revision, {}};
    case SortTarget::mod:
      return {kv.mod_revision, {}};
    case SortTarget::value:
      return {0, kv.value};
    case SortTarget::key:
      break;
  }
  return {0, kv.key};
}

// Those of equal rank stay in the order of their keys.
keys::RangeResponse answer_range(const keys::RangeRequest& range, const State& state) {
  keys::RangeResponse response{.kvs = named_by(range, state)};
  response.count = std::ssize(response.kvs);
  std::erase_if(response.kvs, [&](const KeyValue& kv) {
    return range.count_only || kv.mod_revision < range.min_mod_revision ||
           kv.create_revision < range.min_create_revision ||
           (range.max_mod_revision != 0 && kv.mod_revision > range.max_mod_revision) ||
           (range.max_create_revision != 0 && kv.create_revision > range.max_create_revision);
  });
  std::ranges::stable_sort(response.kvs, [&](const KeyValue& a, const KeyValue& b) {
    const auto first = rank_of(a, range.sort_target), second = rank_of(b, range.sort_target);
    return range.sort_order == keys::SortOrder::descend ? second < first : first < second;
  });
  response.more = range.limit > 0 && std::ssize(response.kvs) > range.limit;
  if (response.more) response.kvs.resize(static_cast<size_t>(range.limit));
  for (KeyValue& kv : response.kvs) {
    if (range.keys_only) kv.value.clear();
  }
  return response;
}

struct Execution {
  const Model& model;
  const int64_t next;  // the revision of its writes
  const State before = model.at(next - 1);
  State state = before;
  Effect effect = {};

  std::monostate operator()(std::monostate none) const { return none; }

  keys::TxnResponse operator()(const keys::TxnRequest& txn) {
    keys::TxnResponse response;
    response.succeeded = std::ranges::all_of(txn.compare, [&](const auto& compare) { return holds(compare, before); });
    for (const keys::Operation& operation : response.succeeded ? txn.success : txn.failure) {
      std::visit([&](const auto& request) { response.responses.push_back({(*this)(request)}); }, operation.request);
    }
    return response;
  }

  keys::RangeResponse operator()(const keys::RangeRequest& range) {
    if (range.revision <= 0) return answer_range(range, state);
    effect.oldest_read = std::min(effect.oldest_read, range.revision);
    effect.newest_read = std::max(effect.newest_read, range.revision);
    return answer_range(range, model.at(range.revision));
  }

  keys::PutResponse operator()(const keys::PutRequest& put) {
    keys::PutResponse response;
    const auto [place, is_new] = state.try_emplace(put.key, KeyValue{.key = put.key, .create_revision = next});
    KeyValue& kv = place->second;
    if (is_new && (put.ignore_value || put.ignore_lease)) effect.key_not_found = true;
    if (!is_new && put.prev_kv) response.prev_kv = kv;
    kv.mod_revision = next;
    ++kv.version;
    if (!put.ignore_value) kv.value = put.value;
    if (!put.ignore_lease) kv.lease = put.lease;
    effect.versions.push_back(kv);
    return response;
  }

  keys::DeleteResponse operator()(const keys::DeleteRequest& deletion) {
    keys::DeleteResponse response;
    for (const KeyValue& kv : named_by(deletion, state)) {
      ++response.deleted;
      if (deletion.prev_kv) response.prev_kvs.push_back(kv);
      effect.versions.push_back({.key = kv.key, .mod_revision = next});
      state.erase(kv.key);
    }
    return response;
  }
};

}  // namespace

Effect effect_of(const keys::TxnRequest& txn, const Model& model, int64_t revision) {
  Execution execution{.model = model, .next = revision + 1};
  execution.effect.response = execution(txn);
  return std::move(execution.effect);
}

std::string text_of(const keys::TxnResponse& response) {
  const Overloaded text_of_part{
      [](std::monostate) { return std::string("nothing"); },
      [](const keys::RangeResponse& range) {
        return fmt::format("range of {}{} {}", range.count, range.more ? ", more" : "", text_of(range.kvs));
      },
      [](const keys::PutResponse& put) { return put.prev_kv ? "put over " + text_of(*put.prev_kv) : "put"; },
      [](const keys::DeleteResponse& gone) {
        return fmt::format("{} deleted {}", gone.deleted, text_of(gone.prev_kvs));
      },
      [](const keys::TxnResponse& nested) { return text_of(nested); }};
  std::string text = response.succeeded ? "then {" : "else {";
  for (const keys::OperationResponse& part : response.responses) text += std::visit(text_of_part, part.response) + ";";
  return text + "}";
}

std::string branches_of(const keys::TxnResponse& response) {
  std::string branches = response.succeeded ? "+" : "-";
  for (const keys::OperationResponse& part : response.responses) {
    if (const auto* const nested = std::get_if<keys::TxnResponse>(&part.response)) branches += branches_of(*nested);
  }
  return branches;
}

bool has_changed(const keys::TxnResponse& response) {
  const Overloaded changes{
      [](const keys::PutResponse&) { return true; }, [](const keys::DeleteResponse& gone) { return gone.deleted > 0; },
      [](const keys::TxnResponse& nested) { return has_changed(nested); }, [](const auto&) { return false; }};
  return std::ranges::any_of(response.responses, [&](const auto& part) { return std::visit(changes, part.response); });
}

std::vector<const keys::Operation*> operations_of(const keys::TxnRequest& txn) {
  std::vector<const keys::Operation*> all;
  for (const auto* const branch : {&txn.success, &txn.failure}) {
    for (const keys::Operation& operation : *branch) {
      const auto* const nested = std::get_if<keys::TxnRequest>(&operation.request);
      std::ranges::copy(nested != nullptr ? operations_of(*nested) : std::vector{&operation}, std::back_inserter(all));
    }
  }
  return all;
}

}  // namespace conclave::sim::check::etcd
