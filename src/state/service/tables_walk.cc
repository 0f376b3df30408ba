#include "state/service/tables_walk.h"

#include <algorithm>

#include "base/codec/codec.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_format.h"

namespace conclave::state {
namespace {

constexpr std::array<const char*, TablesWalk::kTables> kDamage = {
    "an ACL does not match its digest (checksum)", "the sessions in memory do not match their digest (checksum)",
    "the locks in memory do not match their digest (checksum)",
    "the cached replies for retried requests do not match their digest (checksum)"};

void put_acl(uint32_t id, const Acl& acl, Bytes* body) {
  Encoder out(body);
  out.varint(id);
  out.varint(acl.size());
  for (const AclEntry& entry : acl) {
    out.varint(entry.permissions);
    out.bytes(entry.scheme);
    out.bytes(entry.id);
  }
}

void put_session(SessionId id, const SessionRecord& session, Bytes* body) {
  Encoder out(body);
  out.fixed(id.value);
  out.zigzag(session.timeout_ms);
  out.bytes(session.password);
  out.u8(session.owner.value);
  if (session.caching) out.boolean(true);
}

void put_lock(const std::string& path, const Lock& lock, Bytes* body) {
  Encoder(body).bytes(path);
  encode(lock, body);
}

void put_calls(SessionId session, const KeptReplies::Calls& calls, Bytes* body) {
  Encoder out(body);
  out.fixed(session.value);
  out.varint(calls.marks.highest);
  out.varint(calls.marks.answered_below);
  out.varint(calls.replies.size());
  Bytes outcome;
  for (const auto& [number, entry] : calls.replies) {
    outcome.clear();
    encode(entry.reply->outcome, &outcome);
    out.varint(number);
    out.fixed(entry.reply->zxid.value);
    out.bytes(outcome);
  }
}

template <class Key, class Value, class Put>
Bytes record_of(snapshot::Record type, const Key& key, const Value& value, Put put) {
  Bytes body, record;
  put(key, value, &body);
  put_record(type, body, &record);
  return record;
}

size_t items_of(const SessionRecord&) {
  return 1;
}
size_t items_of(const Lock& lock) {
  return lock.places().size();
}
size_t items_of(const KeptReplies::Calls& calls) {
  return calls.replies.size();
}

// `put` is null if no records are wanted.
template <class Map, class Digest, class Put>
TableWalk<typename Map::key_type> walk_of(const Map& map, Digest digest, snapshot::Record type, Put put) {
  using Key = typename Map::key_type;
  return {[&map](const std::optional<Key>& key) {
            const auto next = key ? map.upper_bound(*key) : map.begin();
            return next == map.end() ? std::nullopt : std::optional(next->first);
          },
          [&map, digest, type, put](const Key& key) {
            const auto found = map.find(key);
            if (found == map.end()) return TableRow();
            return TableRow{put ? record_of(type, key, found->second, put) : Bytes(), digest(key, found->second),
                            items_of(found->second)};
          }};
}

// ACLs have no sum, so each damaged one counts as 1.
TableWalk<uint32_t> walk_of(const AclTable& acls, bool encodes) {
  return {[&acls](const std::optional<uint32_t>& id) {
            const uint32_t next = acls.after(id.value_or(0));
            return next == 0 ? std::nullopt : std::optional(next);
          },
          [&acls, encodes](uint32_t id) {
            return TableRow{encodes ? record_of(snapshot::Record::acl, id, *acls.get(id), put_acl) : Bytes(),
                            acls.is_intact(id) ? 0U : 1U, acls.get(id)->size()};
          }};
}

}  // namespace

TablesWalk::TablesWalk(ServiceState& state, bool encodes)
    : acls(walk_of(state.acls, encodes)),
      sessions(
          walk_of(state.sessions.all(), session_digest, snapshot::Record::session, encodes ? put_session : nullptr)),
      locks(walk_of(state.locks.all(), lock_digest, snapshot::Record::lock, encodes ? put_lock : nullptr)),
      calls(walk_of(state.calls.all(), KeptReplies::reread, snapshot::Record::calls, encodes ? put_calls : nullptr)),
      state_(state),
      unread_{0, state.sessions.digest(), state.locks.digest(), state.calls.digest()} {
  state.walks.push_back(this);
}

TablesWalk::~TablesWalk() {
  std::erase(state_.walks, this);
}

size_t TablesWalk::read(Table end, size_t bytes, Bytes* out) {
  size_t read = 0;
  while (table_ < end && (read == 0 || read < bytes)) {
    const auto row = table_ == kAcls       ? acls.next()
                     : table_ == kSessions ? sessions.next()
                     : table_ == kLocks    ? locks.next()
                                           : calls.next();
    if (!row) {
      if (unread_[table_] != 0) state_.note_damage(kDamage[table_]);
      ++table_;
      continue;
    }
    unread_[table_] -= row->digest;
    read += kRowBytes * std::max<size_t>(row->items, 1) + row->record.size();
    if (out != nullptr) out->append(row->record);
  }
  return read;
}

}  // namespace conclave::state
