#include "client/blocking/txn/transaction.h"

#include <deque>

#include "client/blocking/txn/testing/two_stores.h"
#include "commit/machine.h"

namespace conclave::txn::transaction_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

using TransactionTest = TwoStoresTest;

TEST_F(TransactionTest, AllCommit) {
  const Ended ended = begin()->commit();
  EXPECT_EQ(ended.outcome, Outcome::committed);
  EXPECT_TRUE(ended.everywhere);
  EXPECT_THAT(ends(alice), ElementsAre(Decision::committed));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::committed));
  EXPECT_THAT(records(), IsEmpty());
}

TEST_F(TransactionTest, OneThatRefusesAbortsAll) {
  bob.refuses = true;
  const Ended ended = begin()->commit();
  EXPECT_EQ(ended.outcome, Outcome::aborted);
  EXPECT_EQ(ended.why, "bob: refused");
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted));
  EXPECT_THAT(records(), IsEmpty());
}

// What the coordinator of Paxos Commit does (src/commit), when the participants answer so and `chosen` is what the cell
// has in the end. Every run of that machine is explored.
Ended by_paxos_commit(const std::vector<bool>& ready, Outcome chosen, const std::vector<bool>& done) {
  const auto machine =
      commit::make_machine(commit::Protocol::paxos_commit, {.self = commit::kCoordinator, .participants = 2}, {}, {});
  std::deque<decltype(commit::Event::body)> events = {commit::Begin()};
  bool everywhere = false;
  for (; !events.empty(); events.pop_front()) {
    const commit::Output output = machine->step({.now = {}, .body = events.front()});
    everywhere = everywhere || output.finished;
    if (output.propose) {
      EXPECT_EQ(*output.propose, Decision::committed);
      events.emplace_back(commit::Chosen{chosen == Outcome::committed ? Decision::committed : Decision::aborted});
    }
    for (const auto& [to, message] : output.send) {
      const bool yes = (message == commit::Message::request ? ready : done)[to.value - 1u];
      const auto answer = message == commit::Message::request ? commit::Message::ready : commit::Message::done;
      if (yes) events.emplace_back(commit::Received{to, answer});
      if (!yes && message == commit::Message::request)
        events.emplace_back(commit::Received{to, commit::Message::abort});
    }
  }
  const bool committed = machine->memory().state == commit::State::commit;
  return {.outcome = committed ? Outcome::committed : Outcome::aborted, .everywhere = everywhere};
}

TEST_F(TransactionTest, TheStepsAreThoseOfPaxosCommit) {
  for (unsigned run = 0; run < 16; ++run) {
    SCOPED_TRACE(run);
    const bool alice_refuses = (run & 1) != 0, bob_refuses = (run & 2) != 0;
    const bool somebody_aborts = (run & 4) != 0, bob_breaks = (run & 8) != 0;
    if (bob_refuses && bob_breaks) continue;  // it breaks when it has prepared
    alice.refuses = alice_refuses;
    bob.refuses = bob_refuses;
    bob.breaks_after_prepare = bob_breaks;
    const auto transaction = begin();
    alice.on_prepare = [&] {
      if (somebody_aborts) (void)txn::settle(*b, transaction->name());
    };
    const Ended ended = transaction->commit();
    const Ended expected = by_paxos_commit(
        {!alice_refuses, !bob_refuses}, somebody_aborts ? Outcome::aborted : Outcome::committed, {true, !bob_breaks});
    EXPECT_EQ(ended.outcome, expected.outcome);
    EXPECT_EQ(ended.everywhere, expected.everywhere);
    EXPECT_EQ(records().size(), expected.everywhere ? 0u : 1u);
    round(recovery({&alice, &bob}, {.kept = Duration()}));
    round(recovery({&alice, &bob}, {.kept = Duration()}));
  }
}

