#include "wire/admin/status.h"

#include <algorithm>
#include <concepts>
#include <nlohmann/json.hpp>
#include <utility>

namespace conclave::wire::admin {
namespace {

using Json = nlohmann::json;

constexpr int kVersion = 1;  // A new field or enumerator needs no new version.
constexpr size_t kStatusBytesMax = 4 << 20;
constexpr size_t kListMax = 256;  // A cell has at most 255 members.

template <class T, class U>
concept Is = std::same_as<std::remove_const_t<T>, U>;

void fields(Is<env::Address> auto& of, auto& field) {
  field("host", of.host);
  field("port", of.port);
}

void fields(Is<Waiting> auto& of, auto& field) {
  field("cause", of.cause);
  field("text", of.text);
}

void fields(Is<MemberChange> auto& of, auto& field) {
  field("state", of.state);
  field("text", of.text);
}

void fields(Is<Progress> auto& of, auto& field) {
  field("ailment", of.ailment);
  field("has_failed", of.has_failed);
  field("may_vote", of.may_vote);
  field("serves_locks", of.serves_locks);
  field("refuses_clients", of.refuses_clients);
  field("syncs", of.syncs);
  field("hears", of.hears);
}

void fields(Is<Member> auto& of, auto& field) {
  field("id", of.id);
  field("voter", of.voter);
  field("witness", of.witness);
  field("mark", of.mark);
  field("peer", of.peer);
  field("client", of.client);
  field("link", of.link);
  field("progress", of.progress);
  field("has_lost_disk", of.has_lost_disk);
  field("resolver_error", of.resolver_error);
  field("stalled_connections", of.stalled_connections);
  field("saturated_bytes_per_second", of.saturated_bytes_per_second);
  field("acknowledged", of.acknowledged);
  field("is_behind", of.is_behind);
}

void fields(Is<Log> auto& of, auto& field) {
  field("committed", of.committed);
  field("applied", of.applied);
  field("last", of.last);
  field("snapshot", of.snapshot);
}

void fields(Is<Integrity> auto& of, auto& field) {
  field("damaged_entries", of.damaged_entries);
  field("state", of.state);
  field("heals", of.heals);
  field("reason", of.reason);
  field("healing_waits_for", of.healing_waits_for);
  field("wrong_state_file", of.wrong_state_file);
}

void fields(Is<Disk> auto& of, auto& field) {
  field("sync_p99_us", of.sync_p99_us);
  field("free_bytes", of.free_bytes);
  field("data_bytes_max", of.data_bytes_max);
  field("has_refused", of.has_refused);
  field("error", of.error);
  field("loss", of.loss);
}

void fields(Is<TreeUse> auto& of, auto& field) {
  field("bytes", of.bytes);
  field("limit", of.limit);
  field("has_keys", of.has_keys);
  field("history_bytes", of.history_bytes);
  field("overwritten_bytes", of.overwritten_bytes);
  field("has_refused", of.has_refused);
  field("keyspace_bytes", of.keyspace_bytes);
  field("keyspace_uncompressed_bytes", of.keyspace_plain_bytes);
}

void fields(Is<Upkeep> auto& of, auto& field) {
  field("is_finalized", of.is_finalized);
  field("data_format", of.data_format);
  field("repair", of.repair);
  field("repair_text", of.repair_text);
}

void fields(Is<Backups> auto& of, auto& field) {
  field("taken_at", of.taken_at);
  field("archived_at", of.archived_at);
  field("gap_at", of.gap_at);
  field("interval_s", of.interval_s);
  field("age_s", of.age_s);
  field("problem", of.problem);
}

void fields(Is<Expiry> auto& of, auto& field) {
  field("certificate", of.certificate);
  field("revocation_list", of.revocation_list);
}

void fields(Is<PeerTrust> auto& of, auto& field) {
  field("refusal", of.refusal);
  field("has_unknown_issuer", of.has_unknown_issuer);
  field("issuers", of.issuers);
  field("trusted", of.trusted);
}

void fields(Is<Services> auto& of, auto& field) {
  field("lock_addresses", of.lock_addresses);
  field("has_etcd", of.has_etcd);
  field("runs_as_etcd", of.runs_as_etcd);
  field("is_rolled_back", of.is_rolled_back);
  field("has_super_user", of.has_super_user);
  field("refuses_connections", of.refuses_connections);
  field("without_tls", of.without_tls);
}

void fields(Is<ReplicaStatus> auto& of, auto& field) {
  field("id", of.id);
  field("cell_identity", of.cell_identity);
  field("build", of.build);
  field("data_format_max", of.data_format_max);
  field("zone", of.zone);
  field("role", of.role);
  field("serves", of.serves);
  field("is_catching_up", of.is_catching_up);
  field("master", of.master);
  field("waiting", of.waiting);
  field("log", of.log);
  field("zxid", of.zxid);
  field("member_version", of.member_version);
  field("members", of.members);
  field("configured_voters", of.configured_voters);
  field("change", of.change);
  field("voters", of.voters);
  field("following_voters", of.following_voters);
  field("lists_followers", of.lists_followers);
  field("integrity", of.integrity);
  field("disk", of.disk);
  field("memory", of.memory);
  field("never_fitted", of.never_fitted);
  field("upkeep", of.upkeep);
  field("backups", of.backups);
  field("client_tls", of.client_tls);
  field("peer_tls", of.peer_tls);
  field("peer_trust", of.peer_trust);
  field("unusable_file", of.unusable_file);
  field("clock_ms", of.clock_ms);
  field("services", of.services);
  field("settings", of.settings);
}

template <class T>
Json json_of(const T& value) {
  if constexpr (std::is_scalar_v<T> || Is<T, std::string> || requires { typename T::mapped_type; }) {
    return value;
  } else if constexpr (requires { value.has_value(); }) {
    return value ? json_of(*value) : Json();
  } else if constexpr (requires { value.begin(); }) {
    Json list = Json::array();
    for (const auto& item : value) list.push_back(json_of(item));
    return list;
  } else {
    Json object;
    const auto add = [&object](const char* name, const auto& member) { object[name] = json_of(member); };
    fields(value, add);
    return object;
  }
}

// Returns false if a value has the wrong type or is out of range.
template <class T>
bool read_value(const Json& json, T* value) {
  if constexpr (std::is_enum_v<T>) {
    if (!json.is_number_unsigned()) return false;
    *value = static_cast<T>(std::min<uint64_t>(json.get<uint64_t>(), std::to_underlying(T::other)));
    return true;
  } else if constexpr (std::is_scalar_v<T> || Is<T, std::string>) {
    if (!(Is<T, bool> ? json.is_boolean() : Is<T, std::string> ? json.is_string() : json.is_number_integer()))
      return false;
    *value = json.get<T>();
    return json == *value;
  } else if constexpr (requires { typename T::mapped_type; }) {
    if (!json.is_object() || !std::all_of(json.begin(), json.end(), std::mem_fn(&Json::is_string))) return false;
    *value = json.get<T>();
    return true;
  } else if constexpr (requires { value->has_value(); }) {
    return json.is_null() || read_value(json, &value->emplace());
  } else if constexpr (requires { value->begin(); }) {
    const auto add = [value](const Json& item) { return read_value(item, &value->emplace_back()); };
    return json.is_array() && json.size() <= kListMax && std::all_of(json.begin(), json.end(), add);
  } else {
    bool is_valid = json.is_object();
    const auto take = [&](const char* name, auto& member) {
      if (const auto found = json.find(name); found != json.end() && !read_value(*found, &member)) is_valid = false;
    };
    fields(*value, take);
    return is_valid;
  }
}

}  // namespace

const Member* ReplicaStatus::find(std::optional<int64_t> member) const {
  const auto found = std::ranges::find(members, member, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

const Progress* ReplicaStatus::progress() const {
  const Member* const self = find(id);
  return self != nullptr && self->progress ? &*self->progress : nullptr;
}

std::string encode(const ReplicaStatus& status) {
  Json json = json_of(status);
  json["version"] = kVersion;
  return json.dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

Result<ReplicaStatus> decode_status(std::string_view json) {
  if (json.size() > kStatusBytesMax) return fail(ErrorKind::corrupt, "the status is too long");
  const Json parsed = Json::parse(json, nullptr, /*allow_exceptions=*/false);
  const auto version = parsed.find("version");
  if (version != parsed.end() && *version != kVersion) {
    return fail(ErrorKind::unsupported, "the status has an unknown version");
  }
  ReplicaStatus status;
  if (version == parsed.end() || !read_value(parsed, &status))
    return fail(ErrorKind::corrupt, "the status is malformed");
  return status;
}

}  // namespace conclave::wire::admin
