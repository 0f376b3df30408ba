#include "services/etcd/core/replay.h"

#include <algorithm>
#include <deque>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "services/etcd/core/json_fields.h"
#include "services/etcd/core/testing/etcd_files.h"

namespace conclave::takeover::testing {
namespace replay_test {

using ::testing::ElementsAre;
using ::testing::Field;

// A model of a member of etcd, which stores each request in its log and its database.
class Etcd {
 public:
  void put(const Bytes& key, const Bytes& value, int64_t lease = 0) {
    append([&](api::RaftRequest& request) { request.put = {.key = key, .value = value, .lease = lease}; });
    if (lease != 0 && !buckets["lease"].contains(bolt::number_key(lease))) return;
    keys::KeyValue& current = keys_.try_emplace(key, keys::KeyValue{key, revision + 1}).first->second;
    current = {key, current.create_revision, ++revision, current.version + 1, value, lease};
    buckets["key"][bolt::revision_key(revision, 0)] = protobuf(current);
  }
  void remove(const Bytes& key) {
    append([&](api::RaftRequest& request) { request.delete_range = {.key = key}; });
    remove_if([&](const keys::KeyValue& one) { return one.key == key; });
  }
  void grant(int64_t lease) {
    append([&](api::RaftRequest& request) { request.lease_grant = {.ttl = 60, .id = lease}; });
    buckets["lease"][bolt::number_key(lease)] = protobuf(api::StoredLease{lease, 60});
  }
  void revoke(int64_t lease) {
    append([&](api::RaftRequest& request) { request.lease_revoke = {lease}; });
    remove_if([&](const keys::KeyValue& one) { return one.lease == lease; });
    buckets["lease"].erase(bolt::number_key(lease));
  }
  void compact() {
    append([&](api::RaftRequest& request) { request.compaction = {revision}; });
    buckets["meta"]["scheduledCompactRev"] = bolt::revision_key(revision, 0);
    compacted_ = revision;
  }
  // etcd deletes the compacted versions in the background, the oldest first.
  void sweep() {
    std::map<Bytes, Bytes> newest;
    for (const auto& [name, record] : std::map(buckets["key"])) {
      if (bolt::revision_in(name) > compacted_) break;
      buckets["key"].erase(std::exchange(newest[api::read_protobuf<keys::KeyValue>(record)->key], name));
      if (name.size() > bolt::kRevisionKeyBytes && bolt::revision_in(name) < compacted_) buckets["key"].erase(name);
    }
  }
  void append(const std::function<void(api::RaftRequest&)>& fill) {
    api::RaftRequest request;
    request.header = header;
    fill(request);
    append(0, protobuf(request));
  }
  void append(uint64_t type, Bytes data) {
    log.entries.push_back({type, 2, log.entries.size() + 1, data_.emplace_back(std::move(data))});
    buckets["meta"]["consistent_index"] = bolt::number_key(std::ssize(log.entries));
  }

  Buckets buckets;
  Log log;
  int64_t revision = 1;
  api::RequestHeader header;

 private:
  void remove_if(const std::function<bool(const keys::KeyValue&)>& is_chosen) {
    int64_t place = 0;
    std::erase_if(keys_, [&](const auto& one) {
      if (!is_chosen(one.second)) return false;
      buckets["key"][bolt::revision_key(revision + 1, place++) + 't'] = protobuf(keys::KeyValue{one.first});
      return true;
    });
    revision += place > 0 ? 1 : 0;
  }

