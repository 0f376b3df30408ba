// Changes that are promised first and made later, as clients of the lock service ask for them.
#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby::promise_calls_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class PromiseCallsTest : public ChubbyTest {
 protected:
  void SetUp() override { lead(); }
  static wire::Change change(wire::Change::Kind kind, std::string path, std::string contents = "") {
    wire::Change out;
    out.set_kind(kind);
    out.set_path(std::move(path));
    out.set_contents(std::move(contents));
    return out;
  }
  static wire::Call prepare_call(std::string name, const std::vector<wire::Change>& changes) {
    wire::Call out;
    out.mutable_prepare()->set_name(std::move(name));
    for (const wire::Change& one : changes) *out.mutable_prepare()->add_changes() = one;
    return out;
  }
  static wire::Call decide_call(std::string name, bool commit) {
    wire::Call out;
    out.mutable_decide()->set_name(std::move(name));
    out.mutable_decide()->set_commit(commit);
    return out;
  }
  static std::vector<std::string> promises(TestClient& client) {
    wire::Call call;
    call.mutable_list_promises();
    std::vector<std::string> names;
    const wire::Reply reply = client.call(std::move(call));
    for (const auto& promise : reply.promises().promises()) names.push_back(promise.name());
    return names;
  }
};

TEST_F(PromiseCallsTest, SeveralFilesChangeTogether) {
  TestClient one = client(), two = client();
  one.make(1, "/a", "1");
  one.make_directory(2, "/d");
  EXPECT_EQ(one.call(prepare_call("t", {change(wire::Change::SET_CONTENTS, "/a", "2"),
                                        change(wire::Change::CREATE, "/d/new", "text")}))
                .code(),
            wire::OK);
  EXPECT_THAT(promises(two), ElementsAre("t"));
  EXPECT_EQ(contents("/a"), "1");
  two.open(1, "/a");
  EXPECT_EQ(two.get(1).contents().contents(), "1") << "reads do not wait";
  const uint64_t waits = two.ask(TestClient::set_call(1, "3"));
  const auto written = write(state::SetDataRequest{.path = "/a", .data = "4"});
  EXPECT_FALSE(two.code(waits));
  EXPECT_FALSE(*written) << "nor do ZooKeeper's clients change it";

  // Those who have the old contents cached are told first.
  const uint64_t decided = one.ask(decide_call("t", true));
  while (two.heed() || one.heed()) {
  }
  EXPECT_EQ(one.code(decided), wire::OK);
  EXPECT_EQ(contents("/d/new"), "text");
  EXPECT_EQ(two.code(waits), wire::OK);
  EXPECT_EQ(*written, state::Code::ok);
  EXPECT_THAT(promises(two), ElementsAre());
}

TEST_F(PromiseCallsTest, ALongPrepareIsReadInSlicesAndKeepsItsPlaceInItsSession) {
  TestClient one = client();
  one.make(1, "/a", "1");
  std::vector<wire::Change> changes{change(wire::Change::SET_CONTENTS, "/a", "2")};
  for (int n = 0; n < 5000; ++n) changes.push_back(change(wire::Change::CREATE, "/" + std::to_string(n)));
  const size_t submitted = replica.requests.size();
  const uint64_t first = one.ask(prepare_call("t", changes), /*run=*/false);
  EXPECT_EQ(replica.requests.size(), submitted);
  const uint64_t second = one.ask(prepare_call("u", {change(wire::Change::CREATE, "/b")}), /*run=*/false);
  const uint64_t write = one.ask(TestClient::set_call(1, "3"));
  EXPECT_EQ(one.code(first), wire::OK);
  EXPECT_EQ(one.code(second), wire::OK);
  EXPECT_FALSE(one.code(write));
  EXPECT_EQ(one.call(decide_call("u", true)).code(), wire::OK);
  EXPECT_FALSE(exists("/4999"));
}

TEST_F(PromiseCallsTest, ADecisionOvertakesWhatWaitsForIt) {
  TestClient one = client();
  one.make(1, "/a", "1");
  ASSERT_EQ(one.call(prepare_call("t", {change(wire::Change::SET_CONTENTS, "/a", "2")})).code(), wire::OK);
  const uint64_t waits = one.ask(TestClient::set_call(1, "3"));
  EXPECT_EQ(one.call(decide_call("t", true)).code(), wire::OK);
  EXPECT_EQ(one.code(waits), wire::OK);
  EXPECT_EQ(contents("/a"), "3");
  EXPECT_EQ(one.call(decide_call("t", true)).code(), wire::NO_NODE);
}

// Which is decided by a write of the same session, while another part of its program waits for that.
TEST_F(PromiseCallsTest, TheRecordOfATransactionIsWrittenAheadOfWhatWaitsForIt) {
  TestClient one = client();
  one.make(1, "/a", "1");
  one.make_directory(2, "/txn");
  one.make_directory(4, "/mine");  // where programs may keep their records, too
  const auto make = [&](uint64_t handle, const std::string& path) {
    return one.make(handle, path, "open").opened().stat().content_generation();
  };
  const uint64_t open = make(3, "/txn/0123456789abcdef01234567"), mine = make(5, "/mine/0123456789abcdef01234567");
  ASSERT_EQ(one.call(prepare_call("t", {change(wire::Change::SET_CONTENTS, "/a", "2")})).code(), wire::OK);
  const uint64_t waits = one.ask(TestClient::set_call(1, "3"));
  EXPECT_EQ(one.set(3, "committed", open).code(), wire::OK);
  EXPECT_EQ(one.set(5, "conclave transaction 1\nstate committed\n", mine).code(), wire::OK);
  EXPECT_FALSE(one.code(waits));
  EXPECT_EQ(one.call(decide_call("t", true)).code(), wire::OK);
  EXPECT_EQ(one.code(waits), wire::OK) << "no later number has made it too late";
}

