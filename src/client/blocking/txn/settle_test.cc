// What settle() and recovery conclude about a transaction that has no record.
#include <fmt/format.h>

#include "client/blocking/txn/history.h"
#include "client/blocking/txn/testing/two_stores.h"

namespace conclave::txn::settle_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class SettleTest : public TwoStoresTest {
 protected:
  Outcome verdict(const std::string& name) { return txn::settle(*b, name).value(); }
  // A standby that lacks the end of the branch is promoted.
  void fail_over(const std::string& name) {
    alice.ended.clear();
    alice.prepared = {name_of({.cell = Ledger(*a).cell().value(), .transaction = name, .number = 1})};
  }
  // Lists later transactions in the same file until it has dropped this one.
  void crowd_out(const std::string& name, Decision decision) {
    const int64_t later_s = start_time_s(name) + 1;
    for (size_t i = 0; i < OutcomeFile::kCommittedMax; ++i) {
      const std::string other =
          dated_name(fmt::format("{}{:09x}", name.substr(0, 3), i), later_s, Ledger(*a).cell().value());
      ASSERT_TRUE(History::read(*a, kDirectory, other, {}).value().add(decision, {}));
    }
  }
};

TEST_F(SettleTest, ACommitIsRememberedAfterItsRecordIsDeleted) {
  const auto transaction = begin();
  ASSERT_TRUE(transaction->commit().everywhere);
  ASSERT_THAT(records(), IsEmpty());
  stage.sleep(Duration::seconds(2 * History::kCompleteForS));
  EXPECT_EQ(verdict(transaction->name()), Outcome::committed);
  fail_over(transaction->name());
  round(recovery({&alice}));
  EXPECT_THAT(ends(alice), ElementsAre(Decision::committed));
}

TEST_F(SettleTest, RecoveryListsACommitBeforeItDeletesTheRecord) {
  const std::string name = begin()->name();
  ASSERT_TRUE(Ledger(*a).create(name, {.state = Decision::committed, .members = {{.database = "a", .ended = true}}}));
  round(recovery({}, {.kept = Duration()}));
  ASSERT_THAT(records(), IsEmpty());
  EXPECT_EQ(verdict(name), Outcome::committed);
}

TEST_F(SettleTest, ACommitThatCannotBeListedKeepsItsRecord) {
  const auto transaction = begin();
  alice.on_prepare = [&] {
    stage.sleep(Duration::millis(10));
    ASSERT_TRUE(open(*b, "/txn/outcomes/" + OutcomeFile::name_for(transaction->name())).set_contents("damaged"));
  };
  ASSERT_TRUE(transaction->commit().everywhere);
  const auto service = recovery({&alice, &bob}, {.kept = Duration()});
  round(service);
  EXPECT_THAT(round(service).troubles, SizeIs(1));
  EXPECT_EQ(verdict(transaction->name()), Outcome::committed);
}

TEST_F(SettleTest, NothingIsGuessedOnceTheEvidenceIsDropped) {
  const auto transaction = begin();
  ASSERT_TRUE(transaction->commit().everywhere);
  crowd_out(transaction->name(), Decision::committed);
  EXPECT_EQ(verdict(transaction->name()), Outcome::unknown);
  fail_over(transaction->name());
  const RecoveryReport report = round(recovery({&alice}));
  ASSERT_THAT(report.troubles, SizeIs(1));
  EXPECT_THAT(report.troubles[0].why, HasSubstr("the cell no longer has the decision"));
  EXPECT_THAT(alice.prepared, SizeIs(1));
}

TEST_F(SettleTest, AnUnlistedTransactionCountsAsAbortedForAnHour) {
  const auto asked_early = begin(), asked_late = begin(), never_asked = begin();
  stage.sleep(Duration::seconds(History::kCompleteForS - 2));
  EXPECT_EQ(verdict(asked_early->name()), Outcome::aborted);
  stage.sleep(Duration::seconds(3));
  EXPECT_EQ(verdict(asked_early->name()), Outcome::aborted);
  EXPECT_EQ(verdict(asked_late->name()), Outcome::unknown);
  EXPECT_EQ(asked_late->commit().outcome, Outcome::aborted) << "its successor may have done the job by now";
  EXPECT_EQ(never_asked->commit().outcome, Outcome::committed) << "a long transaction still commits";
}

TEST_F(SettleTest, ATransactionThatWasCalledAbortedCannotCommitLater) {
  const auto listed = begin(), dropped = begin();
  for (const auto* const transaction : {&listed, &dropped}) {
    ASSERT_EQ(verdict((*transaction)->name()), Outcome::aborted);
  }
  crowd_out(dropped->name(), Decision::aborted);
  for (const auto* const transaction : {&listed, &dropped}) {
    const Ended ended = (*transaction)->commit();
    EXPECT_EQ(ended.outcome, Outcome::aborted);
    EXPECT_THAT(ended.why, HasSubstr("has already aborted"));
  }
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted, Decision::aborted));
}

TEST_F(SettleTest, AProgramOfAnEarlierReleaseLeavesNoEvidence) {
  ASSERT_TRUE(Ledger(*a).cell());
  EXPECT_EQ(verdict(std::string(kTransactionDigits, 'a')), Outcome::unknown);
}

TEST_F(SettleTest, AnotherDirectoryKnowsNothing) {
  const auto transaction = begin();
  ASSERT_TRUE(transaction->commit().everywhere);
  EXPECT_EQ(txn::settle(*b, transaction->name(), {.directory = "/mistyped"}).value(), Outcome::unknown);
  EXPECT_FALSE(b->open("/mistyped"));
  const auto elsewhere = begin({.directory = "/billing"});
  ASSERT_TRUE(elsewhere->commit().everywhere);
  EXPECT_EQ(verdict(elsewhere->name()), Outcome::unknown);
  EXPECT_EQ(txn::settle(*b, elsewhere->name(), {.directory = "/billing"}).value(), Outcome::committed);
}

TEST_F(SettleTest, ANameThatWasDrawnWithoutTheCellCannotCommit) {
  Transaction named(*a), unnamed(*a);
  on_loop([&] { fake_a->expire(); });
  EXPECT_TRUE(is_transaction_name(named.name()));
  EXPECT_FALSE(unnamed.enlist(std::make_unique<FakeParticipant>(alice)));
  a->restart();
  EXPECT_FALSE(named.enlist(std::make_unique<FakeParticipant>(alice)));
  EXPECT_TRUE(unnamed.enlist(std::make_unique<FakeParticipant>(alice)));
}

}  // namespace
}  // namespace conclave::txn::settle_test