  std::map<Bytes, keys::KeyValue> keys_;
  std::deque<Bytes> data_;
  int64_t compacted_ = 0;
};

// Loads the database, and applies the whole log.
Result<> restore(const Buckets& buckets, const Log& log, keys::Keyspace& keyspace, uint64_t bytes_max = UINT64_MAX) {
  const Bytes file = database_with(buckets);
  const bolt::Reader reader = bolt::Reader::open(file).value();
  const Database database = read_database(reader).value();
  const auto loaded = load_keyspace(reader, database, bytes_max, keyspace);
  return loaded ? replay(log, database, log.entries.back().index, keyspace) : loaded;
}

std::optional<ErrorKind> error_of(const Buckets& buckets, const Log& log, uint64_t bytes_max = UINT64_MAX) {
  keys::Keyspace keyspace;
  const auto restored = restore(buckets, log, keyspace, bytes_max);
  return restored ? std::nullopt : std::optional(restored.error().kind);
}

std::vector<keys::KeyValue> current_keys(const keys::Keyspace& keyspace) {
  std::vector<keys::KeyValue> all;
  keyspace.for_each(keys::kEverything, {}, [&](const keys::Version& version) {
    all.push_back(keyspace.copy_of(version));
    return true;
  });
  return all;
}

TEST(EtcdReplayTest, EveryEarlierDatabaseAndTheLogGiveTheSameState) {
  for (uint32_t seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Etcd etcd;
    std::vector<Buckets> databases;
    for (int step = 0; step < 60; ++step) {
      const Bytes key(1, static_cast<char>('a' + random.below(4)));
      const auto kind = random.below(12);
      const auto lease = static_cast<int64_t>(1 + random.below(2));
      if (kind < 5) etcd.put(key, std::to_string(step), kind < 2 ? lease : 0);
      if (kind == 5 || kind == 6) etcd.remove(key);
      if (kind == 7 || kind == 8) etcd.grant(lease);
      if (kind == 9) etcd.revoke(lease);
      if (kind == 10) etcd.compact();
      if (kind == 11) etcd.sweep();
      databases.push_back(etcd.buckets);
    }
    keys::Keyspace newest;
    ASSERT_TRUE(restore(etcd.buckets, etcd.log, newest));
    EXPECT_EQ(newest.revision(), etcd.revision);
    for (Buckets& database : databases) {
      keys::Keyspace keyspace;
      ASSERT_TRUE(restore(database, etcd.log, keyspace));
      ASSERT_EQ(keyspace.revision(), newest.revision());
      ASSERT_EQ(keyspace.compacted(), newest.compacted());
      ASSERT_EQ(current_keys(keyspace), current_keys(newest));
      const bool has_compaction =
          database["meta"]["scheduledCompactRev"] == etcd.buckets["meta"]["scheduledCompactRev"];
      ASSERT_TRUE(!has_compaction || keyspace.digest() == newest.digest());
    }
  }
}

TEST(EtcdReplayTest, RefusesAnEntryThatIsMissingOrUncertain) {
  Etcd etcd;
  etcd.put("a", "1");
  Buckets database = etcd.buckets;
  etcd.put("a", "2");
  etcd.put("a", "3");
  EXPECT_EQ(error_of(database, etcd.log), std::nullopt);

  Log shortened = etcd.log;
  shortened.entries.erase(shortened.entries.begin(), shortened.entries.end() - 1);
  EXPECT_EQ(error_of(database, shortened), ErrorKind::not_found);

  Buckets with_alarm = database;
  with_alarm["alarm"][protobuf(api::Alarm{1, api::AlarmType::no_space})] = "";
  EXPECT_EQ(error_of(with_alarm, etcd.log), ErrorKind::unsupported);

  etcd.append(0, Bytes("\xE2\x44\x00", 3));  // The field 1100 adds a user.
  EXPECT_EQ(error_of(database, etcd.log), ErrorKind::unsupported);
  EXPECT_EQ(error_of(etcd.buckets, etcd.log), std::nullopt);
}

TEST(EtcdReplayTest, AppliesAWriteOnlyIfItsUserIsCertainlyAllowed) {
  const auto error_as = [](const api::RequestHeader& header, const Bytes& key) {
    Etcd etcd;
    etcd.buckets["auth"] = {{"authEnabled", "\1"}, {"authRevision", bolt::number_key(5)}};
    etcd.buckets["authRoles"]["r"] = protobuf(api::StoredRole{"r", {{.access = keys::Access::write, .key = "mine"}}});
    etcd.buckets["authUsers"]["ann"] = protobuf(api::StoredUser{"ann", "hash", {"r"}, {}});
    const Buckets database = etcd.buckets;
    etcd.header = header;
    etcd.put(key, "v");
    return error_of(database, etcd.log);
  };
  EXPECT_EQ(error_as({"ann", 5}, "mine"), std::nullopt);
  EXPECT_EQ(error_as({"ann", 4}, "mine"), ErrorKind::unsupported);
  EXPECT_EQ(error_as({"ann", 5}, "other"), ErrorKind::unsupported);
  EXPECT_EQ(error_as({"bob", 5}, "mine"), ErrorKind::unsupported);
}

TEST(EtcdReplayTest, TheDigestDoesNotDependOnTheSaltOfAPassword) {
  const auto digest_with = [](const std::string& hash) {
    Etcd etcd;
    etcd.put("a", "1");
    etcd.buckets["authUsers"]["ann"] = protobuf(api::StoredUser{"ann", hash, {}, {}});
    keys::Keyspace keyspace;
    EXPECT_TRUE(restore(etcd.buckets, etcd.log, keyspace));
    return keyspace.digest();
  };
  EXPECT_EQ(digest_with("one"), digest_with("two"));
  EXPECT_NE(digest_with("one"), digest_with(""));
}

TEST(EtcdReplayTest, RefusesADatabaseThatIsTooLargeOrLacksALease) {
  Etcd etcd;
  etcd.grant(1);
  etcd.put("a", Bytes(1 << 20, 'x'), 1);
  EXPECT_EQ(error_of(etcd.buckets, etcd.log, 1 << 20), std::nullopt);  // It fits when it is compressed.
  Bytes noise(1 << 20, '\0');
  std::ranges::generate(noise, [random = Random(1)] mutable { return static_cast<char>(random.u64()); });
  etcd.put("b", noise, 1);
  EXPECT_EQ(error_of(etcd.buckets, etcd.log, 2 << 20), std::nullopt);
  EXPECT_EQ(error_of(etcd.buckets, etcd.log, 1 << 20), ErrorKind::limit);
  etcd.buckets.erase("lease");
  EXPECT_EQ(error_of(etcd.buckets, etcd.log), ErrorKind::corrupt);
}

TEST(EtcdReplayTest, TheMembersIncludeCommittedChangesOnly) {
  Etcd etcd;
  etcd.log.snapshot.conf_state = {{1, 2}, {}};
  const Database database{.members = {member(1), member(2), member(9)}, .removed = {}};  // Raft has forgotten 9.
  const auto change = [&](api::ConfChangeType type, uint64_t id) {
    etcd.append(1, protobuf(api::ConfChange{type, id, json_text(to_json(member(id)))}));
  };
  change(api::ConfChangeType::add_voter, 3);
  change(api::ConfChangeType::remove, 2);
  change(api::ConfChangeType::add_voter, 4);
  etcd.log.state.commit = 2;
  EXPECT_THAT(current_members(etcd.log, database), ElementsAre(Field(&Member::id, 1), Field(&Member::id, 3)));
  EXPECT_EQ(last_member_change(etcd.log), 3);
}

}  // namespace replay_test
}  // namespace conclave::takeover::testing
