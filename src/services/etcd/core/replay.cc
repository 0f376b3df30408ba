#include "services/etcd/core/replay.h"

#include <algorithm>
#include <fmt/format.h>

#include "services/etcd/core/json_fields.h"
#include "state/keys/planner/planner.h"
#include "wire/etcd/codec.h"

namespace conclave::takeover {
namespace {

using keys::Code;

std::unexpected<Error> uncertain(const api::RaftEntry& entry, std::string_view what) {
  return fail(ErrorKind::unsupported,
              fmt::format("entry {} of its WAL is not in its database yet, and {}", entry.index, what));
}

// Returns nothing for a request that only etcd can apply.
std::optional<keys::Request::Body> body_of(api::RaftRequest request) {
  if (request.put) return keys::TxnRequest{.success = {{*std::move(request.put)}}};
  if (request.delete_range) return keys::TxnRequest{.success = {{*std::move(request.delete_range)}}};
  if (request.txn) return *std::move(request.txn);
  if (request.compaction) return keys::CompactRequest{request.compaction->revision};
  if (request.lease_grant) return keys::GrantRequest{request.lease_grant->id, request.lease_grant->ttl};
  if (request.lease_revoke) return keys::RevokeRequest{request.lease_revoke->id};
  return std::nullopt;
}

// The cell's permissions are stricter than those of some releases of etcd, so only these refusals are etcd's too.
bool is_refused_by_etcd(Code code) {
  return code == Code::ok || code == Code::key_not_found || code == Code::lease_not_found ||
         code == Code::lease_exists || code == Code::ttl_too_large || code == Code::compacted ||
         code == Code::future_revision;
}

class Replay {
 public:
  Replay(const Database& database, keys::Keyspace& keyspace) : database_(database), keyspace_(keyspace) {}

  Result<> apply(const api::RaftEntry& entry) {
    if (entry.type != 0 || entry.data.empty()) return {};
    // The v2 API also carries the names of the members.
    if (const auto v2 = api::read_protobuf<api::V2Request>(entry.data); v2 && !v2->method.empty()) return {};
    auto request = api::read_protobuf<api::RaftRequest>(entry.data);
    if (!request) return uncertain(entry, "cannot be read");
    if (request->harmless || (request->alarm && request->alarm->action == api::AlarmAction::get)) return {};
    const api::RequestHeader header = request->header;
    const bool needs_permission = !request->compaction && !request->lease_grant;
    if (request->compaction && request->compaction->revision > keyspace_.revision()) return {};
    auto body = body_of(*std::move(request));
    if (!body) return uncertain(entry, "changes users, roles or alarms");
    if (database_.has_alarm) return uncertain(entry, "an alarm is active");

    keys::Caller caller = keys::Caller::cell();
    if (needs_permission && database_.has_authentication) {
      const keys::Users::User* const user = keyspace_.users().find(header.user);
      if (user == nullptr || header.auth_revision < database_.auth_revision)
        return uncertain(entry, "its login may be invalid");
      caller = {.user = header.user, .mark = user->mark()};
    }
    const auto plan = planner_.plan({std::move(caller), *std::move(body)}, {.stamp = entry.index});
    if (!plan) return is_refused_by_etcd(plan.error().code) ? Result<>() : uncertain(entry, "etcd may have refused it");
    keyspace_.apply(keys::decode_fact(plan->fact).value());
    planner_.on_applied(entry.index);
    return {};
  }

 private:
  const Database& database_;
  keys::Keyspace& keyspace_;
  keys::Planner planner_{keyspace_};
};

bool has_peer(const Members& members, const Member& other) {
  return std::ranges::any_of(members, [&](const Member& member) { return member.peer() == other.peer(); });
}

// etcd refuses some changes only when it applies them. So where the database may have a change, the database counts.
void apply(const api::ConfChange& change, bool is_newer_than_database, Members* members, std::set<uint64_t>* removed) {
  const auto known = std::ranges::find(*members, change.member_id, &Member::id);
  const nlohmann::json context = parse_json(change.context);
  const auto member = member_from(context);
  if (change.type == api::ConfChangeType::remove) {
    if (known != members->end()) members->erase(known);
    removed->insert(change.member_id);
  } else if (field(context, "isPromote") == true) {
    if (known != members->end()) known->is_learner = false;
  } else if (!is_newer_than_database || !member || member->id != change.member_id || has_peer(*members, *member)) {
    return;
  } else if (change.type == api::ConfChangeType::update) {
    if (known != members->end()) known->peer_urls = member->peer_urls;
  } else if (known == members->end() && !removed->contains(member->id) && members->size() < UINT8_MAX) {
    members->push_back(*member);
  }
}

}  // namespace

Result<> replay(const Log& log, const Database& database, uint64_t last, keys::Keyspace& keyspace) {
  Replay replay(database, keyspace);
  for (uint64_t index = database.applied; index < last;) {
    const api::RaftEntry* const entry = log.at(++index);
    if (entry == nullptr) return fail(ErrorKind::not_found, fmt::format("its WAL lacks entry {}", index));
    if (auto applied = replay.apply(*entry); !applied) return applied;
  }
  return {};
}

// Before 3.6, the database is not the authority on the members. It has none after a restore by 3.4, where the entries
// of term 1 name them. It can also keep removed ones, which Raft's last snapshot and the later entries do not name.
Members current_members(const Log& log, const Database& database) {
  Members members = database.members;
  std::set<uint64_t> removed = database.removed, in_raft;
  if (const auto& state = log.snapshot.conf_state) {
    in_raft.insert(state->voters.begin(), state->voters.end());
    in_raft.insert(state->learners.begin(), state->learners.end());
  }
  for (const api::RaftEntry& entry : log.entries) {
    if (entry.type == 0 || entry.index > std::max(log.state.commit, database.applied)) continue;
    const auto change = api::read_protobuf<api::ConfChange>(entry.data);
    if (!change) continue;
    in_raft.insert(change->member_id);
    apply(*change, entry.index > database.applied || entry.term == 1, &members, &removed);
  }
  if (log.snapshot.conf_state || log.at(1) != nullptr) {
    std::erase_if(members, [&](const Member& member) { return !in_raft.contains(member.id); });
  }
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

uint64_t last_member_change(const Log& log) {
  const auto last =
      std::find_if(log.entries.rbegin(), log.entries.rend(), [](const auto& entry) { return entry.type != 0; });
  return last == log.entries.rend() ? 0 : last->index;
}

}  // namespace conclave::takeover
