// The page as its users have it: questions over HTTP to a front end and a tree, on a loop of their own.
#include "server/page/tree.h"

#include <fmt/format.h>
#include <functional>
#include <gmock/gmock.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/codec/base64.h"
#include "env/testing/fakes.h"
#include "os/loop.h"
#include "replica/testing/fake_replica.h"
#include "security/login/identities.h"
#include "server/page/changes.h"
#include "server/page/guards.h"
#include "server/testing/http_client.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;

const state::Acl kOpen = {{state::kAllPermissions, "world", "anyone"}};

class PageTest : public testing::Test {
 protected:
  PageTest() {
    settings.session_timeout_min_ms = 1;
    const auto read = sasl::Users::read("Server { x required user_alice=\"secret\" user_root=\"secret\"; };");
    EXPECT_TRUE(read) << read.error().message;
    rules.zookeeper.users = [users = std::make_shared<const sasl::Users>(*read)] { return users; };
    rules.zookeeper.super_users = {"root"};
    rules.super_digest = login::digest_id("super:secret");
  }
  ~PageTest() override { stop(); }

  // From here on the loop has the tree.
  void start() {
    clients = std::make_unique<frontend::zookeeper::Server>(clock, loop, entropy, replica, settings);
    sessions = std::make_unique<PageSessions>(clock, loop, entropy, rules, [this](auto stream, const auto& proved) {
      clients->accept(std::move(stream), proved);
    });
    page =
        std::make_unique<PageClient>(loop, *sessions, replica, *clients, /*keys_open=*/true, std::chrono::seconds(60));
    paths = tree_paths(*page);
    for (Path& path : change_paths(*page, [this](ReplicaId to) -> Result<> {
           led_by = to;
           return {};
         })) {
      paths.push_back(std::move(path));
    }
    thread = std::thread([this] { loop.run(); });
    http = *HttpServer::listen({"127.0.0.1", 0}, [this](const HttpRequest& request) {
      return answer_guarded(request, {}, paths, std::bind_front(&PageClient::identify, page.get()));
    });
  }
  void stop() {
    http.reset();
    loop.stop();
    if (thread.joinable()) thread.join();
    page.reset();
    sessions.reset();
    clients.reset();
  }

  // "404 why" for a refusal.
  Json get(const std::string& path, const std::string& token = {}) { return asked("GET " + path, token, ""); }
  Json post(const std::string& path, const Json& body, const std::string& token = {}) {
    return asked("POST " + path, token, body.dump());
  }
  std::string log_in(const std::string& user, const std::string& password) {
    return post("/v1/login", {{"user", user}, {"password", password}}).value("token", "");
  }

  void make(std::string path, Bytes data = {}, state::Acl acl = kOpen) {
    replica.apply(state::CreateRequest{.path = std::move(path), .data = std::move(data), .acl = std::move(acl)}, {},
                  state::super_identities());
  }

  env::FakeClock clock;  // It never advances, so sessions and login limits do not expire
  os::Entropy entropy;
  os::Loop loop;
  replica::FakeReplica replica{&loop};
  frontend::zookeeper::Settings settings;
  PageLogins::Rules rules;
  std::unique_ptr<frontend::zookeeper::Server> clients;
  std::unique_ptr<PageSessions> sessions;
  std::unique_ptr<PageClient> page;
  Paths paths;
  ReplicaId led_by;
  std::unique_ptr<HttpServer> http;
  std::thread thread;

 private:
  Json asked(const std::string& line, const std::string& token, const std::string& body) {
    const std::string type = body.empty() ? "" : "Content-Type: application/json\r\n";
    const std::string who = token.empty() ? "" : "Authorization: Bearer " + token + "\r\n";
    const std::string answer = ask_http(http->address(), line, type + who, body);
    Json told = Json::parse(answer.substr(std::min(answer.size(), answer.find("\r\n\r\n"))), nullptr, false);
    if (answer.starts_with("HTTP/1.1 200 ")) return told;
    return answer.substr(9, 4) + (told.is_object() ? told.value("error", "") : answer);
  }
};

