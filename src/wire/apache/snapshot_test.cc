// Snapshots and a log of ZooKeeper 3.8.0: item by item, and back to the same bytes; their digests; and damage.
#include "wire/apache/snapshot.h"

#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "wire/apache/checksum.h"
#include "wire/apache/data_files.h"
#include "wire/apache/log.h"
#include "wire/apache/packet.h"
#include "wire/apache/session.h"
#include "wire/apache/testing/recordings.h"
#include "wire/apache/transaction.h"
#include "wire/apache/tree_digest.h"

namespace conclave::wire::apache::snapshot_test {
namespace {

// A snapshot as it was read, and written again.
struct Reread {
  std::vector<SessionTimeout> sessions;
  std::vector<AclList> lists;
  std::vector<Bytes> paths;
  SnapshotEnd end;
  uint64_t digest = 0;  // of the nodes
  Bytes again;
  std::string error;
};

// Reads `bytes` in pieces of this size.
Reread reread(SnapshotForm form, BytesView bytes, size_t piece) {
  Reread out;
  SnapshotReader reader(form);
  SnapshotWriter writer(form, &out.again);
  Bytes held;
  std::vector<Bytes> acl_bytes;  // the lists point into what is not kept
  for (size_t at = 0;;) {
    BytesView in = held;
    auto item = reader.next(&in, at == bytes.size());
    if (!item) {
      out.error = item.error().message;
      return out;
    }
    if (const auto* session = std::get_if<SessionTimeout>(&*item)) out.sessions.push_back(*session);
    if (auto* list = std::get_if<AclList>(&*item)) {
      for (Acl& acl : list->acl) {
        for (BytesView* text : {&acl.id.scheme, &acl.id.id}) {
          for (const BytesView word : {"world", "anyone", "digest", "x:y", "bob:fyVmFCwVbTJYrznoSu1koqYEYF0="}) {
            if (*text == word) *text = word;
          }
        }
      }
      out.lists.push_back(std::move(*list));
    }
    if (const auto* node = std::get_if<SnapshotNode>(&*item)) {
      if (out.paths.empty()) writer.begin(out.sessions, out.lists);
      out.paths.emplace_back(node->path);
      out.digest += node_digest(node->path, node->data.value_or(""), node->stat);
      writer.add(*node);
    }
    if (const auto* end = std::get_if<SnapshotEnd>(&*item)) {
      out.end = *end;
      writer.finish(*end);
      return out;
    }
    held.erase(0, held.size() - in.size());
    if (std::holds_alternative<SnapshotWaits>(*item)) {
      held += bytes.substr(at, piece);
      at = std::min(at + piece, bytes.size());
    }
  }
}

TEST(SnapshotTest, FileOfANewServer) {
  const Bytes bytes = recording("f01-snapshot.0");
  for (const size_t piece : {1u, 13u, 100'000u}) {
    const auto read = reread(SnapshotForm::file, bytes, piece);
    EXPECT_EQ(read.error, "");
    EXPECT_EQ(read.again, bytes);
    EXPECT_EQ(read.paths, (std::vector<Bytes>{"", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"}));
    EXPECT_EQ(read.lists, (std::vector<AclList>{{.number = 1, .acl = {{1, {"world", "anyone"}}}}}));
    EXPECT_TRUE(read.sessions.empty());
    EXPECT_EQ(read.digest, 1'371'985'504u) << "of an untouched tree";
    EXPECT_EQ(read.end.digest, (SnapshotDigest{})) << "not computed yet";
  }
}

TEST(SnapshotTest, FileWithADigest) {
  const Bytes bytes = recording("f02-snapshot.10000000b");
  for (const size_t piece : {1u, 67u, 100'000u}) {
    const auto read = reread(SnapshotForm::file, bytes, piece);
    EXPECT_EQ(read.error, "");
    EXPECT_EQ(read.again, bytes);
    EXPECT_EQ(read.paths.size(), 11u);
    EXPECT_EQ(read.digest, 18'067'552'858u);
    EXPECT_EQ(read.end, (SnapshotEnd{.digest = {{.zxid = Zxid(Epoch(1), 11), .digest = {.sum = 18'067'552'858}}},
                                     .last_zxid = {}}));
  }
}

TEST(SnapshotTest, StreamBehindAPacket) {
  const Bytes bytes = recording("q08-snap");
  const auto packet = packet_size(bytes);
  ASSERT_EQ(packet, 20u);
  const BytesView tree = BytesView(bytes).substr(*packet);
  for (const size_t piece : {1u, 100'000u}) {
    const auto read = reread(SnapshotForm::stream, tree, piece);
    EXPECT_EQ(read.error, "");
    EXPECT_EQ(read.again, tree);
    EXPECT_EQ(read.paths.size(), 11u);
    EXPECT_EQ(read.lists.size(), 4u);
  }
  SnapshotReader reader(SnapshotForm::stream);
  const Bytes more = Bytes(tree) + recording("q11-uptodate");
  BytesView in = more;
  for (auto item = reader.next(&in); !std::holds_alternative<SnapshotEnd>(*item); item = reader.next(&in)) {
    ASSERT_FALSE(std::holds_alternative<SnapshotWaits>(*item));
  }
  EXPECT_EQ(in, recording("q11-uptodate")) << "what follows is left";
}

TEST(SnapshotTest, PartsOfOtherReleases) {
  const Bytes bytes = recording("f02-snapshot.10000000b");
  const BytesView of_35 = BytesView(bytes).substr(0, bytes.size() - 33);
  const auto old = reread(SnapshotForm::file, of_35, 50);
  EXPECT_EQ(old.error, "");
  EXPECT_EQ(old.end, SnapshotEnd{});
  EXPECT_EQ(old.again, of_35);

  // With digest.enabled=false servers of 3.9 write the last zxid alone.
  for (const auto& digest :
       {std::optional(SnapshotDigest{.zxid = Zxid(7), .digest = {.sum = 8}}), std::optional<SnapshotDigest>()}) {
    Bytes of_39;
    SnapshotWriter writer(SnapshotForm::file, &of_39);
    const SnapshotEnd end{.digest = digest, .last_zxid = Zxid(9)};
    writer.begin({{SessionId(5), 4'000}}, {});
    writer.add({.path = "", .data = std::nullopt, .stat = {}});
    writer.finish(end);
    const auto read = reread(SnapshotForm::file, of_39, 50);
    EXPECT_EQ(read.error, "");
    EXPECT_EQ(read.end, end);
    EXPECT_EQ(read.sessions, (std::vector<SessionTimeout>{{SessionId(5), 4'000}}));
    EXPECT_EQ(read.again, of_39);
  }
}

TEST(SnapshotTest, DamageIsFound) {
  const Bytes bytes = recording("f02-snapshot.10000000b");
  for (size_t at = 0; at < bytes.size(); ++at) {
    Bytes damaged = bytes;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_NE(reread(SnapshotForm::file, damaged, bytes.size()).error, "") << "a wrong bit in byte " << at;
    if (at != bytes.size() - 33) {
      EXPECT_NE(reread(SnapshotForm::file, BytesView(bytes).substr(0, at), bytes.size()).error, "") << "cut at " << at;
    }
  }
  Bytes damaged = bytes;
  damaged[200] = 'x';
  EXPECT_EQ(reread(SnapshotForm::file, damaged, 100).error,
            "at byte 1151 of the snapshot: checksum mismatch in the snapshot data before this offset");
  EXPECT_EQ(reread(SnapshotForm::file, "no snapshot at all", 100).error,
            "the data is not an Apache ZooKeeper snapshot");
}

TEST(SnapshotTest, LengthsPastTheLimitAreRefusedAtOnce) {
  Bytes bytes = recording("f01-snapshot.0").substr(0, 16);
  Writer writer(&bytes);
  writer.put(int32_t{0});                                 // sessions
  writer.put(int32_t{0});                                 // access lists
  writer.put(static_cast<int32_t>(kBufferBytesMax) + 1);  // the path of a node
  SnapshotReader reader(SnapshotForm::file);
  BytesView in = bytes;
  EXPECT_FALSE(reader.next(&in));
}

TEST(TreeDigestTest, NullDataCountsAsEmpty) {
  EXPECT_EQ(node_digest("/a", BytesView(), {}), node_digest("/a", "", {}));
  EXPECT_NE(node_digest("/a", BytesView(), {}), node_digest("/b", BytesView(), {}));
  EXPECT_EQ(adler_32(BytesView(), 77), 77u);
}

TEST(TreeDigestTest, Nodes) {
  EXPECT_EQ(node_digest("", "", {}), 68'323'592u);
  EXPECT_EQ(node_digest("/", "", {}), 68'323'592u);
  EXPECT_EQ(node_digest("/zookeeper", "", {}), 1'303'661'912u);
  EXPECT_EQ(node_digest("/zookeeper/quota", "", {}), 0u);
  const Zxid zxid(Epoch(1), 2);
  const NodeStat stat{
      .czxid = zxid, .mzxid = zxid, .ctime_ms = 0x1a295431153, .mtime_ms = 0x1a295431153, .pzxid = zxid};
  EXPECT_EQ(node_digest("/a", "hello", stat), 2'991'953'088u);
  EXPECT_EQ(node_digest("", "", {.cversion = 1, .pzxid = zxid}), 3'942'836'307u);
  EXPECT_EQ(ascii_path("/caf\xc3\xa9/\xe2\x82\xac"), "/caf?/?");
}

constexpr size_t kSectorBytes = 512;  // that a disk writes as a whole

// What a log holds, and the same written again.
struct Log {
  std::vector<uint64_t> zxids;
  LogEnd end;
  Bytes again;
  std::string error;
};

Log read_log(BytesView bytes, size_t piece) {
  Log out;
  append_log_header(&out.again);
  LogReader reader;
  Bytes held;
  for (size_t at = 0;;) {
    BytesView in = held;
    const auto item = reader.next(&in, at == bytes.size());
    if (!item) {
      out.error = item.error().message;
      return out;
    }
    if (const auto* record = std::get_if<LogRecord>(&*item)) {
      const auto transaction = decode_transaction(record->transaction);
      EXPECT_TRUE(transaction);
      out.zxids.push_back(transaction->header.zxid.value);
      Bytes encoded;
      encode(*transaction, &encoded);
      append_log_record(encoded, &out.again);
    }
    if (const auto* end = std::get_if<LogEnd>(&*item)) {
      out.end = *end;
      return out;
    }
    held.erase(0, held.size() - in.size());
    if (std::holds_alternative<LogWaits>(*item)) {
      held += bytes.substr(at, piece);
      at = std::min(at + piece, bytes.size());
    }
  }
}

TEST(LogTest, EveryTransaction) {
  const Bytes bytes = recording("f03-log.100000001");
  for (const size_t piece : {1u, 100'000u}) {
    for (const size_t zeros : {0u, 5u, 5'000u}) {
      const auto log = read_log(bytes + Bytes(zeros, '\0'), piece);
      EXPECT_EQ(log.error, "");
      EXPECT_EQ(log.again, bytes);
      EXPECT_EQ(log.end, LogEnd{});
      ASSERT_EQ(log.zxids.size(), 24u);
      for (size_t i = 0; i < log.zxids.size(); ++i) EXPECT_EQ(log.zxids[i], Zxid(Epoch(1), 1).value + i);
    }
  }
}

TEST(LogTest, TornAndDamaged) {
  const Bytes bytes = recording("f03-log.100000001");
  const size_t first = 16 + 12 + 48 + 1;
  for (size_t size = first + 1; size < first + 12 + 91 + 1; ++size) {
    const auto cut = read_log(BytesView(bytes).substr(0, size), bytes.size());
    EXPECT_EQ(cut.error, "");
    EXPECT_EQ(cut.zxids.size(), 1u);
  }
  Bytes torn = bytes;
  torn[first - 1] = '\0';  // its end mark
  EXPECT_EQ(read_log(torn, 100).end, LogEnd{.torn = true});
  EXPECT_EQ(read_log(Bytes(5'000, '\0'), 100).end, LogEnd{.torn = true}) << "it had grown, and nothing was written";
  Bytes damaged = bytes;
  damaged[first + 40] = 'x';
  EXPECT_EQ(read_log(damaged, 100).error, "at byte 77 of the log: checksum mismatch in a transaction");
  Bytes long_one = bytes.substr(0, first + 8);
  Writer(&long_one).put(static_cast<int32_t>(kBufferBytesMax) + 1);
  EXPECT_EQ(read_log(long_one, 100).error,
            "at byte 77 of the log: a transaction has a length of 2097151 bytes: the limit is 2097150");
  EXPECT_NE(read_log(recording("f01-snapshot.0"), 100).error, "");
}

// Each sector of what was not synced may be there or not.
TEST(LogTest, APowerCutTearsWhatWasNotSynced) {
  const Bytes synced = recording("f03-log.100000001");
  for (const size_t shift : {0u, 3u, 9u}) {  // where the torn record begins in its sector
    Bytes bytes = synced;
    const size_t head = 12 + 1;
    const size_t filler = (2 * kSectorBytes - (bytes.size() + head) % kSectorBytes - 10 + shift) % kSectorBytes;
    append_log_record(Bytes(filler, 'f'), &bytes);
    const size_t begin = bytes.size();
    append_log_record(Bytes(1'500, 'x'), &bytes);
    append_log_record(Bytes(900, 'y'), &bytes);
    const size_t end = bytes.size();
    bytes += Bytes(5'000, '\0');
    const size_t first = begin / kSectorBytes;
    const size_t sectors = (end - 1) / kSectorBytes - first + 1;
    for (uint32_t there = 0; there + 1 < 1U << sectors; ++there) {
      Bytes left = bytes;
      for (size_t sector = 0; sector < sectors; ++sector) {
        if ((there >> sector & 1) != 0) continue;
        const size_t from = std::max(begin, (first + sector) * kSectorBytes);
        std::fill_n(left.begin() + static_cast<std::ptrdiff_t>(from), (first + sector + 1) * kSectorBytes - from, '\0');
      }
      if (left == bytes) continue;  // the missing sector had zeros anyway
      LogReader reader;
      BytesView in = left;
      size_t records = 0;
      for (;;) {
        const auto item = reader.next(&in, true);
        ASSERT_TRUE(item) << item.error().message << " with sectors " << there;
        if (std::holds_alternative<LogEnd>(*item)) break;
        ++records;
      }
      EXPECT_GE(records, 25u) << "what was synced";
      EXPECT_LE(records, 26u) << "not all of it was there";
      EXPECT_EQ(reader.offset(), records == 25 ? begin : begin + head + 1'500);
    }
  }
}

TEST(LogTest, WhatWasWrittenLongBeforeIsDamage) {
  Bytes bytes;
  append_log_header(&bytes);
  const size_t begin = bytes.size();
  append_log_record(Bytes(1'500, 'x'), &bytes);
  std::fill_n(bytes.begin() + kSectorBytes, kSectorBytes, '\0');
  const auto read = [&]() -> Result<LogItem> {
    LogReader reader;
    BytesView in = bytes;
    return reader.next(&in, true);
  };
  for (size_t i = 1; i < kTransactionsUnsyncedMax; ++i) append_log_record("later", &bytes);
  EXPECT_EQ(read(), LogItem(LogEnd{.torn = true}));
  append_log_record("later", &bytes);
  ASSERT_FALSE(read());
  EXPECT_EQ(read().error().message,
            fmt::format("at byte {} of the log: checksum mismatch in a transaction that is "
                        "followed by later writes, so the log is corrupt rather than cut short by a crash",
                        begin));
}

TEST(LogTest, Sizes) {
  EXPECT_EQ(log_size(16, 16), 67'108'880u) << "as the file of the recording";
  EXPECT_EQ(log_size(67'104'783, 67'108'880), 67'108'880u);
  EXPECT_EQ(log_size(67'104'784, 67'108'880), 134'217'744u);
  EXPECT_EQ(log_size(67'108'881, 67'108'880), 134'217'728u) << "one record went past the end";
}

TEST(SessionTest, PasswordAndId) {
  EXPECT_EQ(session_password(SessionId(0x10000041c290000)),
            "\x7d\xf7\xc1\xb0\xc6\xdf\xc1\xe0\x23\xf7\x20\x88\x7f\xf4\xf8\x57");
  EXPECT_EQ(first_session(1, 0x41c29), SessionId(0x10000041c290000));
}

TEST(DataFilesTest, Names) {
  EXPECT_EQ(snapshot_name(Zxid(Epoch(1), 11)), "snapshot.10000000b");
  EXPECT_EQ(log_name(Zxid(Epoch(1), 1)), "log.100000001");
  EXPECT_EQ(parse_snapshot_name("snapshot.10000000b"), SnapshotName{.zxid = Zxid(Epoch(1), 11)});
  EXPECT_EQ(parse_snapshot_name("snapshot.0.gz"), (SnapshotName{.zxid = Zxid(), .compression = Compression::gzip}));
  EXPECT_EQ(parse_snapshot_name("snapshot.a.snappy"),
            (SnapshotName{.zxid = Zxid(10), .compression = Compression::snappy}));
  EXPECT_EQ(parse_log_name("log.100000001"), Zxid(Epoch(1), 1));
  for (const std::string_view name : {"snapshot.", "snapshot.x", "snapshot.0.tmp", "log.1", "snapshot.-1", ""}) {
    EXPECT_FALSE(parse_snapshot_name(name)) << name;
  }
  for (const std::string_view name : {"log.", "log.1.gz", "log.x", "snapshot.1"})
    EXPECT_FALSE(parse_log_name(name)) << name;
}

TEST(DataFilesTest, Epochs) {
  EXPECT_EQ(epoch_text(Epoch(7)), "7");
  EXPECT_EQ(parse_epoch_text("7"), Epoch(7));
  EXPECT_EQ(parse_epoch_text(" 7\r\n"), Epoch(7));
  for (const std::string_view text : {"", "\n", "-1", "x", "99999999999"}) EXPECT_FALSE(parse_epoch_text(text)) << text;
}

}  // namespace
}  // namespace conclave::wire::apache::snapshot_test
