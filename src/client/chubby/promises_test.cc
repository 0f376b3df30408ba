// Changes that are promised first and made later: what the client says to the master, and that the fake answers as a
// cell does.
#include "client/chubby/testing/client.h"
#include "client/chubby/testing/fake.h"

namespace conclave::chubby::promises_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Kind = Change::Kind;

using ClientPromisesTest = ClientTest;
using FakePromisesTest = FakeTest;

TEST_F(ClientPromisesTest, SaysWhatIsToBeDone) {
  start_with("/f");
  client->prepare("t",
                  {{.kind = Kind::check, .name = "/ls/local/a", .generation = 7},
                   {.kind = Kind::create, .name = "/b", .contents = "text", .acl = AclNames{.write = "admins"}}},
                  record<void>("prepare"));
  const wire::Call prepare = next_call();
  ASSERT_EQ(prepare.prepare().changes_size(), 2);
  EXPECT_EQ(prepare.prepare().name(), "t");
  EXPECT_EQ(prepare.prepare().changes(0).path(), "/a");
  EXPECT_EQ(prepare.prepare().changes(0).generation(), 7u);
  EXPECT_EQ(prepare.prepare().changes(1).kind(), wire::Change::CREATE);
  EXPECT_EQ(prepare.prepare().changes(1).contents(), "text");
  EXPECT_EQ(prepare.prepare().changes(1).acl().write(), "admins");
  reply(prepare);
  client->decide("t", true, record<void>("decide"));
  const wire::Call decide = next_call();
  EXPECT_TRUE(decide.decide().commit());
  reply(decide, wire::NO_NODE);
  EXPECT_THAT(log, ElementsAre("prepare: ok", "decide: no such node"));
}

TEST_F(ClientPromisesTest, GivesUpWhatWasPromisedToNobody) {
  start_with("/f");
  const CallId id = client->prepare("t", {{.name = "/a"}}, record<void>("prepare"));
  const wire::Call prepare = next_call();
  EXPECT_TRUE(client->cancel(id));
  reply(prepare);
  const wire::Call decide = next_call();
  EXPECT_EQ(decide.decide().name(), "t");
  EXPECT_FALSE(decide.decide().commit());
  EXPECT_THAT(log, ElementsAre("prepare: cancelled"));
}

TEST_F(ClientPromisesTest, RefusesWhatNoMessageHolds) {
  start_with("/f");
  const auto error = [&](std::vector<Change> changes) {
    CallError out;
    client->prepare("t", std::move(changes), [&](const Outcome<void>& result) { out = result.error(); });
    settle();
    return fmt::format("{}: {}", to_string(out.code), out.message);
  };
  const Change large = {.kind = Kind::create, .name = "/a", .contents = Bytes(256 << 10, 'x')};
  EXPECT_THAT(error({large, large, large, large}), HasSubstr("the limit is 1048476 bytes per cell"));
  EXPECT_EQ(error({{.kind = Kind::create, .name = "/a", .contents = Bytes((256 << 10) + 1, 'x')}}),
            "too large: /a: 262145 bytes");
  EXPECT_THAT(error({{.name = "a"}}), HasSubstr("invalid path"));
  EXPECT_THAT(error({{.name = "/ls/x/a"}, {.name = "/ls/y/a"}}), HasSubstr("another cell"));
  EXPECT_TRUE(no_call());
}

TEST_F(ClientPromisesTest, NamesAMasterThatKnowsNone) {
  start_with("/f");
  CallError out;
  client->list_promises([&](const Outcome<std::vector<PromiseInfo>>& result) { out = result.error(); });
  reply(next_call(), wire::BAD_ARGUMENT, [](wire::Reply& reply) { reply.set_message("a call of an unknown kind"); });
  EXPECT_EQ(out.code, CallCode::not_supported);
  EXPECT_THAT(out.message, HasSubstr("older release"));
}

TEST_F(FakePromisesTest, AreKeptOrGivenUp) {
  const HandleId file = open(a, "/f", {.mode = kReadWrite, .creation = Creation::must, .contents = "1"})->handle;
  const HandleId theirs = open(b, "/f", {.mode = kReadWrite})->handle;
  a.prepare("t", {{.kind = Kind::set_contents, .name = "/f", .contents = "2"}, {.kind = Kind::create, .name = "/new"}},
            record<void>("prepare"));
  b.prepare("u", {{.name = "/f"}}, record<void>("other"));
  b.set_contents(theirs, "3", {}, record<Stat>("b"));
  a.set_contents(file, "4", {}, record<Stat>("a"));
  a.get_contents(file, record<Contents>("read"));
  settle();
  EXPECT_THAT(log, ElementsAre("prepare: ok", "other: the lock is held", "read: 1"));
  log.clear();
  a.decide("t", true, record<void>("decide"));
  settle();
  EXPECT_EQ(log.size(), 3u) << "all go on";
  EXPECT_TRUE(cell.contents("/new"));
  EXPECT_THAT(cell.contents("/f").value(), testing::AnyOf("3", "4"));
  log.clear();
  a.prepare("t", {{.kind = Kind::remove, .name = "/f"}}, record<void>("prepare"));
  a.decide("t", false, record<void>("decide"));
  a.decide("t", true, record<void>("again"));
  settle();
  EXPECT_TRUE(cell.contents("/f"));
  EXPECT_THAT(log, ElementsAre("prepare: ok", "decide: ok", "again: no such node"));
}

TEST_F(FakePromisesTest, AreRefusedIfTheyCouldNotBeKept) {
  ASSERT_TRUE(open(a, "/d", {.creation = Creation::must, .directory = true}));
  const Stat stat = open(a, "/d/f", {.creation = Creation::must})->stat;
  const auto refused = [&](std::vector<Change> changes) {
    Outcome<void> outcome;
    a.prepare("t", std::move(changes), [&](Outcome<void> result) { outcome = std::move(result); });
    settle();
    a.decide("t", false, nullptr);
    return outcome ? "ok" : std::string(to_string(outcome.error().code));
  };
  EXPECT_EQ(refused({{.kind = Kind::remove, .name = "/d"}}), "the node has children");
  EXPECT_EQ(refused({{.kind = Kind::remove, .name = "/d/f"}, {.kind = Kind::remove, .name = "/d"}}), "ok");
  EXPECT_EQ(refused({{.kind = Kind::create, .name = "/d/f"}}), "the node exists");
  EXPECT_EQ(refused({{.kind = Kind::create, .name = "/d/f/x"}}), "not a directory");
  EXPECT_EQ(refused({{.kind = Kind::set_contents, .name = "/d"}}), "not a file");
  EXPECT_EQ(refused({{.name = "/d/f", .generation = stat.content_generation}}), "ok");
  EXPECT_EQ(refused({{.name = "/d/f", .generation = stat.content_generation + 1}}),
            "the node's generation (version) is not the expected one");
  EXPECT_EQ(refused({}), "bad argument");
  ASSERT_TRUE(open(a, "/e", {.creation = Creation::must, .directory = true, .ephemeral = true}));
  EXPECT_EQ(refused({{.kind = Kind::create, .name = "/e/x"}}), "bad argument") << "/e may be gone before the commit";
  EXPECT_EQ(refused({{.kind = Kind::create, .name = "/d/x"}}), "ok");
  const auto left = get([&](auto done) { b.list_promises(std::move(done)); }, std::vector<PromiseInfo>());
  EXPECT_THAT(*left, IsEmpty());
}

}  // namespace
}  // namespace conclave::chubby::promises_test
