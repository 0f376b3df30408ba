#include "services/etcd/core/wal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/etcd/core/report.h"
#include "services/etcd/core/testing/etcd_files.h"

namespace conclave::takeover::testing {
namespace wal_test {

using ::testing::ElementsAre;
using ::testing::Pair;

api::RaftEntry entry(uint64_t term, uint64_t index, BytesView data = "data") {
  return {.type = 0, .term = term, .index = index, .data = data};
}

Result<Log> read(std::initializer_list<BytesView> files) {
  return read_wal(files);
}

TEST(EtcdWalTest, ComputesTheCheckValueOfCrc32c) {
  EXPECT_EQ(crc32c(0, "123456789"), 0xE3069283);
  EXPECT_EQ(crc32c(crc32c(0, "1"), "23456789"), 0xE3069283);
}

TEST(EtcdWalTest, ReplacesTheEntriesThatALaterLeaderOverwrote) {
  WalFile first;
  for (const uint64_t index : {1U, 2U, 3U, 4U}) first.add(entry(2, index));
  WalFile second(first.crc);
  second.add(entry(3, 3));
  second.add(api::HardState{.term = 3, .commit = 2});
  const auto log = read({first.bytes, second.bytes});
  ASSERT_TRUE(log);
  EXPECT_THAT(log->ends_of_terms(), ElementsAre(Pair(2, 2), Pair(3, 3)));
  EXPECT_EQ(log->at(4), nullptr);
  EXPECT_EQ(log->state.commit, 2);
}

TEST(EtcdWalTest, DropsTheEntriesThatASnapshotFromTheLeaderContradicts) {
  WalFile file;
  for (const uint64_t index : {1U, 2U, 3U}) file.add(entry(2, index));
  file.add(api::WalSnapshot{.index = 2, .term = 4, .conf_state = {}});
  EXPECT_THAT(read({file.bytes})->ends_of_terms(), ElementsAre(Pair(4, 2)));
}

TEST(EtcdWalTest, DropsAnIncompleteLastWrite) {
  WalFile file;
  file.add(entry(2, 1));
  const size_t whole = file.bytes.size();
  file.add(entry(2, 2, Bytes(2000, 'x')));
  for (size_t size = whole; size < file.bytes.size(); ++size) {
    EXPECT_EQ(read({BytesView(file.bytes).substr(0, size)})->entries.size(), 1) << size;
  }
  file.bytes.replace(1024, 512, 512, '\0');
  EXPECT_EQ(read({file.bytes})->entries.size(), 1);
  EXPECT_FALSE(read({file.bytes, WalFile(file.crc).bytes})) << "only the last file can be incomplete";
}

TEST(EtcdWalTest, RefusesAChangedByteAndAMissingFile) {
  WalFile first;
  first.add(entry(2, 1));
  WalFile second(first.crc);
  second.add(entry(2, 2));
  const WalFile third(second.crc);
  EXPECT_TRUE(read({second.bytes, third.bytes})) << "etcd deletes the oldest files";
  EXPECT_EQ(read({first.bytes, third.bytes}).error().kind, ErrorKind::corrupt);
  second.bytes[second.bytes.find("data")] = 'D';
  EXPECT_EQ(read({first.bytes, second.bytes}).error().kind, ErrorKind::corrupt);
}

TEST(EtcdWalTest, LendsTheNewestEntriesThatFit) {
  const Bytes large(3 << 20, 'x');
  Log lender, borrower;
  for (const uint64_t index : {1U, 2U, 3U, 4U, 5U})
    lender.add(entry(index < 3 ? 2 : 4, index, index < 3 ? large : BytesView("a")));
  for (const uint64_t index : {1U, 2U, 3U}) borrower.add(entry(2, index));
  EXPECT_EQ(lender.lend(0, 4).size(), 3);
  const Report report = decode_report(encode(Report{.entries = lender.lend(2, 4)})).value();
  EXPECT_THAT(borrower.with(report.entries).ends_of_terms(), ElementsAre(Pair(2, 2), Pair(4, 4)));
}

TEST(EtcdWalTest, ReadsTheWalOfARollback) {
  const Bytes file = write_wal({.member_id = 3, .cluster_id = 9}, {.index = 50, .term = 6, .conf_state = {{{3}, {4}}}});
  const auto log = read({file});
  ASSERT_TRUE(log);
  EXPECT_EQ(log->identity.cluster_id, 9);
  EXPECT_EQ(log->state.commit, 50);
  EXPECT_THAT(log->snapshot.conf_state->learners, ElementsAre(4));
}

TEST(EtcdWalTest, AFenceIsADamagedWalWithARecord) {
  Members members{member(1), member(2)};
  members[0].replica = 1;
  members[1].replica = 2;
  const Plan plan{.cluster = 7, .index = 10, .term = 2, .digest = UINT64_MAX, .members = members};
  const Bytes fence = encode(Record{.cluster = 7, .member = 2, .members = members, .plan = plan});
  EXPECT_FALSE(read({WalFile().bytes, fence}));
  EXPECT_EQ(decode_record(fence).value().plan->hash(), plan.hash());
  for (size_t at = 0; at < fence.size(); ++at) {
    Bytes damaged = fence;
    damaged[at] ^= 1;
    EXPECT_FALSE(decode_record(damaged)) << at;
  }
}

}  // namespace wal_test
}  // namespace conclave::takeover::testing
