#include <nlohmann/json.hpp>
#include <utility>

#include "base/codec/base64.h"
#include "base/codec/text.h"
#include "server/page_keys/keys.h"
#include "state/keys/keyspace.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

Json lease_json(int64_t id, const keys::Keyspace::Lease& lease) {
  return {{"id", lease_text(id)}, {"ttl_s", lease.ttl_seconds}, {"keys", lease.keys.size()}};
}

HttpAnswer list_leases(PageClient& page, const Question& question) {
  if (auto refused = refuse_keys(page, question)) return *std::move(refused);
  const auto from = parse_hex<uint64_t>(question.http.query("from"));
  if (!from && !question.http.query("from").empty()) return refusal(400, "the parameter `from` must be a lease ID");
  const auto listed = page.ask<Json>(question, [&page, from](const auto& /*asker*/, const auto& answer) {
    const auto& leases = page.replica().state().keyspace().leases();
    auto next = from ? leases.lower_bound(static_cast<int64_t>(*from)) : leases.begin();
    Json rows = Json::array();
    for (; next != leases.end() && rows.size() < kKeyRowsMax; ++next)
      rows.push_back(lease_json(next->first, next->second));
    answer(Json{{"leases", std::move(rows)}, {"next", next == leases.end() ? Json() : Json(lease_text(next->first))}});
  });
  return listed ? json_answer(*listed) : listed.error();
}

// Returns null if there is no such lease. Of its first keys, those that the reader may read are listed.
Json details_of(const keys::Keyspace& keyspace, int64_t id, const Permissions& permissions) {
  const auto lease = keyspace.leases().find(id);
  if (lease == keyspace.leases().end()) return nullptr;
  Json details = lease_json(id, lease->second), names = Json::array();
  size_t seen = 0, bytes = 0;
  for (const keys::Key* const key : lease->second.keys) {
    bytes += key->size;
    if (++seen > kKeyRowsMax || bytes > kKeyRowBytesMax) break;
    if (permissions.may_read({key->name(), {}})) names.push_back(base64_encode(key->name()));
  }
  details["names"] = std::move(names);
  return details;
}

HttpAnswer show_lease(PageClient& page, const Question& question, const EtcdServer& etcd) {
  if (auto refused = refuse_keys(page, question)) return *std::move(refused);
  const auto number = parse_hex<uint64_t>(question.http.query("id"));
  if (!number) return refusal(400, "the parameter `id` must be a lease ID in hexadecimal");
  const auto lease = page.ask<Json>(
      question, [&page, &etcd, id = static_cast<int64_t>(*number)](const auto& asker, const auto& answer) {
        Json details = details_of(page.replica().state().keyspace(), id, page.permissions(asker.who));
        if (details.is_null()) return answer(std::move(details));
        etcd()->seconds_left(id, [answer, details](std::optional<int64_t> seconds) mutable {
          details["left_s"] = seconds ? Json(*seconds) : Json();
          answer(std::move(details));
        });
      });
  if (!lease) return lease.error();
  return lease->is_null() ? refusal(404, "there is no such lease: it has expired, or was revoked")
                          : json_answer(*lease);
}

}  // namespace

Paths lease_paths(PageClient& page, const EtcdServer& etcd) {
  return {
      {"GET", "/v1/leases", Access::reader, [&page](const Question& question) { return list_leases(page, question); }},
      {"GET", "/v1/lease", Access::reader, [&](const Question& question) { return show_lease(page, question, etcd); }}};
}

}  // namespace conclave::server
