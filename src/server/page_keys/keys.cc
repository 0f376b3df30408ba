#include "server/page_keys/keys.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/codec/base64.h"
#include "state/keys/keyspace.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

// The end of the range of keys that begin with `prefix`.
Bytes end_of_prefix(Bytes prefix) {
  prefix.resize(prefix.find_last_not_of('\xff') + 1);
  if (prefix.empty()) return Bytes(keys::Span::kToTheEnd);
  prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

Json version_json(const keys::Version& version) {
  const keys::Entry entry = version.fields();
  return {{"revision", std::to_string(entry.mod_revision)},
          {"version", entry.version},
          {"bytes", version.value_size()},
          {"lease", entry.lease == 0 ? Json() : Json(lease_text(entry.lease))}};
}

// Lists the readable keys that begin with a prefix and contain a text.
struct KeySearch {
  Bytes prefix, text;
  Bytes next;  // the key at which to resume
  Json rows = Json::array();
  size_t bytes = 0;
  size_t looked_at = 0;
  bool has_more = false, is_abandoned = false;

  // Returns true at the end.
  bool run(const keys::Keyspace& keyspace, const Permissions& permissions, Budget& budget) {
    constexpr size_t kLookedAtMax = 500'000;  // the only thread of HTTP waits meanwhile
    const Bytes end = end_of_prefix(prefix);
    const auto stops_at = [&](const keys::Version& version) {
      const BytesView key = version.key->name();
      budget.spend(cost::kStep);
      if (!key.contains(text) || !permissions.may_read({key, {}})) return false;
      has_more = rows.size() == kKeyRowsMax || bytes > kKeyRowBytesMax;
      if (has_more) return next = key, true;
      rows.emplace_back(version_json(version))["key"] = base64_encode(key);
      bytes += key.size();
      budget.spend(cost::kUpdate);
      return false;
    };
    const keys::Moment now{.revision = keyspace.revision()};
    if (keyspace.any_of({prefix, end}, now, &next, budget, &looked_at, stops_at).has_value()) return true;
    // `next` is then a name that the reader has not been checked for.
    has_more = looked_at > kLookedAtMax && permissions.may_read({next, {}});
    is_abandoned = !has_more && looked_at > 4 * kLookedAtMax;
    return has_more || is_abandoned;
  }
};

HttpAnswer list_keys(PageClient& page, const Question& question) {
  if (auto refused = refuse_keys(page, question)) return *std::move(refused);
  const auto from = base64_parameter(question, "from");
  if (!from) return from.error();
  KeySearch search{
      .prefix = Bytes(question.http.query("prefix")), .text = Bytes(question.http.query("find")), .next = {}};
  search.next = std::max(*from, search.prefix);
  auto found =
      page.ask_in_slices(question, std::move(search), [&page](const auto& asker, KeySearch& all, Budget& budget) {
        return all.run(page.replica().state().keyspace(), page.permissions(asker.who), budget);
      });
  if (!found) return found.error();
  if (found->is_abandoned)
    return refusal(413, "the search looked at too many keys that you may not read: give a prefix");
  return json_answer(
      {{"keys", std::move(found->rows)}, {"next", found->has_more ? Json(base64_encode(found->next)) : Json()}});
}

// The versions that are not compacted, newest first; a deletion has the version 0. Null if there are none.
Json history_of(const keys::Keyspace& keyspace, BytesView key) {
  constexpr size_t kVersionsMax = 50, kValueBytesMax = 16 << 10;
  const keys::Version* version = keyspace.newest_version(key);
  if (version == nullptr) return nullptr;
  Json versions = Json::array();
  bool is_base = false;  // the version that the last compaction has kept
  Bytes buffer;
  Budget budget(5'000'000);  // for decompressing very large values
  for (; version != nullptr && !is_base && versions.size() < kVersionsMax && !budget.is_spent();
       version = version->previous) {
    if (version->mod_revision > keyspace.revision()) continue;  // its transaction is being applied
    is_base = version->mod_revision <= keyspace.compacted();
    versions.emplace_back(version_json(*version))["value"] =
        base64_encode(keyspace.values().read(*version, &buffer, budget).value_or("").substr(0, kValueBytesMax));
  }
  return Json{{"versions", std::move(versions)},
              {"more", version != nullptr && !is_base},
              {"compacted", keyspace.compacted() > 0 ? Json(std::to_string(keyspace.compacted())) : Json()}};
}

HttpAnswer show_key(PageClient& page, const Question& question) {
  if (auto refused = refuse_keys(page, question)) return *std::move(refused);
  const auto key = base64_parameter(question, "key");
  if (!key) return key.error();
  if (key->empty()) return refusal(400, "the parameter `key` is required");
  struct Seen {
    bool is_permitted = false;
    Json history;
  };
  const auto seen = page.ask<Seen>(question, [&page, name = *key](const auto& asker, const auto& answer) {
    if (!page.permissions(asker.who).may_read({name, {}})) return answer(Seen());
    answer(Seen{.is_permitted = true, .history = history_of(page.replica().state().keyspace(), name)});
  });
  if (!seen) return seen.error();
  if (!seen->is_permitted) return refusal(403, "permission denied; log in as an etcd user who may read this key");
  return seen->history.is_null() ? refusal(404, "there is no such key, and none in the history")
                                 : json_answer(seen->history);
}

}  // namespace

std::optional<HttpAnswer> refuse_keys(PageClient& page, const Question& question) {
  const auto admitted = page.ask<bool>(
      question, [&page](const auto& asker, const auto& answer) { answer(page.permissions(asker.who).may_use_keys()); });
  if (!admitted) return admitted.error();
  if (*admitted) return std::nullopt;
  return refusal(403,
                 "log in as an etcd user or as a super user; only a super user sees keys if this replica does not "
                 "offer the etcd API, or requires client certificates for it");
}

PageClient::Outcome<Bytes> base64_parameter(const Question& question, const char* name) {
  auto bytes = base64_decode(question.http.query(name));
  if (!bytes) return std::unexpected(refusal(400, fmt::format("the parameter `{}` {}", name, bytes.error().message)));
  return *std::move(bytes);
}

std::string lease_text(int64_t lease) {
  return fmt::format("{:x}", static_cast<uint64_t>(lease));
}

Paths key_paths(PageClient& page) {
  return {{"GET", "/v1/keys", Access::reader, [&page](const Question& question) { return list_keys(page, question); }},
          {"GET", "/v1/key", Access::reader, [&page](const Question& question) { return show_key(page, question); }}};
}

}  // namespace conclave::server
