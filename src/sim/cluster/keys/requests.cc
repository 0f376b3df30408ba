#include "sim/cluster/keys/requests.h"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>

#include "base/checksum.h"
#include "state/keys/packing/documents.h"

namespace conclave::sim::etcd {

// In three groups, each with a prefix.
Bytes Requests::key() {
  const int64_t number = below(plan_.keys);
  return fmt::format("{}/{}", static_cast<char>('a' + number % 3), number / 3);
}

std::pair<Bytes, Bytes> Requests::span() {
  const Bytes to_the_end(1, '\0');
  Bytes first = key();
  switch (random_.below(8)) {
    case 0:
      return {to_the_end, to_the_end};
    case 1:
      return {first, to_the_end};
    case 2:
      return {first, key()};  // may be empty
    case 3:
    case 4:
      return {first.substr(0, 2), first.substr(0, 1) + '0'};
    default:
      return {first, {}};
  }
}

int64_t Requests::revision() {
  const int64_t newest = model_.revision(), oldest = std::clamp<int64_t>(model_.mark(), 1, newest);
  const int64_t near = one_in(2) ? oldest : one_in(2) ? newest : oldest + below(newest - oldest + 1);
  return std::max<int64_t>(1, one_in(3) ? near + below(5) - 2 : near);
}

keys::PutRequest Requests::put(const std::vector<int64_t>& leases) {
  keys::PutRequest put{.key = last_put_ = key()};
  put.prev_kv = one_in(2);
  put.ignore_value = one_in(12);
  put.ignore_lease = one_in(12);
  if (!put.ignore_value) put.value = fmt::format("{}.", unique_number());
  if (!put.ignore_value && one_in(3)) put.value.append(static_cast<size_t>(below(plan_.data_bytes_max + 1)), 'x');
  if (!put.ignore_value && plan_.documents_cold_after > Duration{0} && !one_in(8)) {
    const uint64_t name = xxh3_64(put.key), edition = static_cast<uint64_t>(unique_number());
    put.value = keys::document(/*kind=*/name % 2, name, edition, 400 + 200 * (name % 3));
  }
  if (!put.ignore_lease && !leases.empty() && one_in(2)) put.lease = leases[random_.below(leases.size())];
  return put;
}

keys::RangeRequest Requests::range() {
  keys::RangeRequest range;
  std::tie(range.key, range.range_end) = span();
  range.serializable = one_in(4);
  if (one_in(4)) range.revision = revision();
  if (one_in(3)) range.limit = 1 + below(3);
  if (!one_in(4)) return range;
  range.sort_order = static_cast<keys::SortOrder>(below(3));
  range.sort_target = static_cast<keys::SortTarget>(below(5));
  range.keys_only = one_in(3);
  range.count_only = one_in(5);
  for (int64_t* const bound :
       {&range.min_mod_revision, &range.max_mod_revision, &range.min_create_revision, &range.max_create_revision}) {
    if (one_in(4)) *bound = revision();
  }
  return range;
}

keys::DeleteRequest Requests::deletion() {
  keys::DeleteRequest deletion{.key = key()};
  if (one_in(3)) std::tie(deletion.key, deletion.range_end) = span();
  deletion.prev_kv = one_in(2);
  return deletion;
}

// Often of the key that was put last, which may be in the same transaction.
keys::Compare Requests::compare() {
  keys::Compare compare{.key = last_put_};
  if (compare.key.empty() || one_in(2)) std::tie(compare.key, compare.range_end) = span();
  compare.result = one_in(2) ? keys::CompareResult::equal : static_cast<keys::CompareResult>(below(4));
  compare.target = static_cast<keys::CompareTarget>(below(5));
  const keys::KeyValue seen = model_.at(model_.revision() - below(2), compare.key).value_or(keys::KeyValue());
  if (compare.target == keys::CompareTarget::version) compare.version = seen.version;
  if (compare.target == keys::CompareTarget::create) compare.create_revision = seen.create_revision;
  if (compare.target == keys::CompareTarget::mod) compare.mod_revision = seen.mod_revision;
  if (compare.target == keys::CompareTarget::value) compare.value = seen.value;
  if (compare.target == keys::CompareTarget::lease) compare.lease = seen.lease;
  return compare;
}

keys::Operation Requests::operation(const std::vector<int64_t>& leases, int depth) {
  if (depth < 2 && one_in(4)) return {txn(leases, depth + 1)};
  if (one_in(2)) return {put(leases)};
  if (one_in(3)) return {deletion()};
  return {range()};
}

// Consecutive keys behind all others, so that only the widest ranges have them.
keys::TxnRequest Requests::bulk(const std::vector<int64_t>& leases) {
  constexpr int64_t kPuts = 60;
  const int64_t first = below(plan_.bulk_keys);
  const int64_t lease = !leases.empty() && one_in(3) ? leases.front() : 0;
  const auto padding = static_cast<size_t>(below(600));
  keys::TxnRequest txn;
  for (int64_t n = first; n < first + kPuts; ++n) {
    const Bytes value = fmt::format("{}.", unique_number()).append(padding, 'x');
    txn.success.push_back({keys::PutRequest{.key = fmt::format("d/{}", n), .value = value, .lease = lease}});
  }
  return txn;
}

keys::TxnRequest Requests::txn(const std::vector<int64_t>& leases, int depth) {
  if (plan_.bulk_keys > 0 && depth == 0 && !one_in(4)) return bulk(leases);
  keys::TxnRequest txn;
  for (int64_t n = below(3); n > 0; --n) txn.compare.push_back(compare());
  for (int64_t n = below(4); n > 0; --n) txn.success.push_back(operation(leases, depth));
  for (int64_t n = below(3); n > 0; --n) txn.failure.push_back(operation(leases, depth));
  return txn;
}

wire::etcd::WatchCreate Requests::watch() {
  wire::etcd::WatchCreate watch;
  do {
    std::tie(watch.key, watch.range_end) = span();
  } while (watch.range_end.size() > 1 && watch.range_end <= watch.key);
  watch.prev_kv = one_in(2);
  watch.progress_notify = one_in(2);
  if (one_in(5)) watch.filters = {static_cast<wire::etcd::WatchFilter>(below(2))};
  return watch;
}

}  // namespace conclave::sim::etcd
