#include "state/txn/text.h"

#include <gtest/gtest.h>

#include "state/keys/fact.h"

namespace conclave::state {
namespace {

TEST(TransactionText, EveryFactInWords) {
  Transaction txn{
      .zxid = Zxid(0x100000002), .time_ms = 5, .session = SessionId(0x1f), .origin = {}, .multi = true, .facts = {}};
  txn.facts.push_back(
      CreateTxn{.path = "/a", .data = "123", .acl = {}, .kind = NodeKind::ephemeral, .owner = SessionId(0x1f)});
  txn.facts.push_back(CreateTxn{.path = "/t", .data = "", .acl = {}, .kind = NodeKind::ttl, .owner = {}, .ttl_ms = 9});
  txn.facts.push_back(CreateTxn{.path = "/c", .data = "", .acl = {}, .kind = NodeKind::container});
  txn.facts.push_back(CreateTxn{.path = "/p", .data = "", .acl = {}});
  txn.facts.push_back(DeleteTxn{.path = "/b"});
  txn.facts.push_back(SetDataTxn{.path = "/s", .data = "xy", .version = 4});
  txn.facts.push_back(SetAclTxn{.path = "/l", .acl = {{}}, .aversion = 2});
  txn.facts.push_back(CheckTxn{.path = "/k"});
  txn.facts.push_back(
      CreateSessionTxn{.id = SessionId(3), .password = "secret", .timeout_ms = 100, .owner = ReplicaId(1)});
  txn.facts.push_back(MoveSessionTxn{.id = SessionId(3), .owner = ReplicaId(2)});
  txn.facts.push_back(CloseSessionTxn{.id = SessionId(3), .ephemerals = {{.path = "/e"}}});
  txn.facts.push_back(EpochStartTxn{});
  for (const auto kind : {NodeKind::file, NodeKind::directory, NodeKind::open_file, NodeKind::open_directory})
    txn.facts.push_back(CreateTxn{.path = "/n", .data = "", .acl = {}, .kind = kind});
  EXPECT_EQ(transaction_text(txn),
            "zxid=0x100000002 session=0x1f time=5 multi: create /a (3 bytes, ephemeral of 0x1f); create /t (0 bytes, "
            "ttl 9 ms); create /c (0 bytes, container); create /p (0 bytes); delete /b; set /s (2 bytes, version 4); "
            "set acl /l (1 entries, version 2); check /k; create session 0x3 (100 ms, at replica 1); "
            "move session 0x3 to replica 2; close session 0x3 (1 ephemerals); epoch start; "
            "create /n (0 bytes, file); create /n (0 bytes, directory); create /n (0 bytes, file while open); "
            "create /n (0 bytes, directory while open)");
  txn.facts = {CheckTxn{.path = "/k"}, DeleteTxn{.path = "/b"}};
  EXPECT_EQ(facts_text(txn), "check /k; delete /b");
}

TEST(TransactionText, KeysAndUsersMakeNoLinesOfTheirOwn) {
  const keys::ChangeFact put{.revision = 2, .branches = {}, .writes = {keys::PutFact{.key = "a\nb", .value = {}}}};
  const keys::UsersChange added{.kind = keys::UsersChange::Kind::add_user, .user = "a\nb"};
  for (const keys::Fact& fact : {keys::Fact(put), keys::Fact(added)}) {
    Bytes encoded;
    keys::encode_fact(fact, &encoded);
    Transaction txn;
    txn.facts.push_back(KeysTxn{encoded});
    EXPECT_TRUE(facts_text(txn).contains("a\\x0ab")) << facts_text(txn);
  }
}

}  // namespace
}  // namespace conclave::state