TEST_F(TransactionTest, NobodyPreparesWithoutARecord) {
  const auto transaction = begin({.timeout = Duration::millis(200)});
  on_loop([&] { fake_a->expire(); });
  alice.on_prepare = bob.on_prepare = [] { ADD_FAILURE() << "prepared"; };
  const Ended ended = transaction->commit();
  EXPECT_EQ(ended.outcome, Outcome::aborted);
  EXPECT_TRUE(ended.everywhere);
  EXPECT_THAT(ended.why, HasSubstr("session expired"));
}

TEST_F(TransactionTest, OnlyADatabaseThatDoesNotAnswerIsInterrupted) {
  const auto transaction = begin({.timeout = Duration::millis(200)});
  bob.on_prepare = [&] { stage.give_way([&] { return bob.interrupted.load(); }); };
  const Ended ended = transaction->commit();
  EXPECT_EQ(ended.outcome, Outcome::aborted);
  EXPECT_TRUE(ended.everywhere) << ended.why;
  EXPECT_FALSE(alice.interrupted);
}

// A lost program must not have it in its cache: then nobody could change it until its session has ended.
TEST_F(TransactionTest, WhoMakesARecordDoesNotReadIt) {
  const auto made = Ledger(*a).create(std::string(kTransactionDigits, 'a'), {.members = {{.database = "alice"}}});
  ASSERT_TRUE(made);
  EXPECT_EQ(made->file.get_contents().error().code, chubby::CallCode::wrong_mode);
}

TEST_F(TransactionTest, WhoeverDecidesFirstIsRight) {
  const auto transaction = begin();
  alice.on_prepare = [&] { EXPECT_EQ(txn::settle(*b, transaction->name()).value(), Outcome::aborted); };
  const Ended ended = transaction->commit();
  EXPECT_EQ(ended.outcome, Outcome::aborted);
  EXPECT_THAT(ended.why, HasSubstr("another process aborted it"));
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::aborted));
}

TEST_F(TransactionTest, WithoutTheCellNothingIsDecidedAndOthersEndIt) {
  const auto transaction = begin({.timeout = Duration::millis(200)});
  bob.on_prepare = [&] {
    stage.sleep(Duration::millis(10));  // The program has read the history by then.
    on_loop([&] { fake_a->expire(); });
  };
  const Ended ended = transaction->commit();
  EXPECT_EQ(ended.outcome, Outcome::undecided);
  EXPECT_THAT(alice.prepared, SizeIs(1)) << "it keeps its promise";
  EXPECT_EQ(txn::settle(*b, transaction->name()).value(), Outcome::aborted);
  round(recovery({&alice, &bob}));
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::aborted));
  EXPECT_THAT(records(), IsEmpty());
}

