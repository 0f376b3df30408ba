// The files of a server of ZooKeeper 3.8.0: its log gives the tree that its leader had after each transaction, and the
// tree that it sent to a learner at the end; and a cell gets that tree.
#include <gtest/gtest.h>
#include <zlib.h>

#include "admin/migrate/core/apache_files.h"
#include "admin/migrate/core/make_state.h"
#include "admin/migrate/core/snappy.h"
#include "admin/migrate/core/write_apache.h"
#include "sim/world/world.h"
#include "wire/apache/data_files.h"
#include "wire/apache/log.h"
#include "wire/apache/packet.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::migrate::migrate_test {
namespace {

using namespace wire::apache;

constexpr Epoch kOne(1);

struct MigrateTest : ::testing::Test {
  void put(const std::string& name, BytesView bytes) {
    ASSERT_TRUE(env.files.make_directory("version-2"));
    const auto file = env.files.open("version-2/" + name, env::Files::Open::create_or_truncate);
    ASSERT_TRUE(file);
    ASSERT_TRUE((*file)->write_at(0, bytes));
  }
  void put_recorded() {
    put("snapshot.0", recording("f01-snapshot.0"));
    put("log.100000001", recording("f03-log.100000001") + Bytes(9'000, '\0'));
  }
  Result<ApacheState> read() { return read_apache_state(env.files, env.files, {}); }

  sim::World world{1};
  env::World env = world.host(ReplicaId(1)).env();
};

// What is in a tree, but for the list of servers, which each writes itself. "Everybody" may be a list or none.
std::map<Bytes, std::tuple<std::optional<Bytes>, Bytes, NodeStat>> contents(const ApacheTree& tree) {
  Bytes open;
  Writer(&open).put(std::vector<Acl>{{31, {"world", "anyone"}}});
  std::map<Bytes, std::tuple<std::optional<Bytes>, Bytes, NodeStat>> out;
  for (const auto& [path, node] : tree.nodes()) {
    const Bytes acl(tree.acl(node.acl));
    if (path != "/zookeeper/config") out[path] = {node.data, acl.empty() ? open : acl, node.stat};
  }
  return out;
}

TEST_F(MigrateTest, LogGivesTheTreeOfTheLeader) {
  put_recorded();
  const auto state = read();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->last_zxid, Zxid(kOne, 24));
  EXPECT_EQ(state->transactions, 24u);
  EXPECT_EQ(state->strayed, Zxid()) << "a digest after a transaction is another";

  const Bytes sent = recording("q08-snap");
  BytesView in = BytesView(sent).substr(packet_size(sent).value());
  SnapshotReader reader(SnapshotForm::stream);
  ApacheTree tree;
  for (auto item = reader.next(&in, true); !std::holds_alternative<SnapshotEnd>(*item); item = reader.next(&in, true)) {
    if (const auto* session = std::get_if<SessionTimeout>(&*item)) tree.add(*session);
    if (const auto* list = std::get_if<AclList>(&*item)) tree.add(*list);
    if (const auto* node = std::get_if<SnapshotNode>(&*item)) {
      ASSERT_TRUE(tree.add(*node));
    }
  }
  EXPECT_TRUE(contents(state->tree) == contents(tree));
  EXPECT_EQ(state->tree.sessions(), tree.sessions());
}

TEST_F(MigrateTest, FuzzySnapshotComesOutRight) {
  put_recorded();
  const auto state = read();
  ASSERT_TRUE(state);
  // A snapshot that has the effects of everything and the name of the beginning: all comes again.
  ApacheTree again = state->tree;
  LogReader reader;
  const Bytes log = recording("f03-log.100000001");
  BytesView in = log;
  for (auto item = reader.next(&in, true); std::holds_alternative<LogRecord>(*item); item = reader.next(&in, true)) {
    again.apply(*decode_transaction(std::get<LogRecord>(*item).transaction));
  }
  EXPECT_TRUE(contents(again) == contents(state->tree));
}

// ZooKeeper takes the digest of a snapshot while it applies the next transaction.
TEST_F(MigrateTest, SnapshotThatIsAheadOfItsDigestHasNotStrayed) {
  put_recorded();
  const auto state_at = [&](uint32_t counter) {
    return *read_apache_state(env.files, env.files, {}, {.until = Zxid(kOne, counter), .on_transaction = {}});
  };
  for (uint32_t counter = 1; counter < 23; ++counter) {
    const ApacheState before = state_at(counter), after = state_at(counter + 1);
    std::vector<SessionTimeout> sessions;
    for (const auto& [session, timeout_ms] : before.tree.sessions()) sessions.push_back({session, timeout_ms});
    Bytes bytes;
    SnapshotWriter writer(SnapshotForm::file, &bytes);
    writer.begin(sessions, {});
    for (const auto& [path, node] : after.tree.nodes())
      writer.add({.path = path, .data = node.data, .stat = node.stat});
    writer.finish({.digest = SnapshotDigest{.zxid = before.last_zxid, .digest = {.sum = *before.tree.digest()}}});
    const std::string name = snapshot_name(before.last_zxid);
    put(name, bytes);
    EXPECT_EQ(read()->strayed, Zxid()) << counter;
    ASSERT_TRUE(env.files.remove("version-2/" + name));
  }
}

// A deletion leaves no zxid in a parent that was written before it, and a leader need not record digests.
TEST_F(MigrateTest, SnapshotThatIsAheadByADeletionHasStrayedOnlyIfALaterDigestDiffers) {
  ApacheTree tree;
  for (const BytesView path : {"", "/gone"}) ASSERT_TRUE(tree.add({.path = path, .data = "", .stat = {}}));
  Bytes snapshot;
  SnapshotWriter writer(SnapshotForm::file, &snapshot);
  writer.begin({}, {});
  writer.add({.path = "", .data = "", .stat = {}});
  writer.finish({.digest = SnapshotDigest{.zxid = Zxid(kOne, 1), .digest = {.sum = *tree.digest()}}});
  put(snapshot_name(Zxid(kOne, 1)), snapshot);

  const auto strayed_after = [&](const std::vector<std::optional<TreeDigest>>& digests) {
    Bytes log;
    append_log_header(&log);
    for (uint32_t counter = 2; const auto& digest : digests) {
      Transaction deletion;
      deletion.header.zxid = Zxid(kOne, counter++);
      deletion.header.type = OpCode::delete_node;
      deletion.body = Delete{.path = "/gone"};
      deletion.digest = digest;
      Bytes bytes;
      encode(deletion, &bytes);
      append_log_record(bytes, &log);
    }
    put(log_name(Zxid(kOne, 2)), log);
    return read().value().strayed;
  };
  EXPECT_EQ(strayed_after({std::nullopt, std::nullopt}), Zxid());
  EXPECT_EQ(strayed_after({}), Zxid(kOne, 1)) << "the log lacks the deletion";
  EXPECT_EQ(strayed_after({TreeDigest{.sum = 1}, std::nullopt}), Zxid(kOne, 1));
  EXPECT_EQ(strayed_after({std::nullopt, TreeDigest{.sum = 1}}), Zxid(kOne, 3));
}

TEST_F(MigrateTest, ServerThatStrayedIsNoticed) {
  put("snapshot.0", recording("f01-snapshot.0"));
  const Bytes log = recording("f03-log.100000001");
  Bytes other;
  append_log_header(&other);
  LogReader reader;
  BytesView in = log;
  for (auto item = reader.next(&in, true); std::holds_alternative<LogRecord>(*item); item = reader.next(&in, true)) {
    auto transaction = *decode_transaction(std::get<LogRecord>(*item).transaction);
    if (auto* set = std::get_if<SetData>(&transaction.body)) set->data = "other";
    Bytes bytes;
    encode(transaction, &bytes);
    append_log_record(bytes, &other);
  }
  put("log.100000001", other);
  const auto state = read();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->strayed, Zxid(kOne, 8));
}

Bytes gzipped(BytesView bytes) {
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
  Bytes out(bytes.size() + 100, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

// As snappy-java writes it, in blocks that hold bytes as they are.
Bytes snappied(BytesView bytes) {
  Bytes out("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
  for (; !bytes.empty(); bytes.remove_prefix(std::min<size_t>(bytes.size(), 60))) {
    const BytesView part = bytes.substr(0, 60);
    Writer(&out).put(static_cast<int32_t>(part.size() + 2));
    out += static_cast<char>(part.size());
    out += static_cast<char>((part.size() - 1) << 2);
    out += part;
  }
  return out;
}

TEST_F(MigrateTest, PackedSnapshots) {
  const Bytes snapshot = recording("f02-snapshot.10000000b");
  for (const auto& [name, bytes] : {std::pair("snapshot.10000000b.gz", gzipped(snapshot)),
                                    std::pair("snapshot.10000000b.snappy", snappied(snapshot))}) {
    put(name, bytes);
    const auto state = read();
    ASSERT_TRUE(state) << state.error().message;
    EXPECT_EQ(state->snapshot, name);
    EXPECT_TRUE(state->tree.has_digest(18'067'552'858));
    ASSERT_TRUE(env.files.remove(std::string("version-2/") + name));
  }
}

TEST(Snappy, Blocks) {
  const auto unpack = [](BytesView block) { return unpack_snappy(block, 1'000); };
  EXPECT_EQ(unpack(BytesView("\x07\x08xab\x0e\x02\x00", 8)), "xababab") << "a copy that repeats itself";
  EXPECT_EQ(unpack(BytesView("\x07\x08xab\x01\x02", 7)), "xababab") << "with a short offset";
  EXPECT_EQ(unpack(BytesView("\x07\x08xab\x0f\x02\x00\x00\x00", 10)), "xababab") << "with a long one";
  const Bytes many(300, 'y');
  EXPECT_EQ(unpack(Bytes("\xac\x02\xf4\x2b\x01", 5) + many), many) << "a length of two bytes";
  EXPECT_EQ(unpack(BytesView("\0", 1)), "");
  EXPECT_FALSE(unpack("")) << "nothing";
  EXPECT_FALSE(unpack(BytesView("\x07\x08xab\x0e\x04\x00", 8))) << "a copy from before the beginning";
  EXPECT_FALSE(unpack(BytesView("\x07\x08xab\x0e\x00\x00", 8))) << "a copy of itself";
  EXPECT_FALSE(unpack(BytesView("\x06\x08xab\x0e\x02\x00", 8))) << "more than it says";
  EXPECT_FALSE(unpack(BytesView("\x08\x08xab\x0e\x02\x00", 8))) << "less than it says";
  EXPECT_FALSE(unpack(BytesView("\x07\x08xa", 4))) << "cut";
  EXPECT_FALSE(unpack_snappy(Bytes("\xac\x02\xf4\x2b\x01", 5) + many, 299)) << "more than allowed";
}

TEST_F(MigrateTest, NewestWholeSnapshotIsTaken) {
  const Bytes snapshot = recording("f02-snapshot.10000000b");
  put_recorded();
  put("snapshot.10000000b.gz", gzipped(snapshot));
  put("snapshot.10000000c", BytesView(snapshot).substr(0, 700));
  put("snapshot.10000000d.snappy", snappied(snapshot).substr(0, 900));
  put("snapshot.10000000e.gz", BytesView(gzipped(snapshot)).substr(0, 100));
  put("log.100000001", {});
  const auto state = read();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->snapshot, "snapshot.10000000b.gz");
  EXPECT_EQ(state->last_zxid, Zxid(kOne, 11));
  EXPECT_TRUE(state->tree.has_digest(18'067'552'858));
  EXPECT_EQ(state->strayed, Zxid());
  ASSERT_EQ(state->passed.size(), 3u);
  EXPECT_EQ(state->passed[0], "snapshot.10000000e.gz: the compressed data is truncated");
  EXPECT_EQ(state->passed[1], "snapshot.10000000d.snappy: the compressed data is truncated");
  EXPECT_TRUE(state->passed[2].ends_with("of the snapshot: the data is truncated")) << state->passed[2];
}

TEST_F(MigrateTest, MissingTransactionsAreNoticed) {
  put("snapshot.0", recording("f01-snapshot.0"));
  Bytes log = recording("f03-log.100000001");
  log.erase(16, 12 + 48 + 1);  // the first one
  put("log.100000002", log);
  const auto state = read();
  ASSERT_FALSE(state);
  EXPECT_EQ(state.error().message,
            "version-2/log.100000002: transaction 0x100000002 comes after 0x0: the transactions in between are "
            "missing. Use the files of another server");
}

TEST_F(MigrateTest, WithoutASnapshotTheLogsMustHaveEverything) {
  const std::vector<std::pair<OpCode, decltype(Transaction::body)>> of_older_nodes = {
      {OpCode::set_data, SetData{.path = "/old", .data = "x", .version = 3}},
      {OpCode::delete_node, Delete{"/old"}},
      {OpCode::create, Create{.path = "/old/new", .data = "", .acl = {}, .parent_cversion = 1}},
      {OpCode::create, Create{.path = "/new", .data = "", .acl = {}, .parent_cversion = 2}}};
  for (const auto& [type, body] : of_older_nodes) {
    Bytes log, bytes;
    append_log_header(&log);
    encode(Transaction{.header = {.zxid = Zxid(Epoch(2), 1), .type = type}, .body = body, .digest = {}}, &bytes);
    append_log_record(bytes, &log);
    put("log.200000001", log);
    const auto state = read();
    ASSERT_FALSE(state);
    EXPECT_EQ(state.error().message,
              "version-2/log.200000001: there is no snapshot, and transaction 0x200000001 depends on data older than "
              "the logs. Use the files of another server");
  }
  ASSERT_TRUE(env.files.remove("version-2/log.200000001"));

  put("log.100000001", recording("f03-log.100000001"));
  const auto state = read();
  ASSERT_TRUE(state) << state.error().message;
  EXPECT_EQ(state->snapshot, "");
  EXPECT_EQ(state->last_zxid, Zxid(kOne, 24));
  EXPECT_EQ(state->strayed, Zxid()) << "it is the tree of the leader, from the first transaction on";
}

TEST_F(MigrateTest, SnapshotWithMoreThanTheLogsIsRefused) {
  Bytes snapshot;
  SnapshotWriter writer(SnapshotForm::file, &snapshot);
  writer.begin({}, {});
  writer.add({.path = "", .data = "", .stat = {}});
  writer.finish({.digest = SnapshotDigest{.zxid = Zxid(kOne, 9), .digest = {.sum = 5}}, .last_zxid = {}});
  put("snapshot.100000004", snapshot);
  const auto state = read();
  ASSERT_FALSE(state);
  EXPECT_EQ(state.error().message,
            "snapshot.100000004 includes transactions up to 0x100000009, but the logs end at 0x100000004: the "
            "transactions in between are missing. Use the files of another server");
}

TEST_F(MigrateTest, LogThatIsCutOffIsNamed) {
  const Bytes log = recording("f03-log.100000001");
  const size_t second = 16 + 12 + 48 + 1;
  put("snapshot.0", recording("f01-snapshot.0"));
  put("log.100000001", BytesView(log).substr(0, second + 30));
  const auto cut = read();
  ASSERT_TRUE(cut) << cut.error().message;
  EXPECT_EQ(cut->last_zxid, Zxid(kOne, 1));
  EXPECT_EQ(cut->log, "version-2/log.100000001");
  EXPECT_EQ(cut->torn_at, second);
  put_recorded();
  EXPECT_EQ(read()->torn_at, std::nullopt) << "it ends with zeros";
}

TEST_F(MigrateTest, NothingThere) {
  const auto state = read();
  ASSERT_FALSE(state);
  EXPECT_EQ(state.error().kind, ErrorKind::not_found);
  put("snapshot.0", "");
  EXPECT_FALSE(read());
}

TEST_F(MigrateTest, CellHasTheSameNodes) {
  put_recorded();
  const auto from = read();
  ASSERT_TRUE(from);
  state::Service service;
  const auto made = make_state(*from, ReplicaId(1), service);
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(made->abandoned, 0u);
  EXPECT_EQ(service.last_zxid(), Zxid(kOne, 24));
  EXPECT_EQ(service.node_count(), from->tree.nodes().size());
  EXPECT_EQ(service.session_count(), from->tree.sessions().size());
  const auto node = service.get("/a", state::super_identities());
  ASSERT_TRUE(node);
  EXPECT_EQ(node->data, "world");
  EXPECT_EQ(node->stat.version, 1);
  EXPECT_EQ(node->stat.aversion, 1);
  EXPECT_EQ(node->stat.cversion, 3) << "two creations and a removal";
  EXPECT_EQ(node->stat.czxid, Zxid(kOne, 2));
  EXPECT_EQ(node->stat.pzxid, Zxid(kOne, 15));
  EXPECT_EQ(service.acl("/a", state::super_identities()),
            (state::Acl{{state::kAllPermissions, "world", "anyone"}, {state::kRead, "digest", "x:y"}}));
  EXPECT_EQ(service.get("/c", state::super_identities())->kind, state::NodeKind::container);
  EXPECT_EQ(service.get("/zookeeper/config", state::super_identities())->data, "") << "a cell writes its own";
}

TEST_F(MigrateTest, CellGoesBack) {
  put_recorded();
  state::Service service;
  ASSERT_TRUE(make_state(*read(), ReplicaId(1), service));
  env::World other = world.host(ReplicaId(2)).env();
  const auto written = write_apache_files(other.files, 3, service);
  ASSERT_TRUE(written) << written.error().message;
  EXPECT_EQ(written->nodes, service.node_count());
  world.host(ReplicaId(2)).crash(sim::Crash::power_cut);
  world.host(ReplicaId(2)).restart();
  env::World after = world.host(ReplicaId(2)).env();
  const auto back = read_apache_state(after.files, after.files, {});
  ASSERT_TRUE(back) << back.error().message;
  EXPECT_EQ(back->snapshot, "snapshot.40000100000018") << "ahead of what any client has seen";
  EXPECT_TRUE(contents(back->tree) == contents(read()->tree));
  const auto text = [&](const std::string& name) {
    return (*after.files.open(name, env::Files::Open::read_only))->read_at(0, 100).value();
  };
  EXPECT_EQ(text("myid"), "3\n");
  EXPECT_EQ(text("version-2/currentEpoch"), "4194305");
  EXPECT_EQ(text("version-2/acceptedEpoch"), "8388608") << "the same for a replica that stopped some epochs later";
}

// A tree of these nodes.
ApacheState state_of(const std::vector<SnapshotNode>& nodes, const std::vector<SessionTimeout>& sessions) {
  ApacheState state;
  for (const auto& session : sessions) state.tree.add(session);
  for (const BytesView path : {"", "/zookeeper", "/zookeeper/quota"}) {
    EXPECT_TRUE(state.tree.add({.path = path, .data = "", .stat = {}}));
  }
  for (const auto& node : nodes) EXPECT_TRUE(state.tree.add(node));
  return state;
}

TEST(MakeState, KindsOfNodes) {
  const SessionId session(0x100000000000001);
  const auto from = state_of({{.path = "/e", .data = {}, .stat = {.owner = session.value}},
                              {.path = "/gone", .data = {}, .stat = {.owner = 77}},
                              {.path = "/t", .data = {}, .stat = {.owner = kTtlOwner | 1'500}},
                              {.path = "/full", .data = {}, .stat = {.cversion = -5}}},
                             {{session, 4'000}});
  state::Service service;
  const auto made = make_state(from, ReplicaId(1), service);
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(made->abandoned, 1u);
  EXPECT_FALSE(service.exists("/gone"));
  EXPECT_EQ(service.get("/e", {})->kind, state::NodeKind::ephemeral);
  EXPECT_TRUE(service.get("/e", {})->data_is_null);
  EXPECT_EQ(service.ephemerals(session), std::vector<std::string>{"/e"});
  EXPECT_EQ(service.get("/t", {})->kind, state::NodeKind::ttl);
  EXPECT_EQ(service.due_for_reaping(1'501), std::vector<std::string>{"/t"});
  EXPECT_TRUE(service.exists("/zookeeper/config")) << "servers of 3.4 have none";
}

TEST(MakeState, QuotasAreCountedAnew) {
  const auto from = state_of({{.path = "/q", .data = "12", .stat = {}},
                              {.path = "/q/a", .data = "345", .stat = {}},
                              {.path = "/q-not", .data = "6", .stat = {}},
                              {.path = "/zookeeper/quota/q", .data = "", .stat = {}},
                              {.path = "/zookeeper/quota/q/zookeeper_limits", .data = "count=9,bytes=99", .stat = {}},
                              {.path = "/zookeeper/quota/q/zookeeper_stats", .data = "count=0,bytes=0", .stat = {}}},
                             {});
  state::Service service;
  ASSERT_TRUE(make_state(from, ReplicaId(1), service));
  EXPECT_EQ(service.get("/zookeeper/quota/q/zookeeper_stats", {})->data, "count=2,bytes=5");
}

}  // namespace
}  // namespace conclave::migrate::migrate_test
