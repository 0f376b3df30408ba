// What TransferOracle must refuse, line by line, and a good run that it must not.
#include "sim/check/transfers.h"

#include <gtest/gtest.h>

namespace conclave::sim::check::transfers_test {
namespace {

// Two databases with two accounts each, that hold 100.
class TransferOracleTest : public ::testing::Test {
 protected:
  std::string found;
  TransferOracle oracle{4, 100, [this](const std::string& what) { found += what + "\n"; }};

  // 10 go from the first database to the second one.
  void begin(const std::string& name) {
    oracle.begun(name, 2, {{.database = 0, .account = 1, .amount = -10}, {.database = 1, .account = 0, .amount = 10}});
  }
  void commit(const std::string& name) {
    for (const uint32_t participant : {1u, 2u}) oracle.ready(name, participant);
    for (const uint32_t site : {0u, 1u, 2u}) oracle.decided(name, site, true);
  }
  void read(const std::string& name, int64_t first, int64_t second) {
    oracle.begun(name, 2, {});
    oracle.read_all(name, 1, first);
    oracle.read_all(name, 2, second);
    commit(name);
  }
  bool finds(std::string_view rule) const { return found.contains(rule); }
};

TEST_F(TransferOracleTest, TakesWhatIsRight) {
  begin("a");
  commit("a");
  begin("b");
  oracle.ready("b", 1);
  for (const uint32_t site : {2u, 0u, 1u, 1u}) oracle.decided("b", site, false);
  read("c", 190, 210);
  oracle.read_one(0, 1, 90, 90);
  oracle.in_the_end(0, 0, 100);
  oracle.in_the_end(0, 1, 90);
  oracle.in_the_end(1, 0, 110);
  EXPECT_EQ(found, "");
  EXPECT_EQ(oracle.figures().begun, 3u);
  EXPECT_EQ(oracle.figures().committed, 2u);
  EXPECT_EQ(oracle.figures().aborted, 1u);
  EXPECT_EQ(oracle.figures().readings, 1u);
}

TEST_F(TransferOracleTest, T1_AllSitesDecideAlike) {
  begin("a");
  commit("a");
  EXPECT_EQ(found, "");
  oracle.decided("a", 2, false);
  EXPECT_EQ(found, "transaction a: participant 2 has aborted, and the coordinator had committed (T1)\n");
}

TEST_F(TransferOracleTest, T1_WhatTheUserWasToldStays) {
  begin("a");
  for (const uint32_t participant : {1u, 2u}) oracle.ready("a", participant);
  oracle.decided("a", 0, true);
  oracle.decided("a", 0, false);
  EXPECT_TRUE(finds("T1")) << found;
}

TEST_F(TransferOracleTest, T2_NobodyIsLeftOut) {
  begin("a");
  oracle.ready("a", 1);
  oracle.decided("a", 1, true);
  EXPECT_TRUE(finds("T2")) << found;
}

TEST_F(TransferOracleTest, T3_AReadingOfHalfATransferIsFound) {
  read("a", 190, 200);
  EXPECT_TRUE(finds("T3")) << found;
}

TEST_F(TransferOracleTest, T4_HalfATransactionAtOneDatabase) {
  oracle.read_one(1, 0, 110, 100);
  EXPECT_TRUE(finds("T4")) << found;
}

TEST_F(TransferOracleTest, T5_WhatIsLostAndWhatShouldNotBeThere) {
  begin("a");
  commit("a");
  oracle.in_the_end(1, 0, 100);
  EXPECT_TRUE(finds("T5")) << found;
  found.clear();
  begin("b");
  oracle.decided("b", 1, false);
  oracle.in_the_end(0, 1, 80);
  EXPECT_TRUE(finds("T5")) << found;
}

}  // namespace
}  // namespace conclave::sim::check::transfers_test
