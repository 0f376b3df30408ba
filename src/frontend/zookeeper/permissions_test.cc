// Every operation, with every set of permissions, by every scheme, on every kind of node: who may do what, from the
// bytes that a client sends to the code that it gets. What an operation needs stands here a second time, as ZooKeeper's
// manual has it.
#include <functional>

#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/testing/world.h"
#include "security/sasl/digest_md5.h"

namespace conclave::frontend::zookeeper::permissions_test {
namespace {

using state::NodeKind;
using wire::ErrorCode;
using wire::OpCode;

constexpr uint32_t kNothing = 0;

// Of a node /P/n below /P.
struct Place {
  std::string parent, node;
  std::string fresh() const { return parent + "/fresh"; }
};

struct Operation {
  const char* name;
  bool asks_parent;  // its list counts, and not that of the node
  uint32_t needs;    // one of these permissions
  std::function<ErrorCode(TestClient&, const Place&)> run;
};

// Of a multi: that of the part that failed.
ErrorCode part_of_multi(TestClient& client, wire::MultiOp op, OpCode kind = OpCode::multi) {
  client.send_raw(TestClient::multi(++client.xid, {{std::move(op)}}, kind));
  const Frame frame = client.next();
  wire::Reader in(frame.body);
  const wire::MultiResponse response = decode_multi_response(&in);
  if (response.results.size() != 1) return ErrorCode::marshalling_error;
  const auto* failure = std::get_if<wire::ErrorResponse>(&response.results.front().body);
  return failure == nullptr ? ErrorCode::ok : failure->error;
}

template <class Body>
auto asks(OpCode op, std::function<Body(const Place&)> body) {
  return [op, body = std::move(body)](TestClient& client, const Place& at) {
    return client.call(op, body(at)).header.error;
  };
}

std::vector<Operation> operations() {
  const auto created = [](const Place& at) {
    static std::string path;  // requests are views
    path = at.fresh();
    return wire::CreateRequest{path, "", kOpen};
  };
  const auto read = [](const Place& at) { return wire::PathWatchRequest{at.node}; };
  const auto path = [](const Place& at) { return wire::PathRequest{at.node}; };
  return {
      {"create", true, state::kCreate, asks<wire::CreateRequest>(OpCode::create, created)},
      {"create2", true, state::kCreate, asks<wire::CreateRequest>(OpCode::create2, created)},
      {"createContainer", true, state::kCreate,
       [](TestClient& client, const Place& at) {
         const std::string fresh = at.fresh();
         return client
             .call(OpCode::create_container, wire::CreateRequest{fresh, "", kOpen, wire::CreateMode::container})
             .header.error;
       }},
      {"createTTL", true, state::kCreate,
       [](TestClient& client, const Place& at) {
         const std::string fresh = at.fresh();
         return client
             .call(OpCode::create_ttl,
                   wire::CreateTtlRequest{fresh, "", kOpen, wire::CreateMode::persistent_with_ttl, 10'000})
             .header.error;
       }},
      {"delete", true, state::kDelete,
       asks<wire::DeleteRequest>(OpCode::delete_node, [](const Place& at) { return wire::DeleteRequest{at.node}; })},
      {"setData", false, state::kWrite,
       asks<wire::SetDataRequest>(OpCode::set_data,
                                  [](const Place& at) { return wire::SetDataRequest{at.node, "x"}; })},
      {"setACL", false, state::kAdmin,
       asks<wire::SetAclRequest>(OpCode::set_acl, [](const Place& at) { return wire::SetAclRequest{at.node, kOpen}; })},
      {"getACL", false, state::kRead | state::kAdmin, asks<wire::PathRequest>(OpCode::get_acl, path)},
      {"getData", false, state::kRead, asks<wire::PathWatchRequest>(OpCode::get_data, read)},
      {"getChildren", false, state::kRead, asks<wire::PathWatchRequest>(OpCode::get_children, read)},
      {"getChildren2", false, state::kRead, asks<wire::PathWatchRequest>(OpCode::get_children2, read)},
      {"getAllChildrenNumber", false, state::kRead, asks<wire::PathRequest>(OpCode::get_all_children_number, path)},
      {"exists", false, kNothing, asks<wire::PathWatchRequest>(OpCode::exists, read)},
      {"sync", false, kNothing, asks<wire::PathRequest>(OpCode::sync, path)},
      {"multi: check", false, state::kRead,
       [](TestClient& client, const Place& at) {
         return part_of_multi(client, {OpCode::check, wire::CheckVersionRequest{at.node}});
       }},
      {"multi: create", true, state::kCreate,
       [](TestClient& client, const Place& at) {
         const std::string fresh = at.fresh();
         return part_of_multi(client, {OpCode::create, wire::CreateRequest{fresh, "", kOpen}});
       }},
      {"multi: setData", false, state::kWrite,
       [](TestClient& client, const Place& at) {
         return part_of_multi(client, {OpCode::set_data, wire::SetDataRequest{at.node, "x"}});
       }},
      {"multi: delete", true, state::kDelete,
       [](TestClient& client, const Place& at) {
         return part_of_multi(client, {OpCode::delete_node, wire::DeleteRequest{at.node}});
       }},
      {"multiRead: getData", false, state::kRead,
       [](TestClient& client, const Place& at) {
         return part_of_multi(client, {OpCode::get_data, wire::PathWatchRequest{at.node}}, OpCode::multi_read);
       }},
  };
}

class PermissionsTest : public FrontEndTest {
 protected:
  // Whom an entry of an access list names, one who is that, and one who is of the same scheme and somebody else.
  struct Scheme {
    const char* name;
    std::string id;
    TestClient holder, stranger;
  };

  void SetUp() override {
    auto users = std::make_shared<const sasl::Users>(
        *sasl::Users::read("Server { M required user_bob=\"secret\" user_eve=\"secret\"; };"));
    start({.limits = {.connections_per_address_max = 0},
           .login = {.users = [users] { return users; }, .super_users = {}, .super_subject = {}, .schemes = {}}});
    schemes_ = {{"world", "anyone", connected("10.0.0.1"), connected("10.0.0.2")},
                {"ip", "10.0.0.3", connected("10.0.0.3"), connected("10.0.0.4")},
                {"digest", digest_id("bob:secret"), connected(), connected()},
                {"x509", "CN=bob", certified("CN=bob"), certified("CN=eve")},
                {"sasl", "bob", connected(), connected()}};
    EXPECT_EQ(schemes_[2].holder.authenticate("digest", "bob:secret"), ErrorCode::ok);
    EXPECT_EQ(schemes_[2].stranger.authenticate("digest", "bob:guess"), ErrorCode::ok);
    log_in(schemes_[4].holder, "bob");
    log_in(schemes_[4].stranger, "eve");
  }
  TestClient certified(const std::string& subject) {
    TestClient client = open();
    client.pipe().subject = subject;
    EXPECT_TRUE(client.connect());
    return client;
  }
  static void log_in(TestClient& client, const std::string& user) {
    const Frame frame = client.call(OpCode::sasl, BytesView());
    const std::string challenge(body_of<wire::SaslResponse>(frame).token.value_or(""));
    const size_t begin = challenge.find("nonce=\"") + 7;
    const std::string nonce = challenge.substr(begin, challenge.find('"', begin) - begin);
    const sasl::Exchange exchange{.nonce = nonce, .cnonce = "c", .uri = "zookeeper/zk-sasl-md5", .acts_as = {}};
    const std::string proof = digest_md5_proof(sasl::secret_of(user, "secret").plain, exchange, sasl::Speaker::client);
    const std::string answer =
        "username=\"" + user + "\",realm=\"zk-sasl-md5\",nonce=\"" + nonce +
        "\",cnonce=\"c\",nc=00000001,qop=auth,digest-uri=\"zookeeper/zk-sasl-md5\",response=" + proof;
    EXPECT_EQ(client.call(OpCode::sasl, BytesView(answer)).header.error, ErrorCode::ok);
  }

  // What a list says that gives `permissions` to whom the scheme names, and all to somebody who is not here.
  static state::Acl list_of(const Scheme& scheme, uint32_t permissions) {
    state::Acl acl = {{state::kAllPermissions, "digest", "nobody:x"}};
    if (permissions != 0) acl.push_back({permissions, scheme.name, scheme.id});
    return acl;
  }
  // The list that does not count says the opposite, so that whoever asks the wrong one is found out.
  Place make(const Scheme& scheme, const Operation& operation, uint32_t permissions, NodeKind kind) {
    const Place at{.parent = "/" + std::to_string(++places_), .node = "/" + std::to_string(places_) + "/n"};
    const state::Acl counts = list_of(scheme, permissions),
                     other = list_of(scheme, state::kAllPermissions & ~permissions);
    const SessionId owner = schemes_[0].holder.session;
    replica.apply(state::CreateRequest{.path = at.parent, .data = {}, .acl = operation.asks_parent ? counts : other},
                  {}, state::super_identities());
    const auto made = replica.apply(state::CreateRequest{.path = at.node,
                                                         .data = {},
                                                         .acl = operation.asks_parent ? other : counts,
                                                         .kind = kind,
                                                         .ttl_ms = kind == NodeKind::ttl ? 10'000 : 0},
                                    owner, state::super_identities());
    EXPECT_EQ(made.code, state::Code::ok);
    return at;
  }

  std::vector<Scheme> schemes_;
  int places_ = 0;
};

TEST_F(PermissionsTest, EveryOperationPermissionSchemeAndKindOfNode) {
  const std::vector<Operation> all = operations();
  int cases = 0, allowed = 0;
  for (const Operation& operation : all) {
    for (Scheme& scheme : schemes_) {
      for (uint32_t permissions = 0; permissions <= state::kAllPermissions; ++permissions) {
        for (const NodeKind kind : {NodeKind::persistent, NodeKind::ephemeral, NodeKind::container, NodeKind::ttl}) {
          for (const bool is_holder : {true, false}) {
            const bool named = is_holder || std::string_view(scheme.name) == "world";
            const bool may = operation.needs == kNothing || (named && (permissions & operation.needs) != 0);
            const Place at = make(scheme, operation, permissions, kind);
            const ErrorCode got = operation.run(is_holder ? scheme.holder : scheme.stranger, at);
            ASSERT_EQ(got, may ? ErrorCode::ok : ErrorCode::no_auth)
                << operation.name << " by " << scheme.name << (is_holder ? "" : ", a stranger") << ", permissions "
                << permissions << ", kind " << static_cast<int>(kind);
            ++cases;
            allowed += may;
          }
        }
      }
    }
  }
  EXPECT_GT(cases, 20'000);
  EXPECT_GT(allowed, 5'000);
}

// One bit of it changed, a part of it, more than it, or none.
TEST_F(FrontEndTest, AWrongPasswordNeverResumesASession) {
  TestClient owner = connected();
  std::vector<Bytes> wrong = {Bytes(owner.password.size(), '\0'), owner.password.substr(1), owner.password + "x"};
  for (size_t bit = 0; bit < owner.password.size() * 8; ++bit) {
    wrong.push_back(owner.password);
    wrong.back()[bit / 8] = static_cast<char>(wrong.back()[bit / 8] ^ (1 << bit % 8));
  }
  for (const Bytes& password : wrong) {
    TestClient other = open("10.0.0.2");
    const auto response = other.connect({.timeout_ms = 10'000, .session = owner.session, .password = password});
    EXPECT_EQ(response ? response->session : SessionId(), SessionId());
    ASSERT_TRUE(other.closed());
  }
  EXPECT_FALSE(owner.closed());
  EXPECT_EQ(owner.create("/still"), ErrorCode::ok);
}

TEST_F(FrontEndTest, WithSkipAclEveryClientMayRead) {
  start({.skip_acl = true});
  TestClient client = connected();
  ASSERT_EQ(client.create("/a", "secret", {}, {{31, {"ip", "10.9.9.9"}}}), ErrorCode::ok);
  EXPECT_EQ(client.call(OpCode::get_data, wire::PathWatchRequest{"/a"}).header.error, ErrorCode::ok);
  EXPECT_EQ(client.call(OpCode::get_children, wire::PathWatchRequest{"/a"}).header.error, ErrorCode::ok);
  EXPECT_EQ(client.call(OpCode::get_acl, wire::PathRequest{"/a"}).header.error, ErrorCode::ok);
  const Frame who = client.call(OpCode::who_am_i);
  EXPECT_EQ(body_of<wire::WhoAmIResponse>(who).clients, (std::vector<wire::ClientInfo>{{"ip", "10.0.0.1"}}));
}

}  // namespace
}  // namespace conclave::frontend::zookeeper::permissions_test
