// What the front end tells the audit log.
#include "frontend/zookeeper/requests/record.h"

#include <gmock/gmock.h>

#include "frontend/zookeeper/testing/world.h"
#include "security/audit/testing/kept_log.h"

namespace conclave::frontend::zookeeper::record_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using wire::OpCode;

class RecordTest : public FrontEndTest {
 protected:
  RecordTest() { start({.audit_log = &log}); }
  TestClient newcomer() {
    TestClient client = connected();
    log.records.clear();
    return client;
  }

  audit::KeptLog log;
};

TEST_F(RecordTest, ReadsWithTheirResult) {
  TestClient client = newcomer();
  ASSERT_EQ(client.create("/a", "secret"), wire::ErrorCode::ok);
  ASSERT_EQ(client.create("/closed", "", {}, {{31, {"ip", "10.9.9.9"}}}), wire::ErrorCode::ok);
  client.call(OpCode::get_data, wire::PathWatchRequest{"/a"});
  client.call(OpCode::get_data, wire::PathWatchRequest{"/closed"});
  client.call(OpCode::get_children2, wire::PathWatchRequest{"/"});
  client.call(OpCode::exists, wire::PathWatchRequest{"/none"});
  client.call(OpCode::get_acl, wire::PathRequest{"/a"});
  client.call(OpCode::ping);
  EXPECT_THAT(log.take(), ElementsAre("getData /a", "getData /closed: not authorised", "getChildren /",
                                      "exists /none: no node", "getAcl /a"));
}

TEST_F(RecordTest, EachReadOfMany) {
  TestClient client = newcomer();
  ASSERT_EQ(client.create("/a"), wire::ErrorCode::ok);
  client.send_raw(TestClient::multi(++client.xid,
                                    {{{OpCode::get_data, wire::PathWatchRequest{"/a"}},
                                      {OpCode::get_data, wire::PathWatchRequest{"/none"}},
                                      {OpCode::get_children, wire::PathWatchRequest{"/a"}}}},
                                    OpCode::multi_read));
  EXPECT_THAT(log.take(), ElementsAre("getData /a", "getData /none: no node", "getChildren /a"));
}

TEST_F(RecordTest, ProofsOfIdentity) {
  TestClient client = newcomer();
  EXPECT_EQ(client.authenticate("digest", "alice:password"), wire::ErrorCode::ok);
  ASSERT_EQ(log.records.size(), 1u);
  EXPECT_EQ(log.records[0].session, client.session);
  ASSERT_EQ(log.records[0].who.size(), 2u);
  EXPECT_EQ(log.records[0].who[0], (state::Identity{"ip", "10.0.0.1"}));
  client.authenticate("nothing", "alice:password");
  EXPECT_THAT(log.take(), ElementsAre("authenticate", "authenticate: authentication failed"));
}

TEST_F(RecordTest, WhatIsRefusedBeforeTheCellHearsOfIt) {
  TestClient client = newcomer();
  client.create("/a", "", static_cast<wire::CreateMode>(99));
  client.call(OpCode::reconfig, wire::ReconfigRequest{});
  EXPECT_THAT(log.take(), ElementsAre("create: bad arguments", "reconfig: reconfiguration disabled"));
}

TEST_F(RecordTest, Sessions) {
  TestClient client = connected();
  TestClient stranger = open();
  const Bytes guess(wire::kPasswordBytes, 'x');
  stranger.connect({.timeout_ms = 10'000, .session = client.session, .password = guess});
  client.call(OpCode::close_session);
  ASSERT_EQ(log.records.size(), 3u);
  EXPECT_EQ(log.records[0].session, client.session);
  EXPECT_EQ(log.records[0].who, (state::Identities{{"ip", "10.0.0.1"}}));
  EXPECT_THAT(log.take(), ElementsAre("openSession", "openSession: session expired", "closeSession"));
}

TEST_F(RecordTest, WhoReadsTheWholeState) {
  TestClient client = newcomer();
  client.call(OpCode::backup, wire::BackupRequest{});
  EXPECT_THAT(log.take(), ElementsAre("backup: not authorised"));
}

TEST_F(RecordTest, OnlyWhatIsWanted) {
  log.filter = audit::Filter({audit::Operation::get_data}, {"/secrets"});
  TestClient client = newcomer();
  client.authenticate("digest", "alice:password");
  client.call(OpCode::get_data, wire::PathWatchRequest{"/elsewhere"});
  client.call(OpCode::exists, wire::PathWatchRequest{"/secrets/key"});
  EXPECT_THAT(log.take(), IsEmpty());
  client.call(OpCode::get_data, wire::PathWatchRequest{"/secrets/key"});
  EXPECT_THAT(log.take(), ElementsAre("getData /secrets/key: no node"));
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::record_test
