#include "sim/check/keys/model.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "base/checksum.h"

namespace conclave::sim::check::etcd {
namespace {

const KeyValue* version_at(int64_t revision, const std::vector<KeyValue>& versions) {
  const auto later = std::ranges::upper_bound(versions, revision, {}, &KeyValue::mod_revision);
  return later == versions.begin() || std::prev(later)->version == 0 ? nullptr : &*std::prev(later);
}

}  // namespace

bool in_range(const Bytes& key, const Bytes& first, const Bytes& end) {
  if (end.empty()) return key == first;
  return key >= first && (end == Bytes(1, '\0') || key < end);
}

std::string text_of(const KeyValue& kv) {
  constexpr size_t kShown = 12;
  if (kv == KeyValue{.key = kv.key, .mod_revision = kv.mod_revision}) {
    return fmt::format("{} deleted at {}", kv.key, kv.mod_revision);
  }
  const std::string rest = kv.value.size() > kShown ? fmt::format("#{:x}", xxh3_64(kv.value) >> 32) : "";
  return fmt::format("{}={}{} (version {} at {}, created {}, lease {})", kv.key, kv.value.substr(0, kShown), rest,
                     kv.version, kv.mod_revision, kv.create_revision, kv.lease);
}

std::string text_of(const std::vector<KeyValue>& kvs) {
  std::string text;
  for (const KeyValue& kv : kvs) text += (text.empty() ? "" : ", ") + text_of(kv);
  return "[" + text + "]";
}

std::optional<KeyValue> Model::at(int64_t revision, const Bytes& key) const {
  const auto list = versions_.find(key);
  const KeyValue* const kv = list == versions_.end() ? nullptr : version_at(revision, list->second);
  return kv == nullptr ? std::nullopt : std::optional(*kv);
}

State Model::at(int64_t revision) const {
  State state;
  for (const auto& [key, list] : versions_) {
    if (const KeyValue* const kv = version_at(revision, list)) state.emplace_hint(state.end(), key, *kv);
  }
  return state;
}

void Model::add(int64_t revision, std::vector<KeyValue> versions, Instant now) {
  for (const KeyValue& kv : versions) versions_[kv.key].push_back(kv);
  Revision& made = revisions_.try_emplace(revision, Revision{{}, mark_, now}).first->second;
  std::ranges::move(versions, std::back_inserter(made.versions));
}

}  // namespace conclave::sim::check::etcd