TEST_F(PromiseCallsTest, ANewMasterKeepsThePromisesOfTheFormerOne) {
  TestClient one = client();
  one.make(1, "/a", "1");
  ASSERT_EQ(one.call(prepare_call("t", {change(wire::Change::SET_CONTENTS, "/a", "2")})).code(), wire::OK);
  fail_over();
  TestClient again = come_back(one);
  const auto written = write(state::SetDataRequest{.path = "/a", .data = "4"});
  EXPECT_FALSE(*written);
  EXPECT_EQ(again.call(decide_call("t", false)).code(), wire::OK);
  EXPECT_EQ(*written, state::Code::ok);
}

// The parameter is the number of handles that are reopened first. Many of them take several turns.
class DecisionAfterElectionTest : public PromiseCallsTest, public testing::WithParamInterface<uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Handles, DecisionAfterElectionTest, testing::Values(0, 900));

TEST_P(DecisionAfterElectionTest, TheRecordDoesNotWaitForAWriteFromTheFormerMastership) {
  TestClient one = client();
  one.make(1, "/a", "1");
  one.make_directory(2, "/txn");
  const std::string path = "/txn/0123456789abcdef01234567";
  const wire::Opened record = one.make(3, path, "open").opened();
  wire::Call reopen;
  for (uint64_t n = 0; n < GetParam(); ++n) {
    *reopen.mutable_reopen()->add_handles() = one.open(10 + n, "/a").opened().handle();
  }
  *reopen.mutable_reopen()->add_handles() = record.handle();
  ASSERT_EQ(one.call(prepare_call("t", {change(wire::Change::SET_CONTENTS, "/a", "2")})).code(), wire::OK);
  replica.hold = true;
  one.ask(TestClient::set_call(1, "3"));
  replica.put_aside();
  replica.hold = false;
  fail_over();
  replica.bring_back();  // The write now waits for the decision.
  TestClient again = come_back(one);
  wire::Call decision = TestClient::set_call(3, "committed");
  decision.mutable_set_contents()->set_generation(record.stat().content_generation());
  executor.jobs().set_slice(Duration::micros(20));
  again.ask(reopen, /*run=*/false);
  again.ask(decision, /*run=*/false);
  executor.run();
  EXPECT_EQ(contents(path), "committed");
  EXPECT_EQ(contents("/a"), "1");
}

TEST_F(PromiseCallsTest, ARefusalSaysWhatIsInTheWay) {
  TestClient one = client();
  const uint64_t generation = one.make(1, "/a", "1").opened().stat().content_generation();
  one.make_directory(2, "/d");
  const auto refused = [&](const wire::Change& wrong) {
    const wire::Reply reply = one.call(prepare_call("t", {change(wire::Change::CREATE, "/new"), wrong}));
    return fmt::format("{} {}", wire::Code_Name(reply.code()), reply.message());
  };
  EXPECT_EQ(refused(change(wire::Change::CREATE, "/a")), "NODE_EXISTS /a");
  EXPECT_EQ(refused(change(wire::Change::DELETE, "/none")), "NO_NODE /none");
  EXPECT_EQ(refused(change(wire::Change::SET_CONTENTS, "/d", "x")), "NOT_A_FILE /d");
  EXPECT_EQ(refused(change(wire::Change::SET_CONTENTS, "/a", std::string((256 << 10) + 1, 'x'))), "TOO_LARGE /a");
  EXPECT_THAT(refused(change(wire::Change::SET_CONTENTS, "/zookeeper/config", "x")), HasSubstr("system nodes"));
  wire::Change stale = change(wire::Change::CHECK, "/a");
  stale.set_generation(generation + 1);
  EXPECT_EQ(refused(stale), "GENERATION_MISMATCH /a");
  stale.set_generation(generation);
  EXPECT_EQ(refused(stale), "OK ");
  EXPECT_EQ(one.call(prepare_call("u", {change(wire::Change::DELETE, "/a")})).message(),
            "/a: the file or directory is locked by another transaction");
  EXPECT_EQ(one.call(prepare_call("t", {change(wire::Change::DELETE, "/a")})).message(),
            "a prepared transaction with this name already exists");
  EXPECT_EQ(one.call(prepare_call("", {change(wire::Change::DELETE, "/d")})).code(), wire::BAD_ARGUMENT);
  EXPECT_EQ(one.call(prepare_call("a/b", {change(wire::Change::DELETE, "/d")})).code(), wire::BAD_ARGUMENT);
  EXPECT_EQ(one.call(prepare_call("u", {})).code(), wire::BAD_ARGUMENT);
}

TEST_F(PromiseCallsTest, ACellThatWouldNotKeepPromisesMakesNone) {
  TestClient one = client();
  replica.hold = true;
  const uint64_t asked = one.ask(prepare_call("t", {change(wire::Change::CREATE, "/a")}));
  replica.fail_held(0, state::Code::unimplemented);
  executor.run();
  const auto reply = one.reply(asked);
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->code(), wire::BAD_ARGUMENT);
  EXPECT_THAT(reply->message(), HasSubstr("all replicas"));
}

// RP-02: the promise is made once, and the answer is the same.
TEST_F(PromiseCallsTest, APrepareThatIsSentAgainIsAnsweredAgain) {
  TestClient one = client();
  wire::Call call = prepare_call("t", {change(wire::Change::CREATE, "/a")});
  ASSERT_EQ(one.call(call).code(), wire::OK);
  call.set_number(one.last_call);
  one.send_call(std::move(call));
  EXPECT_EQ(one.code(one.last_call), wire::OK);
}

}  // namespace
}  // namespace conclave::frontend::chubby::promise_calls_test
