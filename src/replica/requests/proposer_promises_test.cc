// What waits for the decision about promised changes (PrepareRequest): as what the gate holds, it holds up nobody else.
#include <gtest/gtest.h>

#include "replica/testing/proposer.h"

namespace conclave::replica::proposer_promises_test {
namespace {

const state::Identities kWho = {{"digest", "alice:x"}};

class ProposerPromisesTest : public ProposerTest {
 protected:
  static state::Request of_session(int64_t session, state::RequestBody body) {
    return {.session = SessionId(session), .identities = kWho, .body = std::move(body), .guard = {}, .call = {}};
  }
  static state::Request of_local_session(int64_t session, state::RequestBody body) {
    state::Request request = of_session(0, std::move(body));
    name_local_session(SessionId(session), &request.identities);
    return request;
  }
  static state::SetDataRequest set_data(std::string path, Bytes data) {
    return {.path = std::move(path), .data = std::move(data)};
  }
  static state::DecideRequest decide(bool commit) { return {.name = "one", .commit = commit}; }
  void ask(const std::vector<state::Request>& requests) {
    proposer.take(kPeer, from_peer(next_, requests));
    next_ += requests.size();
    settle();
  }
  Bytes data(std::string_view path) { return Bytes(service.get(path, state::super_identities())->data); }
  void SetUp() override {
    begin();
    for (const char* path : {"/a", "/b"}) ask({create(path)});
    for (const int64_t session : {7, 8}) ask({open_session(SessionId(session), 60'000)});
    ask({of_session(
        7, state::PrepareRequest{.name = "one", .changes = {{set_data("/a", "promised")}}, .contents = {Zxid()}})});
    ASSERT_TRUE(service.exists("/txn/held/one"));
  }

 private:
  uint64_t next_ = 1;
};

TEST_F(ProposerPromisesTest, M5_OthersWaitForTheDecisionWithTheirLineAlone) {
  ask({of_session(8, set_data("/a", "8")), of_session(8, set_data("/b", "8")), of_session(7, set_data("/b", "7"))});
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(data("/b"), "7");
  EXPECT_EQ(proposer.figures().held, 2u);
  ask({of_session(7, decide(true))});
  EXPECT_EQ(service.stat("/a", {})->version, 2) << "first what was promised";
  EXPECT_EQ(data("/a"), "8");
  EXPECT_EQ(data("/b"), "8");
  EXPECT_EQ(proposer.figures().held, 0u);
}

TEST_F(ProposerPromisesTest, M5_ManyThatWaitGoOnInTheirOrder) {
  ask({of_session(8, set_data("/a", "first")), of_session(7, set_data("/a", "second")),
       of_local_session(1, set_data("/a", "third"))});
  ask({of_session(7, decide(false))});
  EXPECT_EQ(service.stat("/a", {})->version, 3);
  EXPECT_EQ(data("/a"), "third");
}

TEST_F(ProposerPromisesTest, M7_WhatWaitsForADecisionIsGivenUpWhenItsClientIsBack) {
  ask({of_session(8, set_data("/a", "8")), of_local_session(1, set_data("/a", "1")), resume_session(SessionId(8))});
  EXPECT_EQ(proposer.figures().held, 1u);
  now = now + Duration::seconds(61);
  tick();  // the other one has waited for long enough
  settle();
  EXPECT_EQ(proposer.figures().held, 0u);
  ask({of_session(7, decide(false))});
  EXPECT_EQ(data("/a"), "");
}

// Else it would wait for itself.
TEST_F(ProposerPromisesTest, M5_ADecisionDoesNotWaitBehindWhatItsSessionAskedFor) {
  ask({of_session(7, set_data("/a", "own")), of_session(7, decide(true))});
  EXPECT_EQ(data("/a"), "own");
}

TEST_F(ProposerPromisesTest, M5_NorDoesTheRecordOfATransaction) {
  const std::string path = "/txn/0123456789abcdef01234567";
  ask({create(path)});
  state::Request record = of_session(7, set_data(path, "committed"));
  const auto stat = service.stat(path, {});
  record.guard = {.path = path, .instance = stat->czxid, .content = stat->mzxid};
  ask({of_session(7, set_data("/a", "own")), record});
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(data(path), "committed");
}

TEST_F(ProposerPromisesTest, M5_LocalSessionsDoNotWaitForEachOther) {
  ask({of_local_session(1, set_data("/a", "1")), of_local_session(2, set_data("/b", "2")),
       of_local_session(1, set_data("/b", "1"))});
  EXPECT_EQ(data("/b"), "2");
  ask({of_session(7, decide(false))});
  EXPECT_EQ(data("/a"), "1");
  EXPECT_EQ(data("/b"), "1");
}

// Their origin keeps all that it forwarded since.
TEST_F(ProposerPromisesTest, NobodyWaitsForLongerThanAMinute) {
  ask({of_local_session(1, set_data("/a", "1")), of_local_session(1, set_data("/b", "behind"))});
  const size_t before = answers.size();
  now = now + Duration::seconds(59);
  tick();
  settle();
  EXPECT_EQ(answers.size(), before);
  now = now + Duration::seconds(2);
  tick();
  settle();
  ASSERT_EQ(answers.size(), before + 1);
  EXPECT_EQ(code(before), Code::request_timeout);
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(data("/b"), "behind");
  EXPECT_EQ(proposer.figures().held, 0u);
}

// Not each in its turn, nor for each promise anew.
TEST_F(ProposerPromisesTest, TheMinuteIsThatOfAllItsWaits) {
  ask({of_session(7, state::PrepareRequest{.name = "two", .changes = {{set_data("/b", "")}}, .contents = {Zxid()}}),
       of_local_session(1, state::MultiRequest{{set_data("/a", "1"), set_data("/b", "1")}}),
       of_local_session(1, set_data("/b", "2"))});
  now = now + Duration::seconds(40);
  ask({of_local_session(1, set_data("/b", "3")), of_session(7, decide(false))});
  EXPECT_EQ(proposer.figures().held, 3u) << "for the second promise";
  const size_t before = answers.size();
  now = now + Duration::seconds(21);
  tick();
  settle();
  ASSERT_EQ(answers.size(), before + 2);
  EXPECT_EQ(code(before), Code::request_timeout);
  EXPECT_EQ(code(before + 1), Code::request_timeout);
  EXPECT_EQ(proposer.figures().held, 1u) << "who came later";
}

// Else whoever waits could be overtaken for ever.
TEST_F(ProposerPromisesTest, WhoWaitsGoesBeforeTheNextPromise) {
  const state::PrepareRequest again{
      .name = "two", .changes = {{set_data("/a", "promised again")}}, .contents = {Zxid()}};
  ask({of_session(8, set_data("/a", "8")), of_session(7, decide(false)), of_session(7, again)});
  EXPECT_EQ(data("/a"), "8");
  EXPECT_TRUE(service.exists("/txn/held/two"));
}

TEST_F(ProposerPromisesTest, M8_APrepareThatWaitedInALineDoesNotOvertakeEarlierWrites) {
  const state::PrepareRequest next{.name = "two", .changes = {{set_data("/a", "promised")}}, .contents = {Zxid()}};
  ask({of_session(8, set_data("/a", "first")), of_session(7, set_data("/a", "second")), of_session(8, next)});
  ask({of_session(7, decide(false))});
  EXPECT_EQ(data("/a"), "second");
  EXPECT_TRUE(service.exists("/txn/held/two"));
  EXPECT_EQ(proposer.figures().held, 0u);
}

TEST_F(ProposerPromisesTest, M8_WhatADecisionReleasesWaitsForCapacity) {
  for (int64_t session = 1; session <= 20; ++session) ask({of_local_session(session, set_data("/a", "waited"))});
  take_own(ForwardKind::request, {.replica = kSelf, .incarnation = 1, .number = 1}, of_session(0, decide(false)));
  EXPECT_EQ(proposer.figures().in_flight, options.transactions_in_flight_max);
  settle();
  EXPECT_EQ(service.stat("/a", {})->version, 20);
}

TEST_F(ProposerPromisesTest, TheNextMasterKeepsThemToo) {
  proposer.end();
  begin(3);
  settle();
  state::Request waits = of_session(0, set_data("/a", "late"));
  take_own(ForwardKind::request, {kSelf, 7, 1}, waits);
  settle();
  EXPECT_EQ(data("/a"), "");
  take_own(ForwardKind::request, {kSelf, 7, 2}, of_session(0, decide(true)));
  settle();
  EXPECT_EQ(data("/a"), "late");
}

}  // namespace
}  // namespace conclave::replica::proposer_promises_test
