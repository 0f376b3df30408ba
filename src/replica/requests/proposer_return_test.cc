// What a client left behind when it comes back (M7).
#include <gtest/gtest.h>

#include "replica/testing/proposer.h"

namespace conclave::replica::proposer_return_test {
namespace {

constexpr ReplicaId kOther(3);

class ProposerReturnTest : public ProposerTest {
 protected:
  // Closed for whatever changes /a.
  void close() {
    gate = [](const state::Transaction& txn) {
      const auto* const set_data = std::get_if<state::SetDataTxn>(&txn.facts.front());
      return set_data == nullptr || set_data->path != "/a";
    };
  }
  void open() {
    gate = nullptr;
    for (const uint64_t ticket : std::vector<uint64_t>(tickets)) proposer.release(ticket);
    settle();
  }
  static state::Request of_session(int64_t session, state::Request request) {
    request.session = SessionId(session);
    return request;
  }
  static state::Request numbered(int64_t session, uint64_t number, state::Request request) {
    request.call = {.number = number, .answered_below = 1};
    return of_session(session, std::move(request));
  }
  void ask(ReplicaId replica, const std::vector<state::Request>& requests) {
    uint64_t& next = next_[replica];
    proposer.take(replica, from_peer(next + 1, requests));
    next += requests.size();
    settle();
  }
  // Outcomes that were told to this replica, in their order.
  std::vector<Code> told(ReplicaId replica) {
    std::vector<Code> out;
    for (size_t i = 0; i < answers.size(); ++i) {
      if (answers[i].first == replica) out.push_back(code(i));
    }
    return out;
  }
  Bytes data(std::string_view path) { return Bytes(service.get(path, {})->data); }
  void SetUp() override {
    begin();
    for (const char* path : {"/a", "/b"}) ask(kPeer, {create(path)});
    for (const int64_t session : {7, 8}) ask(kPeer, {open_session(SessionId(session), 60'000)});
    close();
  }

 private:
  std::map<ReplicaId, uint64_t> next_;
};

TEST_F(ProposerReturnTest, M7_WhatTheClientLeftBehindIsNeverDone) {
  ask(kPeer, {of_session(7, set("/a", "held")), of_session(7, set("/b", "behind it")), of_session(8, set("/a", "8"))});
  ask(kPeer, {resume_session(SessionId(7))});
  EXPECT_EQ(told(kPeer), (std::vector<Code>{Code::connection_loss, Code::connection_loss, Code::ok}));
  EXPECT_EQ(proposer.figures().held, 1u);
  ask(kPeer, {of_session(7, set("/b", "next"))});
  EXPECT_EQ(data("/b"), "next") << "it waits behind nothing";
  open();
  EXPECT_EQ(data("/a"), "8");
  EXPECT_EQ(data("/b"), "next");
  EXPECT_EQ(service.stat("/a", {})->version, 1);
}

TEST_F(ProposerReturnTest, M7_WhoDoesNotKnowThePasswordEndsNothing) {
  ask(kPeer, {of_session(7, set("/a", "held")), resume_session(SessionId(7), "another password")});
  EXPECT_EQ(told(kPeer), (std::vector<Code>{Code::session_expired}));
  open();
  EXPECT_EQ(data("/a"), "held");
}

// The old replica hears of it behind the fact that takes the session away from there.
TEST_F(ProposerReturnTest, M7_AtAnotherReplicaAndBack) {
  ask(kPeer, {of_session(7, set("/a", "1")), of_session(7, set("/b", "1"))});
  ask(kOther, {resume_session(SessionId(7))});
  EXPECT_EQ(service.session(SessionId(7))->owner, kOther);
  ASSERT_EQ(told(kPeer).size(), 2u);
  EXPECT_EQ(answers.front().second.after_zxid, service.last_zxid());
  ask(kOther, {of_session(7, set("/a", "2"))});
  ask(kPeer, {of_session(7, set("/b", "late")), resume_session(SessionId(7))});
  EXPECT_EQ(told(kPeer), std::vector<Code>(3, Code::connection_loss));
  EXPECT_EQ(told(kOther), std::vector<Code>(1, Code::connection_loss));
  open();
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(data("/b"), "");
}

TEST_F(ProposerReturnTest, M7_WhatWaitsForRoomBeforeTheReturnIsGivenUpToo) {
  std::vector<state::Request> requests;
  requests.reserve(options.transactions_in_flight_max);
  for (uint64_t i = 0; i < options.transactions_in_flight_max; ++i) requests.push_back(of_session(8, set("/b", "8")));
  for (const char* path : {"/a", "/b"}) requests.push_back(of_session(7, set(path, "7")));
  requests.push_back(resume_session(SessionId(7)));
  ask(kPeer, requests);
  EXPECT_EQ(told(kPeer), (std::vector<Code>{Code::connection_loss, Code::connection_loss, Code::ok}));
  open();
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(data("/b"), "8");
}

// Their clients ask again under the same number until they have the answer.
TEST_F(ProposerReturnTest, M7_NumberedCallsGoOn) {
  ask(kPeer, {numbered(7, 1, set("/a", "call 1")), numbered(7, 2, set("/b", "call 2"))});
  ask(kPeer, {resume_session(SessionId(7))});
  EXPECT_EQ(proposer.figures().held, 2u);
  open();
  EXPECT_EQ(data("/a"), "call 1");
  EXPECT_EQ(data("/b"), "call 2");
}

TEST_F(ProposerReturnTest, M7_WhatIsKeptTakesThePlaceOfWhatItWaitedBehind) {
  ask(kPeer, {of_session(7, set("/a", "left")), of_session(7, set("/b", "left")), numbered(7, 1, set("/b", "call"))});
  ask(kPeer, {resume_session(SessionId(7)), numbered(7, 2, set("/b", "next call"))});
  EXPECT_EQ(proposer.figures().held, 2u);
  open();
  EXPECT_EQ(data("/a"), "");
  EXPECT_EQ(service.stat("/b", {})->version, 2);
  EXPECT_EQ(data("/b"), "next call");
}

// The cell is on its way to other members. What comes behind that is given up, and what comes next waits for it.
TEST_F(ProposerReturnTest, M7_AChangeOfTheMembersThatIsUnderWayGoesOn) {
  reconfiguration = false;
  config = "server.1=a";
  state::Request change = of_session(7, {});
  change.identities = state::super_identities();
  change.body = state::ReconfigRequest{.joining = {{ReplicaId(4), true, {}}}};
  ask(kPeer, {change, of_session(7, create("/mine")), resume_session(SessionId(7))});
  EXPECT_EQ(told(kPeer), (std::vector<Code>{Code::connection_loss, Code::ok}));
  ask(kPeer, {of_session(7, set("/b", "next"))});
  EXPECT_EQ(proposer.figures().held, 2u);
  reconfiguration = true;
  config = "server.1=a server.4=d";
  open();
  EXPECT_EQ(service.get("/zookeeper/config", state::super_identities())->data, config);
  EXPECT_FALSE(service.exists("/mine"));
  EXPECT_EQ(data("/b"), "next");
}

// Sessions that only their replica knows: that replica says that the client is back.
TEST_F(ProposerReturnTest, M7_OfALocalSession) {
  const auto local = [](int64_t session, state::Request request) {
    name_local_session(SessionId(session), &request.identities);
    return request;
  };
  const state::Request back{.session = SessionId(), .identities = {}, .body = state::ResumeSessionRequest{}};
  ask(kPeer, {local(1, set("/a", "1")), local(1, set("/b", "1")), local(2, set("/a", "2")), local(1, back)});
  EXPECT_EQ(told(kPeer), (std::vector<Code>{Code::connection_loss, Code::connection_loss, Code::session_expired}));
  open();
  EXPECT_EQ(data("/a"), "2");
  EXPECT_EQ(data("/b"), "");
}

// A local session that becomes a global one keeps its name and its order.
TEST_F(ProposerReturnTest, M5_ALocalSessionThatBecomesAGlobalOneKeepsItsOrder) {
  state::Request local = set("/a", "local");
  name_local_session(SessionId(9), &local.identities);
  ask(kPeer, {local, open_session(SessionId(9), 60'000), of_session(9, set("/b", "global"))});
  EXPECT_TRUE(service.session(SessionId(9)));
  EXPECT_EQ(data("/b"), "");
  open();
  EXPECT_EQ(data("/a"), "local");
  EXPECT_EQ(data("/b"), "global");
}

}  // namespace
}  // namespace conclave::replica::proposer_return_test
