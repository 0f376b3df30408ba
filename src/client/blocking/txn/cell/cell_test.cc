#include "client/blocking/txn/cell/cell.h"

#include "client/blocking/testing/staged.h"
#include "client/blocking/txn/recovery.h"
#include "client/blocking/txn/testing/fake_database.h"
#include "client/blocking/txn/transaction.h"

namespace conclave::txn::cell_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using testing::StartsWith;

class CellTest : public blocking::StagedTest {
 protected:
  void SetUp() override { stock = open(*a, "/stock"); }

  std::string contents(std::string_view path) {
    std::string out = "(none)";
    on_loop([&] { out = cell.contents(path).value_or("(none)"); });
    return out;
  }
  static void enlist(Transaction& transaction, std::unique_ptr<Participant> participant) {
    const auto in = transaction.enlist(std::move(participant));
    ASSERT_TRUE(in) << in.error().message;
  }
  // By the other client, as `conclave txn recover` does.
  RecoveryReport recover() {
    std::vector<std::unique_ptr<Database>> databases;
    databases.push_back(cell_database(*b));
    databases.push_back(std::make_unique<FakeDatabase>(alice));
    return Recovery(*b, std::move(databases)).round().value();
  }
  std::vector<chubby::PromiseInfo> promises() { return b->list_promises().value(); }

  blocking::Handle stock;
  FakeStore alice{"alice"};
};

TEST_F(CellTest, FilesChangeWithADatabase) {
  Transaction transaction(*a);
  enlist(transaction, std::make_unique<FakeParticipant>(alice));
  auto files = txn::cell(*a);
  files->set_contents("/stock", "16", stock.stat().content_generation);
  files->create("/order", "an apple");
  enlist(transaction, std::move(files));
  EXPECT_EQ(contents("/stock"), "");
  const Ended ended = transaction.commit();
  EXPECT_EQ(ended.outcome, Outcome::committed) << ended.why;
  EXPECT_TRUE(ended.everywhere) << ended.why;
  EXPECT_EQ(contents("/stock"), "16");
  EXPECT_EQ(contents("/order"), "an apple");
  EXPECT_THAT(promises(), IsEmpty());
}

TEST_F(CellTest, AFileThatHasChangedAbortsAll) {
  Transaction transaction(*a);
  enlist(transaction, std::make_unique<FakeParticipant>(alice));
  auto files = txn::cell(*a);
  files->check("/stock", stock.stat().content_generation);
  enlist(transaction, std::move(files));
  ASSERT_TRUE(stock.set_contents("15"));
  const Ended ended = transaction.commit();
  EXPECT_EQ(ended.outcome, Outcome::aborted);
  EXPECT_THAT(ended.why, StartsWith("cell "));
  EXPECT_THAT(ended.why, HasSubstr("the node's generation (version) is not the expected one: /stock"));
  EXPECT_EQ(alice.ended.begin()->second, Decision::aborted);
  EXPECT_THAT(promises(), IsEmpty());
}

TEST_F(CellTest, ALockIsKeptIfTheTransactionCommits) {
  const auto commit = [&](std::optional<blocking::Lock>* held) {
    Transaction transaction(*a);
    auto files = txn::cell(*a);
    files->lock("/job", held);
    enlist(transaction, std::move(files));
    enlist(transaction, std::make_unique<FakeParticipant>(alice));
    return transaction.commit();
  };
  std::optional<blocking::Lock> first, second;
  EXPECT_EQ(commit(&first).outcome, Outcome::committed);
  ASSERT_TRUE(first);
  EXPECT_FALSE(first->lost());
  const Ended refused = commit(&second);
  EXPECT_EQ(refused.outcome, Outcome::aborted);
  EXPECT_THAT(refused.why, HasSubstr("the lock is held: /job"));
  first.reset();
  settle();
  alice.refuses = true;
  EXPECT_EQ(commit(&second).outcome, Outcome::aborted);
  EXPECT_FALSE(second);
  settle();
  alice.refuses = false;
  EXPECT_EQ(commit(&second).outcome, Outcome::committed) << "it was given back";
}

TEST_F(CellTest, RecoveryGivesUpWhatNobodyDecides) {
  {
    Transaction transaction(*a, {.timeout = Duration::millis(200)});
    auto files = txn::cell(*a);
    files->set_contents("/stock", "16");
    enlist(transaction, std::move(files));
    enlist(transaction, std::make_unique<FakeParticipant>(alice));
    alice.on_prepare = [&] {
      while (promises().empty()) settle();
      on_loop([&] { fake_a->expire(); });
    };
    EXPECT_EQ(transaction.commit().outcome, Outcome::undecided);
    EXPECT_EQ(txn::settle(*b, transaction.name()).value(), Outcome::aborted);
  }
  EXPECT_THAT(promises(), SizeIs(1));
  EXPECT_THAT(recover().ended, SizeIs(2));
  EXPECT_EQ(contents("/stock"), "");
  EXPECT_THAT(promises(), IsEmpty());
  EXPECT_TRUE(open(*b, "/stock").set_contents("15")) << "nobody waits any more";
}

TEST_F(CellTest, RecoveryKeepsWhatWasDecided) {
  const Ledger ledger(*a);
  const std::string name(kTransactionDigits, 'a');
  CellParticipant files(*a);
  files.set_contents("/stock", "16");
  const std::string database = files.begin({.cell = ledger.cell().value(), .transaction = name, .number = 1}).value();
  auto entry = ledger.create(name, {.timeout = Duration(), .members = {{.database = database}}});
  ASSERT_TRUE(entry);
  ASSERT_TRUE(files.prepare());
  ASSERT_EQ(ledger.decide(name, *entry, Decision::committed), Decision::committed);
  const RecoveryReport report = recover();
  ASSERT_THAT(report.ended, SizeIs(1));
  EXPECT_EQ(report.ended[0].database, database);
  EXPECT_EQ(contents("/stock"), "16");
  EXPECT_TRUE(files.end(Decision::committed)) << "its program comes too late, and finds it done";
}

TEST_F(CellTest, ADecisionThatWaitsForALostClientHoldsUpNoOther) {
  const Branch branch = {.cell = "0123456789ab", .transaction = std::string(kTransactionDigits, 'a'), .number = 1};
  ASSERT_TRUE(
      a->prepare(name_of(branch), {{.kind = chubby::Change::Kind::set_contents, .name = "/stock", .contents = "16"}}));
  const auto database = cell_database(*b);
  on_loop([&] { fake_b->jeopardize(); });  // nothing is answered
  const auto waits = database->end(branch, Decision::committed, false);
  ASSERT_TRUE(waits) << waits.error().message;
  EXPECT_FALSE(*waits);
  on_loop([&] { fake_b->make_safe(); });
  settle();
  EXPECT_EQ(contents("/stock"), "16");
  EXPECT_TRUE(database->end(branch, Decision::committed, false).value());
}

TEST_F(CellTest, RecoveryLeavesAloneWhatOthersHavePromised) {
  ASSERT_TRUE(a->prepare("mine", {{.name = "/stock"}}));
  EXPECT_THAT(recover().foreign, SizeIs(1));
  EXPECT_THAT(promises(), SizeIs(1));
}

}  // namespace
}  // namespace conclave::txn::cell_test