TEST_F(PageTest, ANodeHasAllOfItsFields) {
  make("/app", "some data", {{state::kRead, "world", "anyone"}, {state::kAllPermissions, "sasl", "alice"}});
  make("/app/<img src=x onerror=alert(1)>");
  start();
  const Json node = get("/v1/node?path=/app");
  EXPECT_EQ(node["version"], 0);
  EXPECT_EQ(node["children"], 1);
  EXPECT_EQ(node["ephemeral_owner"], nullptr);
  EXPECT_EQ(node["created"], 1'700'000'000'000);
  EXPECT_EQ(node["modified"], 1'700'000'000'000);
  EXPECT_EQ(node["created_zxid"], "0x100000002");
  EXPECT_EQ(node["modified_zxid"], "0x100000002");
  EXPECT_EQ(node["rights"], Json::parse(R"([{"who": "world", "may": "read"}, {"who": "sasl:alice", "may": "all"}])"));
  EXPECT_EQ(node["data"], base64_encode("some data"));
  EXPECT_EQ(node["bytes"], 9);
  EXPECT_EQ(node["watchers"], 0);

  EXPECT_EQ(get("/v1/nodes?path=/app"), Json::parse(R"({"path": "/app", "more": false, "children": [
      {"name": "<img src=x onerror=alert(1)>", "children": 0, "bytes": 0, "ephemeral": false, "lock": null,
       "rights": "world: all"}]})"));
  EXPECT_THAT(get("/v1/node?path=/nothing"), HasSubstr("404 /nothing: there is no such node"));
  EXPECT_THAT(get("/v1/nodes?path=/nothing"), HasSubstr("404 "));
  EXPECT_THAT(get("/v1/node"), HasSubstr("400 the parameter `path` is required"));
  EXPECT_THAT(get("/v1/node?path=app"), HasSubstr("404 "));
}

