#include "services/etcd/core/database.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "services/etcd/core/json_fields.h"
#include "state/keys/snapshot/loader.h"
#include "state/keys/snapshot/record.h"
#include "state/keys/upkeep/packer.h"
#include "wire/bolt/layout.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/stored.h"

namespace conclave::takeover {
namespace {

using Kind = keys::UsersChange::Kind;

std::unexpected<Error> bad_record(std::string_view bucket) {
  return fail(ErrorKind::corrupt, fmt::format("a record in the bucket '{}' of the database is malformed", bucket));
}

uint64_t number_in(BytesView bytes) {
  return big_endian(Decoder(bytes).fixed<uint64_t>());
}

// `take(key, value)` returns false for a malformed record. The bucket need not exist.
template <class Take>
Result<> read_bucket(const bolt::Reader& file, std::string_view bucket, const Take& take) {
  const auto read = file.read_bucket(
      bucket, [&](BytesView key, BytesView value) { return take(key, value) ? Result<>() : bad_record(bucket); });
  return read ? Result<>() : std::unexpected(read.error());
}

template <class Message, class Take>
Result<> read_messages(const bolt::Reader& file, std::string_view bucket, const Take& take) {
  return read_bucket(file, bucket, [&](BytesView, BytesView value) {
    auto message = api::read_protobuf<Message>(value);
    return message && (take(*std::move(message)), true);
  });
}

std::string password_of(const api::StoredUser& user) {
  return user.options && user.options->no_password ? "" : user.password_hash;
}

// etcd can hold what grants nothing and what a cell refuses, such as a permission for an empty range.
Result<keys::Users> read_users(const bolt::Reader& file, bool is_enabled) {
  keys::Users users;
  bool fits = true;
  const auto change = [&](const keys::UsersChange& wanted) {
    const keys::Code code = fits ? users.check(wanted) : keys::Code::too_many_users;
    fits = code != keys::Code::too_many_users;
    if (code == keys::Code::ok) users.apply(wanted);
  };
  const auto take_role = [&](const api::StoredRole& role) {
    change({.kind = Kind::add_role, .role = role.name});
    for (const keys::Permission& one : role.permissions)
      change({.kind = Kind::grant_permission, .role = role.name, .permission = one});
  };
  const auto take_user = [&](const api::StoredUser& user) {
    change({.kind = Kind::add_user, .user = user.name, .password = std::string(password_of(user).size(), '?')});
    for (const std::string& role : user.roles) change({.kind = Kind::grant_role, .user = user.name, .role = role});
  };
  for (const Result<>& read : {read_messages<api::StoredRole>(file, "authRoles", take_role),
                               read_messages<api::StoredUser>(file, "authUsers", take_user)}) {
    if (!read) return std::unexpected(read.error());
  }
  if (!fits) return fail(ErrorKind::corrupt, "the users and roles exceed the limit of 4 MiB");
  if (is_enabled) users.apply({.kind = Kind::enable});
  return users;
}

struct Revisions {
  int64_t last = 1;
  std::set<BytesView> keys_of_compacted;  // etcd deletes the earlier versions of these keys.
};

Result<Revisions> read_revisions(const bolt::Reader& file, int64_t compacted) {
  Revisions revisions{.last = std::max<int64_t>(compacted, 1), .keys_of_compacted = {}};
  const auto read = read_bucket(file, "key", [&](BytesView key, BytesView value) {
    const auto revision = bolt::revision_in(key);
    revisions.last = std::max(revisions.last, revision.value_or(0));
    if (revision == compacted) {
      revisions.keys_of_compacted.insert(api::read_protobuf<keys::Entry>(value).value_or(keys::Entry()).key);
    }
    return revision.has_value();
  });
  return read ? Result<Revisions>(std::move(revisions)) : std::unexpected(read.error());
}

std::unexpected<Error> key_without_lease(const keys::Keyspace& keyspace) {
  BytesView key;
  keyspace.for_each(keys::kEverything, {}, [&](const keys::Version& version) {
    key = version.key->name();
    return version.lease() == 0 || keyspace.leases().contains(version.lease());
  });
  return fail(ErrorKind::corrupt, fmt::format("the key {} is attached to a lease that does not exist, so it must be "
                                              "written again or deleted",
                                              printable(key.substr(0, 200))));
}

}  // namespace

Result<Database> read_database(const bolt::Reader& file) {
  Database database;
  const auto take_meta = [&](BytesView key, BytesView value) {
    if (key == "consistent_index") database.applied = number_in(value);
    if (key.ends_with("CompactRev"))
      database.compacted = std::max(database.compacted, bolt::revision_in(value).value_or(0));
    return true;
  };
  const auto take_auth = [&](BytesView key, BytesView value) {
    if (key == "authEnabled") database.has_authentication = value == "\1";
    if (key == "authRevision") database.auth_revision = number_in(value);
    return true;
  };
  const auto take_alarm = [&](BytesView key, BytesView) {
    const auto alarm = api::read_protobuf<api::Alarm>(key);
    database.has_alarm = true;
    database.has_corruption_alarm |= alarm && alarm->alarm == api::AlarmType::corrupt;
    return true;
  };
  const auto take_member = [&](BytesView, BytesView value) {
    auto member = member_from(parse_json(value));
    if (!member || find(database.members, member->id) != nullptr || database.members.size() == UINT8_MAX) return false;
    return database.members.push_back(*std::move(member)), true;
  };
  const auto take_removed = [&](BytesView key, BytesView) {
    return database.removed.insert(parse_hex<uint64_t>(key).value_or(0)), true;
  };
  const auto take_user = [&](const api::StoredUser& user) { database.passwords.emplace(user.name, password_of(user)); };
  for (const Result<>& read : {read_bucket(file, "meta", take_meta), read_bucket(file, "auth", take_auth),
                               read_bucket(file, "alarm", take_alarm), read_bucket(file, "members", take_member),
                               read_bucket(file, "members_removed", take_removed),
                               read_messages<api::StoredUser>(file, "authUsers", take_user)}) {
    if (!read) return std::unexpected(read.error());
  }
  std::ranges::sort(database.members, {}, &Member::id);
  return database;
}

// The records become those of a snapshot whose history is complete, and then the keyspace is compacted.
Result<> load_keyspace(const bolt::Reader& file, const Database& database, uint64_t bytes_max,
                       keys::Keyspace& keyspace) {
  const auto users = read_users(file, database.has_authentication);
  if (!users) return std::unexpected(users.error());
  const auto revisions = read_revisions(file, database.compacted);
  if (!revisions) return std::unexpected(revisions.error());

  keys::Loader loader(keyspace);
  Bytes records;
  Encoder out(&records);
  out.u8(std::to_underlying(keys::Record::head));
  for (const int64_t revision : {revisions->last, int64_t{-1}}) out.zigzag(revision);
  out.raw(users->encoded());
  out.varint(0);
  const auto take_lease = [&](const api::StoredLease& lease) {
    out.u8(std::to_underlying(keys::Record::lease));
    keys::codec::put(out,
                     keys::GrantRequest{lease.id, std::clamp(lease.ttl, keys::kTtlSecondsMin, keys::kTtlSecondsMax)});
  };
  if (auto read = read_messages<api::StoredLease>(file, "lease", take_lease); !read) return read;
  if (auto fed = loader.feed(records); !fed) return fed;

  const auto read = file.read_bucket("key", [&](BytesView key, BytesView value) -> Result<> {
    if (value.empty()) return {};  // `etcdutl snapshot restore --bump-revision` writes such a record.
    auto entry = api::read_protobuf<keys::Entry>(value);
    const int64_t revision = bolt::revision_in(key).value_or(0);
    if (!entry) return bad_record("key");
    if (revision < database.compacted && revisions->keys_of_compacted.contains(entry->key)) return {};
    if (key.size() > bolt::kRevisionKeyBytes) *entry = {.key = entry->key, .value = {}, .mod_revision = revision};
    records.clear();
    out.u8(std::to_underlying(keys::Record::change));
    put_entry(out, *entry);
    if (entry->mod_revision != revision || !loader.feed(records)) return bad_record("key");
    // Clients wait for this, so it compresses only as much as it must. The replica does the rest.
    if (keys::Packer::pack_to_fit(keyspace, bytes_max)) return {};
    return fail(ErrorKind::limit, fmt::format("the keys and their history need more than the limit of {} MiB of memory",
                                              bytes_max >> 20));
  });
  if (!read) return std::unexpected(read.error());
  if (!loader.finish()) return key_without_lease(keyspace);
  if (database.compacted > 0) keyspace.apply(keys::CompactRequest{database.compacted});
  while (keyspace.can_sweep()) keyspace.sweep(1 << 20);
  return {};
}

}  // namespace conclave::takeover
