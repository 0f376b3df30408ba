#include "admin/etcd/snapshot_file.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "wire/bolt/layout.h"
#include "wire/etcd/stored.h"

namespace conclave::cli::etcd_import {
namespace {

std::unexpected<Error> bad_record(std::string_view bucket) {
  return fail(ErrorKind::corrupt, fmt::format("the file is damaged: a record in the bucket '{}' is malformed", bucket));
}

// Calls `take(Record)` for each record of a bucket, which need not exist.
template <class Record, class Take>
Result<bool> read_records(const bolt::Reader& reader, std::string_view bucket, const Take& take) {
  return reader.read_bucket(bucket, [&](BytesView, BytesView value) -> Result<> {
    auto record = api::read_protobuf<Record>(value);
    if (!record) return bad_record(bucket);
    take(*std::move(record));
    return {};
  });
}

template <class Name, class Map>
std::vector<Name> names_in(const Map& map) {
  std::vector<Name> names;
  names.reserve(map.size());
  for (const auto& [name, value] : map) names.push_back({name});
  return names;
}

}  // namespace

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::open(const std::string& path) {
  auto file = os::MappedFile::open(path);
  if (!file) return std::unexpected(file.error());
  std::unique_ptr<SnapshotFile> opened(new SnapshotFile(*std::move(file)));
  if (auto loaded = opened->load(); !loaded) return std::unexpected(loaded.error());
  return opened;
}

Result<> SnapshotFile::load() {
  const auto reader = bolt::Reader::open(file_.bytes());
  if (!reader) return std::unexpected(reader.error());
  has_checksum_ = reader->has_checksum();
  // A compaction may have removed all records of the last revisions.
  const auto take_compaction = [this](BytesView key, BytesView value) -> Result<> {
    if (key.ends_with("CompactRev")) revision_ = std::max(revision_, bolt::revision_in(value).value_or(0));
    return {};
  };
  const auto take_user = [this](const api::StoredUser& user) {
    users_[user.name] = user.roles;
    // etcd 3.4 stores a new password even for a user with this option, but never accepts it.
    const bool has_no_password = user.password_hash.empty() || (user.options && user.options->no_password);
    if (!has_no_password) password_hashes_[user.name] = user.password_hash;
  };
  for (const Result<bool>& read :
       {reader->read_bucket("meta", take_compaction),
        read_records<api::StoredLease>(*reader, "lease", [this](auto lease) { ttls_[lease.id] = lease.ttl; }),
        read_records<api::StoredUser>(*reader, "authUsers", take_user),
        read_records<api::StoredRole>(*reader, "authRoles",
                                      [this](const auto& role) { roles_[role.name] = role.permissions; })}) {
    if (!read) return std::unexpected(read.error());
  }
  return load_keys(*reader);
}

Result<> SnapshotFile::load_keys(const bolt::Reader& reader) {
  const auto found = reader.read_bucket("key", [this](BytesView key, BytesView value) -> Result<> {
    const auto revision = bolt::revision_in(key);
    auto kv = api::read_protobuf<keys::KeyValue>(value);
    if (!revision || !kv) return bad_record("key");
    revision_ = std::max(revision_, *revision);
    if (key.size() > bolt::kRevisionKeyBytes && key.back() == bolt::kDeletionMark) {
      keys_.erase(kv->key);
    } else {
      keys_[std::move(kv->key)] = value;
    }
    return {};
  });
  if (!found) return std::unexpected(found.error());
  if (!*found) return fail(ErrorKind::corrupt, "the file is a bbolt database, but not an etcd snapshot");
  return {};
}

Bytes SnapshotFile::answer(api::Method method, BytesView request) const {
  const auto json = [](const auto& response) { return api::encode(api::Format::json, response); };
  switch (method) {
    case api::Method::range:
      return json(range(api::read_json<keys::RangeRequest>(request).value()));
    case api::Method::lease_list:
      return json(api::LeasesResponse{.leases = names_in<api::LeaseId>(ttls_)});
    case api::Method::lease_time_to_live: {
      const auto lease = ttls_.find(api::read_json<api::TimeToLiveRequest>(request).value().id);
      return json(api::TimeToLiveResponse{.granted_ttl = lease == ttls_.end() ? 0 : lease->second});
    }
    case api::Method::user_list:
      return json(api::UsersResponse{.users = names_in<std::string>(users_)});
    case api::Method::role_list:
      return json(api::RolesResponse{.roles = names_in<std::string>(roles_)});
    case api::Method::user_get: {
      const auto user = users_.find(api::read_json<api::NameRequest>(request).value().name);
      return user == users_.end() ? Bytes() : json(api::RolesResponse{.roles = user->second});
    }
    default: {
      const auto role = roles_.find(api::read_json<api::RoleRequest>(request).value().role);
      return role == roles_.end() ? Bytes() : json(api::RoleResponse{.perm = role->second});
    }
  }
}

// A page ends at the limit or at a size, and has no count.
keys::RangeResponse SnapshotFile::range(const keys::RangeRequest& request) const {
  constexpr size_t kPageBytesMax = 8 << 20;
  keys::RangeResponse response{.header = {.revision = revision_}};
  const keys::Span span = keys::span_of(request);
  size_t bytes = 0;
  for (auto key = keys_.lower_bound(request.key); key != keys_.end() && span.contains(key->first); ++key) {
    if (request.count_only) {
      ++response.count;
      continue;
    }
    response.more = std::ssize(response.kvs) == request.limit || bytes > kPageBytesMax;
    if (response.more) break;
    bytes += key->second.size();
    response.kvs.push_back(api::read_protobuf<keys::KeyValue>(key->second).value());
  }
  return response;
}

}  // namespace conclave::cli::etcd_import