TEST_F(PageTest, ManyChildrenComeInParts) {
  make("/many");
  for (int i = 0; i < 30'000; ++i) make(fmt::format("/many/{:05}", i));
  start();
  const Json first = get("/v1/nodes?path=/many");
  ASSERT_EQ(first["children"].size(), 200U);
  EXPECT_EQ(first["children"][199]["name"], "00199");
  EXPECT_EQ(first["more"], true);
  const Json second = get("/v1/nodes?path=/many&after=00199");
  EXPECT_EQ(second["children"][0]["name"], "00200");
  const Json some = get("/v1/nodes?path=/many&prefix=2999");
  EXPECT_EQ(some["children"].size(), 10U);
  EXPECT_EQ(some["more"], false);
  EXPECT_EQ(get("/v1/nodes?path=/many&prefix=00007")["children"].size(), 1U) << "the prefix is a whole name";
  const std::string alice = log_in("alice", "secret");
  EXPECT_EQ(post("/v1/change", {{"what", "create"}, {"path", "/many/2999x"}}, alice)["ok"], true);
  EXPECT_EQ(get("/v1/nodes?path=/many&prefix=2999")["children"].size(), 11U) << "of the list of before";
}

TEST_F(PageTest, EachHasTheRightsThatItProves) {
  make("/hers", "secret", {{state::kAllPermissions, "sasl", "alice"}});
  start();
  EXPECT_EQ(get("/v1/node?path=/hers")["data"], nullptr);
  EXPECT_EQ(get("/v1/node?path=/hers")["rights"], nullptr);
  EXPECT_THAT(get("/v1/nodes?path=/hers"), HasSubstr("403 "));
  const Json login = post("/v1/login", {{"user", "alice"}, {"password", "secret"}});
  EXPECT_EQ(login["user"], "sasl:alice");
  const std::string token = login["token"];
  EXPECT_EQ(get("/v1/node?path=/hers", token)["data"], base64_encode("secret"));
  EXPECT_EQ(get("/v1/nodes?path=/hers", token)["children"], Json::array());
  EXPECT_EQ(get("/v1/node?path=/hers", log_in("bob", "secret"))["data"], nullptr) << "anybody may choose a digest";
  EXPECT_EQ(get("/v1/node?path=/hers", log_in("super", "secret"))["data"], base64_encode("secret"));
  EXPECT_EQ(get("/v1/node?path=/hers", log_in("root", "secret"))["data"], base64_encode("secret"));
  EXPECT_THAT(get("/v1/node?path=/hers", "guessed"), HasSubstr("401 your console session has ended"));
  post("/v1/logout", Json::object(), token);
  EXPECT_THAT(get("/v1/node?path=/hers", token), HasSubstr("401 "));
}

TEST_F(PageTest, AChildWhoseStatIsProtectedIsListedByName) {
  settings.release = wire::zookeeper::kNewestRelease;
  make("/app");
  make("/app/hers", "secret", {{state::kAllPermissions, "sasl", "alice"}});
  start();
  EXPECT_EQ(get("/v1/nodes?path=/app")["children"], Json::parse(R"([{"name": "hers"}])"));
  EXPECT_EQ(get("/v1/nodes?path=/app", log_in("alice", "secret"))["children"][0]["bytes"], 6);
}

TEST_F(PageTest, WrongPasswordsAreFew) {
  start();
  for (int i = 0; i < 10; ++i) {
    const std::string guess = std::to_string(i);
    EXPECT_THAT(post("/v1/login", {{"user", "alice"}, {"password", guess}}), HasSubstr("401 wrong user or password"));
    EXPECT_THAT(post("/v1/login", {{"user", "super"}, {"password", guess}}), HasSubstr("401 wrong user or password"));
  }
  EXPECT_THAT(post("/v1/login", {{"user", "alice"}, {"password", "secret"}}), HasSubstr("429 "));
  EXPECT_THAT(post("/v1/login", {{"user", "super"}, {"password", "secret"}}), HasSubstr("429 "));
  EXPECT_NE(log_in("root", "secret"), "") << "another user";
}

TEST_F(PageTest, TheAddressesOfAnIpv6SubnetShareOneLoginLimit) {
  PageLogins logins(clock, loop, entropy, rules);
  for (const std::string user : {"alice", "super"}) {
    const auto status = [&](const std::string& password, const std::string& host) {
      unsigned code = 0;
      logins.prove({.user = user, .password = password, .host = host, .is_remote = true},
                   [&](const auto& proved) { code = proved ? 200 : proved.error().status; });
      return code;
    };
    for (int i = 0; i < 10; ++i) EXPECT_EQ(status(std::to_string(i), fmt::format("2001:db8:0:1::{}", i)), 401);
    EXPECT_EQ(status("secret", "2001:db8:0:1::ff"), 429);
    EXPECT_EQ(status("secret", "2001:db8:0:2::ff"), 200);
  }
}

TEST_F(PageTest, ARepeatedWrongPasswordDoesNotBlockTheRightOne) {
  start();
  for (int i = 0; i < 12; ++i) {
    EXPECT_THAT(post("/v1/login", {{"user", "alice"}, {"password", "old"}}), HasSubstr(i < 10 ? "401 " : "429 "));
  }
  EXPECT_NE(log_in("alice", "secret"), "");
}

TEST_F(PageTest, LoginsAreFewButDoNotKeepVerifiedUsersOut) {
  start();
  const std::string first = log_in("guest0", "any");
  for (size_t i = 1; i < PageSessions::kLoginsMax; ++i) EXPECT_NE(log_in(fmt::format("guest{}", i), "any"), "");
  EXPECT_THAT(post("/v1/login", {{"user", "bob"}, {"password", "any"}}), HasSubstr("429 too many console logins"));
  for (size_t i = 0; i < 2 * PageSessions::kLoginsMax; ++i) EXPECT_NE(log_in("alice", "secret"), "") << "reloads";
  EXPECT_THAT(get("/v1/nodes", first), HasSubstr("401 your console session has ended"));
}

TEST_F(PageTest, NamesAreVisibleOnlyBelowDirectoriesThatOneMayList) {
  make("/hers", "", {{state::kAllPermissions, "sasl", "alice"}});
  make("/hers/open");
  const state::Identities nobody, alice{{"sasl", "alice"}};
  const auto shown = [&](const state::Identities& who, const char* path) {
    return Permissions(replica, who, /*keys_open=*/true).path(path);
  };
  EXPECT_EQ(shown(nobody, "/hers"), "/hers");
  EXPECT_EQ(shown(nobody, "/hers/open/lock"), Permissions::kHiddenPath);
  EXPECT_EQ(shown(alice, "/hers/open/lock"), "/hers/open/lock");
  EXPECT_EQ(shown(alice, "/deleted/lock"), Permissions::kHiddenPath);
  EXPECT_EQ(shown(state::super_identities(), "/deleted/lock"), "/deleted/lock");

  make("/herself");
  const Permissions reused(replica, nobody, /*keys_open=*/true);  // it remembers the last visible path
  for (const char* visible : {"/", "/hers", "/herself/a", "/herself/b"}) {
    EXPECT_EQ(reused.path(visible), visible);
    for (const char* hidden : {"/hers/open/a", "/hers/open/b", "/hers/open", "/herself/deleted/a"}) {
      EXPECT_EQ(reused.path(hidden), Permissions::kHiddenPath) << "after " << visible;
    }
  }

  const Subjects keys{.paths = {}, .keyspace = true};
  EXPECT_EQ(Permissions(replica, nobody, /*keys_open=*/true).write_text("put k", keys), "put k");
  EXPECT_NE(Permissions(replica, nobody, /*keys_open=*/false).write_text("put k", keys), "put k");
  EXPECT_EQ(Permissions(replica, alice, /*keys_open=*/true).write_text("set /a", std::nullopt), "a write");
  replica.is_serving = false;  // as a witness
  EXPECT_EQ(shown(nobody, "/hers"), Permissions::kHiddenPath);
  EXPECT_NE(Permissions(replica, nobody, /*keys_open=*/true).write_text("put k", keys), "put k");
}

TEST_F(PageTest, WhereALoginIsNeededThereIsNothingWithout) {
  rules.zookeeper.schemes = {"sasl"};
  start();
  EXPECT_THAT(get("/v1/nodes"), HasSubstr("401 "));
  EXPECT_THAT(post("/v1/login", {{"user", "bob"}, {"password", "secret"}}), HasSubstr("401 "));
  EXPECT_EQ(get("/v1/nodes", log_in("alice", "secret"))["path"], "/");
}

TEST_F(PageTest, ChangesNeedALoginAndTheVersionShown) {
  make("/hers", "1", {{state::kRead, "world", "anyone"}, {state::kAllPermissions, "sasl", "alice"}});
  start();
  const auto change = [&](const std::string& token, const Json& body) { return post("/v1/change", body, token); };
  const Json set = {{"what", "set"}, {"path", "/hers"}, {"data", base64_encode("2")}, {"version", 0}};
  EXPECT_THAT(change("", set), HasSubstr("401 log in"));
  EXPECT_THAT(change(log_in("bob", "x"), set), HasSubstr("403 "));
  const std::string alice = log_in("alice", "secret");
  EXPECT_EQ(change(alice, set), Json::parse(R"({"ok": true, "version": 1})"));
  EXPECT_THAT(change(alice, set), HasSubstr("409 /hers: another client has changed the node"));
  EXPECT_EQ(get("/v1/node?path=/hers")["data"], base64_encode("2"));
  EXPECT_EQ(change(alice, {{"what", "create"}, {"path", "/hers/new"}, {"data", ""}})["ok"], true);
  EXPECT_THAT(change(alice, {{"what", "create"}, {"path", "/hers/new"}}), HasSubstr("409 "));
  EXPECT_THAT(change(alice, {{"what", "remove"}, {"path", "/hers"}}), HasSubstr("409 /hers: the node has children"));
  EXPECT_EQ(change(alice, {{"what", "remove"}, {"path", "/hers/new"}, {"version", 0}})["ok"], true);

  EXPECT_THAT(change(alice, {{"what", "set"}, {"path", "/hers"}, {"data", "2"}}), HasSubstr("400 "));
  EXPECT_THAT(change(alice, {{"what", "burn"}}), HasSubstr("400 "));
  EXPECT_THAT(change(alice, Json::array()), HasSubstr("400 "));
}

TEST_F(PageTest, WhatIsNotShownWholeIsNotSet) {
  make("/long", Bytes(kShownBytesMax + 1, 'x'));
  start();
  EXPECT_EQ(get("/v1/node?path=/long")["data"], base64_encode(Bytes(kShownBytesMax, 'x')));
  EXPECT_EQ(get("/v1/node?path=/long")["bytes"], kShownBytesMax + 1);
  const Json set = {{"what", "set"}, {"path", "/long"}, {"data", ""}, {"version", 0}};
  EXPECT_THAT(post("/v1/change", set, log_in("alice", "secret")), HasSubstr("409 /long is too large to edit"));
}

TEST_F(PageTest, WhoMayChangeTheMembersHandsOverTheLead) {
  start();
  const Json lead = {{"what", "hand_over"}, {"path", "2"}};
  EXPECT_THAT(post("/v1/change", lead, log_in("alice", "secret")), HasSubstr("403 "));
  EXPECT_EQ(post("/v1/change", lead, log_in("root", "secret"))["ok"], true);
  stop();
  EXPECT_EQ(led_by, ReplicaId(2));
}

TEST_F(PageTest, AReplicaThatServesNobodySaysWhy) {
  replica.is_serving = false;
  start();
  EXPECT_THAT(get("/v1/nodes"), HasSubstr("503 this replica is not serving clients: no master is known"));
}

}  // namespace
}  // namespace conclave::server
