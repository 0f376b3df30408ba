#include "client/blocking/txn/outcome_file.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "commit/record.h"

namespace conclave::txn::outcome_file_test {
namespace {

using commit::Decision;

constexpr std::string_view kCell = "7d21aaaaaaaa";

std::string begun_at(int64_t wall_s) {
  return dated_name(fmt::format("3f9{:09x}", wall_s), wall_s, kCell);
}

// clients/python/tests/txn_test.py expects the same text.
TEST(OutcomeFile, HasTheDocumentedFormat) {
  const std::string committed = dated_name("3f9a0c11d2e4", 0x6b41486f, kCell),
                    aborted = dated_name("3f9b7e05aa10", 5, kCell);
  EXPECT_EQ(start_time_s(committed), 0x6b41486f);
  EXPECT_TRUE(is_dated_by(committed, kCell));
  EXPECT_FALSE(is_dated_by(committed, "7d22aaaaaaaa"));
  OutcomeFile file;
  file.add(committed, Decision::committed);
  file.add(aborted, Decision::aborted);
  const std::string text =
      "conclave transaction outcomes 1\ncommitted 0 3f9a0c11d2e46b41486f7d21\naborted 0 3f9b7e05aa10000000057d21\n";
  EXPECT_EQ(file.to_text(), text);
  EXPECT_EQ(OutcomeFile::parse(text).value_or(OutcomeFile()).to_text(), text);
  EXPECT_EQ(OutcomeFile::name_for(committed), "3f9000000000000000000000");
  EXPECT_TRUE(commit::is_record("/txn/outcomes/" + OutcomeFile::name_for(committed), text)) << "it is never cached";
}

TEST(OutcomeFile, RefusesDamagedText) {
  for (const char* const rest : {"", "committed 0\n", "committed\naborted 0\n", "committed 0 3f9\naborted 0\n",
                                 "committed -1\naborted 0\n", "committed 0\naborted 0\nmore\n"}) {
    EXPECT_FALSE(OutcomeFile::parse(std::string("conclave transaction outcomes 1\n") + rest)) << rest;
  }
}

TEST(OutcomeFile, DropsTheTransactionThatBeganFirstAndSaysSo) {
  OutcomeFile file;
  file.add(begun_at(1'000'000), Decision::committed);  // Its program's clock is ahead.
  for (int64_t second = 1; second <= 300; ++second) file.add(begun_at(second), Decision::committed);
  for (int64_t second = 1; second <= 300; ++second) {
    const bool is_dropped = second <= 301 - int64_t{OutcomeFile::kCommittedMax};
    EXPECT_EQ(file.find(begun_at(second)), is_dropped ? Decision::open : Decision::committed) << second;
    EXPECT_EQ(file.may_have_dropped(begun_at(second), Decision::committed), is_dropped) << second;
    EXPECT_FALSE(file.may_have_dropped(begun_at(second), Decision::aborted));
  }
}

TEST(OutcomeFile, DropsCommitsAfterADayAndSaysSo) {
  OutcomeFile file;
  for (const int64_t second : {10, 11}) file.add(begun_at(second), Decision::committed);
  file.drop_expired(OutcomeFile::kCommitKeptS + 11);
  EXPECT_EQ(file.find(begun_at(10)), Decision::open);
  EXPECT_TRUE(file.may_have_dropped(begun_at(10), Decision::committed));
  EXPECT_EQ(file.find(begun_at(11)), Decision::committed);
}

TEST(OutcomeFile, ACommitReplacesAnAbortButNotTheReverse) {
  OutcomeFile file, expected;
  EXPECT_TRUE(file.add(begun_at(1), Decision::aborted));
  EXPECT_TRUE(file.add(begun_at(1), Decision::committed));
  EXPECT_FALSE(file.add(begun_at(1), Decision::aborted));
  EXPECT_FALSE(file.add(begun_at(1), Decision::committed));
  expected.add(begun_at(1), Decision::committed);
  EXPECT_EQ(file.to_text(), expected.to_text());
}

}  // namespace
}  // namespace conclave::txn::outcome_file_test
