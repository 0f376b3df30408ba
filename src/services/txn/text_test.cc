#include "services/txn/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::cli::txn_text_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

const ListedTransaction kOne = {
    .name = "0123456789abcdef01234567",
    .modified_ms = 1'000,
    .record = {.state = txn::Decision::committed,
               .timeout = Duration::seconds(10),
               .members = {{.database = "postgres 77/alice", .ended = true}, {.database = "postgres 78/b\"ob"}}}};

TEST(TransactionsText, AListSaysHowFarEachIs) {
  EXPECT_THAT(transactions_text({kOne}),
              HasSubstr("0123456789abcdef01234567  committed  1970-01-01T00:00:01.000Z  1 of 2"));
  EXPECT_EQ(transactions_json({}), "[]\n");
  EXPECT_EQ(transaction_json(kOne),
            R"({"transaction":"0123456789abcdef01234567","state":"committed","since":"1970-01-01T00:00:01.000Z",)"
            R"("timeout_ms":10000,"databases":[{"database":"postgres 77/alice","ended":true},)"
            R"({"database":"postgres 78/b\"ob","ended":false}]})");
}

TEST(TransactionsText, NamesOfOthersMayHoldAnything) {
  txn::RecoveryReport report;
  report.foreign = {{.database = "postgres 77/alice", .name = "a\nb"},
                    {.database = "postgres 77/alice", .name = "\xE9"}};
  EXPECT_THAT(RecoveryText(false).lines(report), StartsWith("a b at postgres 77/alice: prepared by others"));
  EXPECT_EQ(RecoveryText(true).lines(report),
            R"({"event":"foreign","database":"postgres 77/alice","name":"a\u000ab"})"
            "\n"
            R"({"event":"foreign","database":"postgres 77/alice","name_base64":"6Q=="})"
            "\n");
}

TEST(TransactionsText, WhatStaysIsToldOnce) {
  txn::RecoveryReport report;
  report.foreign.push_back({.database = "postgres 77/alice", .name = "backup-17"});
  report.ended.push_back(
      {.transaction = kOne.name, .database = "postgres 77/alice", .decision = txn::Decision::aborted});
  RecoveryText text(false);
  EXPECT_EQ(text.lines(report),
            "0123456789abcdef01234567 aborted at postgres 77/alice\n"
            "backup-17 at postgres 77/alice: prepared by others, left alone\n");
  report.ended.clear();
  EXPECT_EQ(text.lines(report), "");
  EXPECT_EQ(text.lines({}), "");
  EXPECT_THAT(text.lines(report), HasSubstr("backup-17")) << "it is there again";
}

}  // namespace
}  // namespace conclave::cli::txn_text_test