TEST_F(TransactionTest, WhatWasCommittedIsCommittedEverywhereInTheEnd) {
  bob.breaks_after_prepare = true;
  const auto transaction = begin();
  const Ended ended = transaction->commit();
  EXPECT_EQ(ended.outcome, Outcome::committed);
  EXPECT_FALSE(ended.everywhere);
  EXPECT_THAT(ends(bob), IsEmpty());

  const auto without_bob = recovery({&alice}, {.kept = Duration()});
  const RecoveryReport first = round(without_bob);
  EXPECT_THAT(first.ended, SizeIs(1)) << "alice has none any more";
  EXPECT_THAT(first.left, SizeIs(1));
  round(without_bob);
  EXPECT_THAT(records(), SizeIs(1)) << "somebody needs it";

  // The cell in memory has no clock: its files are of 1970.
  const auto with_bob = recovery({&bob}, {.kept = Duration::seconds(int64_t{100} * 365 * 86'400)});
  EXPECT_THAT(round(with_bob).ended, SizeIs(1));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::committed));
  round(with_bob);
  EXPECT_THAT(records(), SizeIs(1)) << "its program may still ask";
  EXPECT_EQ(txn::settle(*b, transaction->name()).value(), Outcome::committed);
  round(without_bob);
  EXPECT_THAT(records(), IsEmpty());
}

TEST_F(TransactionTest, RollsBackWhatIsNotCommitted) {
  begin().reset();
  EXPECT_THAT(alice.prepared, IsEmpty());
  const auto transaction = begin();
  transaction->roll_back();
  EXPECT_EQ(transaction->commit().outcome, Outcome::aborted);
  EXPECT_THAT(records(), IsEmpty());
}

TEST_F(TransactionTest, ASecondCommitReturnsTheFirstResult) {
  const auto committed = begin(), refused = begin();
  ASSERT_EQ(committed->commit().outcome, Outcome::committed);
  committed->roll_back();
  EXPECT_EQ(committed->commit().outcome, Outcome::committed);
  EXPECT_TRUE(committed->commit().everywhere);
  bob.refuses = true;
  ASSERT_EQ(refused->commit().outcome, Outcome::aborted);
  EXPECT_EQ(refused->commit().why, "bob: refused");
}

TEST_F(TransactionTest, RecoveryWaitsForTheTimeOfAProgram) {
  const auto patient = recovery({&alice, &bob});
  const auto transaction = begin({.timeout = Duration::millis(300)});
  bob.on_prepare = [&] {
    const RecoveryReport report = round(patient);
    EXPECT_THAT(report.open, ElementsAre(transaction->name()));
    EXPECT_THAT(report.ended, IsEmpty());
  };
  EXPECT_EQ(transaction->commit().outcome, Outcome::committed);
}

TEST_F(TransactionTest, RecoveryAbortsWhatIsOverdueOrHasNoRecord) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string open(kTransactionDigits, 'a'), gone(kTransactionDigits, 'b');
  const Record record = {.timeout = Duration(), .members = {{.database = "alice"}, {.database = "bob"}}};
  ASSERT_TRUE(Ledger(*a).create(open, record));
  alice.prepared = {name_of({.cell = ours, .transaction = open, .number = 1}),
                    name_of({.cell = ours, .transaction = gone, .number = 1})};
  const RecoveryReport report = round(recovery({&alice}));
  EXPECT_THAT(report.ended, SizeIs(2));
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted, Decision::aborted));
  ASSERT_THAT(report.left, SizeIs(1));
  EXPECT_EQ(report.left[0].database, "bob");
  EXPECT_THAT(records(), ElementsAre(open)) << "bob was not given, and may hold a branch";
  round(recovery({&bob}));
  EXPECT_THAT(records(), IsEmpty());
}

TEST_F(TransactionTest, AnAbortKeepsItsRecordWhileABranchMayBePrepared) {
  alice.refuses = bob.breaks_after_prepare = true;
  const auto transaction = begin();
  EXPECT_EQ(transaction->commit().outcome, Outcome::aborted);
  round(recovery({&alice}));
  EXPECT_THAT(records(), ElementsAre(transaction->name()));
  round(recovery({&bob}));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::aborted));
  EXPECT_THAT(records(), IsEmpty());
}

// Its program cannot end it any more, so nobody waits for the time-out.
TEST_F(TransactionTest, RecoveryEndsAtOnceWhatALostConnectionHasPrepared) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  const Record record = {.timeout = Duration::seconds(100), .members = {{.database = "alice"}, {.database = "bob"}}};
  ASSERT_TRUE(Ledger(*a).create(name, record));
  alice.prepared = {name_of({.cell = ours, .transaction = name, .number = 1})};
  bob.prepared = {name_of({.cell = ours, .transaction = name, .number = 2})};
  const auto service = recovery({&alice, &bob});
  EXPECT_THAT(round(service).open, ElementsAre(name));
  bob.abandoned = bob.prepared;
  EXPECT_THAT(round(service).ended, SizeIs(2));
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted));
  EXPECT_THAT(records(), IsEmpty());
}

