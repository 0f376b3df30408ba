#include "admin/etcd/pages.h"

#include <algorithm>
#include <utility>

namespace conclave::cli::etcd_import {
namespace {

// The API limits pages by keys, not by bytes. They grow slowly, since a server holds a whole page in memory; and they
// grow, since etcd counts all remaining keys for each.
constexpr int64_t kFirstPageKeys = 16;
constexpr int64_t kPageKeysMax = 10'000;
constexpr int64_t kGrowth = 4;
constexpr size_t kPageBytes = 2 << 20;

int64_t next_limit(const keys::RangeResponse& page) {
  size_t bytes = 1;
  for (const keys::KeyValue& kv : page.kvs) bytes += kv.key.size() + kv.value.size();
  const auto fitting = static_cast<int64_t>(kPageBytes * page.kvs.size() / bytes);
  return std::clamp<int64_t>(fitting, 1, std::min(std::ssize(page.kvs) * kGrowth, kPageKeysMax));
}

}  // namespace

keys::RangeRequest range_of(const std::string& prefix) {
  const Bytes lowest(keys::Span::kToTheEnd);
  Bytes end = prefix.substr(0, prefix.find_last_not_of('\xff') + 1);
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {.key = prefix.empty() ? lowest : prefix, .range_end = end.empty() ? lowest : end};
}

Outcome<Census> count_keys(Store& store, keys::RangeRequest range) {
  range.count_only = true;
  const auto counted = store.ask<keys::RangeResponse>(api::Method::range, range);
  if (!counted) return std::unexpected(counted.error());
  return Census{.revision = counted->header.revision, .keys = counted->count};
}

Outcome<> for_each_page(Store& store, keys::RangeRequest range, const PageVisitor& visit) {
  range.limit = kFirstPageKeys;
  while (true) {
    auto page = store.ask<keys::RangeResponse>(api::Method::range, range);
    if (!page && page.error().status.code == api::StatusCode::resource_exhausted && range.limit > 1) {
      range.limit = std::max<int64_t>(1, range.limit / (kGrowth * kGrowth));
      continue;
    }
    if (!page) return std::unexpected(page.error());
    if (page->kvs.empty()) return {};
    const bool has_more = page->more;
    range.key = page->kvs.back().key + '\0';
    range.limit = next_limit(*page);
    if (auto visited = visit(*page); !visited || !has_more) return visited;
  }
}

}  // namespace conclave::cli::etcd_import