// A machine that is lost with its program leaves connections open: nothing tells of it but time.
TEST_F(TransactionTest, NothingStaysPreparedForFiveSeconds) {
  const Duration between = Duration::millis(500);  // rounds, as docs/addons/transactions.md has it
  EXPECT_LT((between + Options().timeout + between).ms(), 4'500);
  EXPECT_LE(RecoveryOptions().patience.ms(), Options().timeout.ms()) << "until a connection in the way is closed";

  const auto service = recovery({&alice, &bob}, {.patience = Duration::millis(100)});
  round(service);
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  const Record record = {.timeout = Duration::millis(100), .members = {{.database = "alice"}, {.database = "bob"}}};
  ASSERT_TRUE(Ledger(*a).create(name, record));
  alice.prepared = alice.held = {name_of({.cell = ours, .transaction = name, .number = 1})};
  const auto seen = stage.now();
  const auto waited = [&] { return stage.now() - seen; };
  EXPECT_THAT(round(service).open, ElementsAre(name)) << "seen for the first time";
  RecoveryReport report = round(service);
  while (report.ended.empty() && waited() < Duration::seconds(20)) {
    EXPECT_THAT(report.open, ElementsAre(name));
    stage.sleep(Duration::millis(10));
    report = round(service);
  }
  EXPECT_GE(waited(), Duration::millis(100)) << "its program has that time";
  EXPECT_THAT(report.ended, SizeIs(2)) << "bob confirms that it has no branch";
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted));
}

// Most likely its program is at it: who reads the record then stands in its way.
TEST_F(TransactionTest, RecoveryLeavesAloneWhatHasJustBegun) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  const auto service = recovery({&alice});
  round(service);
  alice.prepared = {name_of({.cell = ours, .transaction = name, .number = 1})};
  EXPECT_THAT(round(service).open, ElementsAre(name));
  EXPECT_THAT(round(service).ended, SizeIs(1));
}

TEST_F(TransactionTest, ADatabaseThatNeverAnswersHoldsUpNobody) {
  bool answers = false;
  alice.on_recovery = [&] { stage.give_way([&] { return answers; }); };
  const std::string ours = Ledger(*a).cell().value();
  const std::string name = name_of({.cell = ours, .transaction = std::string(kTransactionDigits, 'b'), .number = 1});
  alice.prepared = bob.prepared = {name};
  const auto service = recovery({&alice, &bob}, {.answer = Duration::millis(200)});
  const RecoveryReport report = round(service);
  EXPECT_THAT(ends(bob), ElementsAre(Decision::aborted));
  ASSERT_THAT(report.troubles, SizeIs(1));
  EXPECT_EQ(report.troubles[0].why, "the database does not answer");
  answers = true;
  round(service);
  EXPECT_THAT(ends(alice), ElementsAre(Decision::aborted)) << "what it has told since then counts";
}

// A single run gives a database 30 s to answer.
TEST_F(TransactionTest, AHungDatabaseDelaysOneRoundByASecond) {
  bool answers = false;
  alice.on_recovery = [&] { stage.give_way([&] { return answers; }); };
  const std::string ours = Ledger(*a).cell().value();
  bob.prepared = {name_of({.cell = ours, .transaction = std::string(kTransactionDigits, 'b'), .number = 1})};
  const auto single = recovery({&alice, &bob}, {.answer = Duration::seconds(30)});
  const Instant start = stage.now();
  for (int i = 0; i < 5; ++i) {
    const RecoveryReport report = round(single);
    EXPECT_TRUE(report.is_partial);
    EXPECT_THAT(report.troubles, IsEmpty());
  }
  EXPECT_THAT(ends(bob), ElementsAre(Decision::aborted));
  EXPECT_LT(stage.now() - start, Duration::millis(1'100));
  stage.sleep(Duration::seconds(30));
  const RecoveryReport report = round(single);
  EXPECT_FALSE(report.is_partial);
  EXPECT_THAT(report.troubles, SizeIs(1));
  answers = true;
}

TEST_F(TransactionTest, ADatabaseThatIsSlowerThanARoundStillConfirmsItsBranches) {
  bob.breaks_after_prepare = true;
  ASSERT_FALSE(begin()->commit().everywhere);
  bob.on_recovery = bob.on_recovery_end = [&] { stage.sleep(Duration::seconds(2)); };
  const auto single = recovery({&alice, &bob}, {.kept = Duration(), .answer = Duration::seconds(30)});
  for (int i = 0; i < 40; ++i) {
    EXPECT_THAT(round(single).troubles, IsEmpty());
    stage.sleep(Duration::millis(200));
  }
  EXPECT_THAT(ends(bob), ElementsAre(Decision::committed));
  EXPECT_THAT(records(), IsEmpty());
}

// It may have forgotten that something was committed. What it still knows holds.
TEST_F(TransactionTest, WhatWasPreparedBeforeARestoreIsLeftToPeople) {
  const std::string former = Ledger(*a).cell().value();
  const std::string known(kTransactionDigits, 'a'), forgotten(kTransactionDigits, 'b');
  ASSERT_TRUE(Ledger(*a).create(known, {.state = Decision::committed, .members = {{.database = "bob"}}}));
  alice.prepared = {name_of({.cell = former, .transaction = forgotten, .number = 1})};
  bob.prepared = {name_of({.cell = former, .transaction = known, .number = 1})};
  const auto notices = recovery({&alice}, {.restore_leap = 1});  // of generations; for a cell many epochs
  EXPECT_THAT(round(notices).open, ElementsAre(forgotten));
  EXPECT_NE(Ledger(*a).cell().value(), former);
  // The backup had it as open.
  ASSERT_TRUE(Ledger(*a).create(forgotten, {.timeout = Duration(), .members = {{.database = "alice"}}}));
  EXPECT_EQ(txn::settle(*b, forgotten).value(), Outcome::unknown);

  const RecoveryReport report = round(recovery({&alice, &bob}));
  ASSERT_THAT(report.troubles, SizeIs(1));
  EXPECT_THAT(report.troubles[0].why, HasSubstr("was restored from a backup"));
  EXPECT_THAT(alice.prepared, SizeIs(1));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::committed));
}

// Alice came back from a backup, and bob has another name since then.
TEST_F(TransactionTest, WhatIsPreparedHasNotEndedWhateverTheRecordSays) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  const Record record = {.state = Decision::committed,
                         .timeout = Duration(),
                         .members = {{.database = "alice", .ended = true}, {.database = "bob before"}}};
  ASSERT_TRUE(Ledger(*a).create(name, record));
  alice.prepared = {name_of({.cell = ours, .transaction = name, .number = 1})};
  bob.prepared = {name_of({.cell = ours, .transaction = name, .number = 2})};
  const RecoveryReport report = round(recovery({&alice, &bob}));
  EXPECT_THAT(report.ended, SizeIs(2));
  EXPECT_THAT(report.left, SizeIs(1)) << "nobody can say that there is none under the name of before";
  EXPECT_THAT(ends(alice), ElementsAre(Decision::committed));
  EXPECT_THAT(ends(bob), ElementsAre(Decision::committed));
}

// A clone, a disk snapshot, a machine image.
TEST_F(TransactionTest, ACopyOfADatabaseIsRefusedBesideIt) {
  FakeStore copy("alice");
  alice.run = "1";
  copy.run = "2";
  const auto transaction = begin();
  const auto in = transaction->enlist(std::make_unique<FakeParticipant>(copy));
  ASSERT_FALSE(in);
  EXPECT_THAT(in.error().message, HasSubstr("called alice, because one is a copy of the other"));
  copy.run = "1";
  EXPECT_TRUE(transaction->enlist(std::make_unique<FakeParticipant>(copy))) << "another connection to the same one";
  EXPECT_EQ(transaction->commit().outcome, Outcome::committed);
}

TEST_F(TransactionTest, WhatACopyDoesNotHaveMayBePreparedAtTheOther) {
  FakeStore copy("alice");
  alice.run = "1";
  copy.run = "2";
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  ASSERT_TRUE(Ledger(*a).create(name, {.state = Decision::committed, .members = {{.database = "alice"}}}));
  copy.prepared = {name_of({.cell = ours, .transaction = name, .number = 1})};
  const auto service = recovery({&alice, &copy}, {.kept = Duration()});
  copy.answers = false;
  EXPECT_THAT(round(service).left, SizeIs(1)) << "it may be a copy, or not";
  round(service);
  EXPECT_THAT(records(), ElementsAre(name));
  copy.answers = true;
  const RecoveryReport report = round(service);
  ASSERT_THAT(report.left, SizeIs(1));
  EXPECT_THAT(report.left[0].why, HasSubstr("one is a copy"));
  EXPECT_THAT(ends(copy), ElementsAre(Decision::committed));
  copy.answers = false;
  round(service);
  EXPECT_THAT(records(), ElementsAre(name)) << "until people say which is which";
}

// As releases before have let them take part.
TEST_F(TransactionTest, TwoPartsOfOneNameMayBeAtCopies) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string name(kTransactionDigits, 'a');
  const Record record = {.state = Decision::committed, .members = {{.database = "alice"}, {.database = "alice"}}};
  ASSERT_TRUE(Ledger(*a).create(name, record));
  alice.prepared = {name_of({.cell = ours, .transaction = name, .number = 1})};
  const auto service = recovery({&alice}, {.kept = Duration()});
  const RecoveryReport report = round(service);
  EXPECT_THAT(report.ended, SizeIs(1));
  ASSERT_THAT(report.left, SizeIs(1));
  EXPECT_THAT(report.left[0].why, HasSubstr("two databases of the transaction have the same name"));
  round(service);
  EXPECT_THAT(records(), ElementsAre(name));
}

TEST_F(TransactionTest, RecoveryLeavesAloneWhatIsOfOthers) {
  const std::string other_cell(kCellDigits, '0');
  alice.prepared = {"backup-17",
                    name_of({.cell = other_cell, .transaction = std::string(kTransactionDigits, 'c'), .number = 1})};
  const RecoveryReport report = round(recovery({&alice}));
  EXPECT_THAT(report.foreign, SizeIs(2));
  EXPECT_THAT(report.ended, IsEmpty());
  EXPECT_THAT(alice.prepared, SizeIs(2));
}

// MariaDB: nobody else can end a branch while the connection lives on which it was prepared.
TEST_F(TransactionTest, RecoveryClosesAConnectionThatHoldsABranchForLong) {
  const std::string ours = Ledger(*a).cell().value();
  const std::string name = name_of({.cell = ours, .transaction = std::string(kTransactionDigits, 'd'), .number = 1});
  alice.prepared = {name};
  alice.held = {name};
  EXPECT_THAT(round(recovery({&alice})).left, SizeIs(1));
  EXPECT_THAT(round(recovery({&alice}, {.patience = Duration()})).ended, SizeIs(1));
}

TEST_F(TransactionTest, ADatabaseThatDoesNotAnswerIsNamedAndHoldsUpNobody) {
  alice.answers = false;
  const RecoveryReport report = round(recovery({&alice, &bob}));
  ASSERT_THAT(report.troubles, SizeIs(1));
  EXPECT_EQ(report.troubles[0].why, "the server is gone");
}

TEST_F(TransactionTest, AFileThatIsNoRecordIsNamed) {
  const std::string name(kTransactionDigits, 'e');
  ASSERT_TRUE(Ledger(*a).cell());
  open(*a, "/txn/" + name);
  const RecoveryReport report = round(recovery({}));
  ASSERT_THAT(report.troubles, SizeIs(1));
  EXPECT_EQ(report.troubles[0].where, name);
  EXPECT_EQ(code(txn::settle(*b, "../x")), "bad argument");
}

}  // namespace
}  // namespace conclave::txn::transaction_test
