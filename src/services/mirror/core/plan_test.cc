// From nodes of the source to requests at the target: changes.h, backlog.h and plan.h.
#include "services/mirror/core/plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/overloaded.h"
#include "services/mirror/core/backlog.h"

namespace conclave::mirror::plan_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const client::AclEntry kWriter = {.scheme = "digest", .id = "mirror:hash"};
const client::AclEntry kAnyone = {.permissions = 1};
const client::AclEntry kAnn = {.permissions = 1, .scheme = "sasl", .id = "ann"};
const client::AclEntry kBob = {.permissions = 1, .scheme = "sasl", .id = "bob"};

std::optional<Copy> copy(Bytes data, uint64_t written = 1, client::Acl acl = {kAnyone, kWriter}) {
  return Copy{.data = std::move(data), .acl = std::move(acl), .written = Zxid(written)};
}

// Plans in the shortest possible slices.
std::vector<Request> plan(Changes changes, size_t room, subtree::TreeNodes* target) {
  std::vector<Request> out;
  for (Plan plan(std::move(changes), room, target); !plan.has_ended();) {
    Budget budget(1);
    if (auto request = plan.next(budget)) out.push_back(*std::move(request));
  }
  return out;
}

// A text for each request.
std::vector<std::string> requests(Changes changes, subtree::TreeNodes target, size_t room = 10'000) {
  const Overloaded word{[](const client::CreateOperation& part) { return "+" + part.path; },
                        [](const client::RemoveOperation& part) { return "-" + part.path; },
                        [](const auto& part) { return "=" + part.path; }};
  std::vector<std::string> out;
  for (const Request& request : plan(std::move(changes), room, &target)) {
    std::vector<std::string> words;
    if (const auto* transaction = std::get_if<Transaction>(&request)) {
      for (const client::Operation& operation : *transaction) words.push_back(std::visit(word, operation));
    } else {
      for (const client::AclEntry& entry : *std::get<AclChanges>(request).front().acl) words.push_back(entry.id);
    }
    out.push_back(fmt::format("{}", fmt::join(words, " ")));
  }
  return out;
}

TEST(MirrorPlan, ALargeChangeIsCutInTheOrderOfTheSourceAndDeletesLast) {
  const subtree::TreeNode there = {.data = "old", .acl = {kAnyone, kWriter}};
  const subtree::TreeNodes target = {{"/g", there}, {"/g/current", there}, {"/g/v1", there}, {"/g/v1/file", there}};
  const Changes changes = {{"/g/current", copy("v2", 9)}, {"/g/v1", {}},   {"/g/v1/file", {}}, {"/g/v2", copy("", 8)},
                           {"/g/v2/file", copy("", 5)},   {"/g/never", {}}};
  EXPECT_THAT(requests(changes, target), ElementsAre("+/g/v2 +/g/v2/file =/g/current -/g/v1/file -/g/v1"));
  EXPECT_THAT(requests(changes, target, 200), ElementsAre("+/g/v2 +/g/v2/file", "=/g/current -/g/v1/file -/g/v1"));
  EXPECT_THAT(requests({{"/g", copy("old")}}, target), ElementsAre());
}

TEST(MirrorPlan, NodesAboveTheCopyAreCreatedOpenToAll) {
  subtree::TreeNodes target = {{"/a", {}}};
  plan({{"/a/b/c", copy("x")}}, 1000, &target);
  EXPECT_THAT(*target.at("/a/b").acl, ElementsAre(client::AclEntry()));
  EXPECT_THAT(*target.at("/a/b/c").acl, ElementsAre(kAnyone, kWriter));
}

TEST(MirrorPlan, NoReaderSeesDataThatItCouldNotReadAtTheSource) {
  const auto change = [](client::Acl from, client::Acl to) {
    return requests({{"/g", copy("new", 1, std::move(to))}}, {{"/g", {.data = "old", .acl = std::move(from)}}});
  };
  EXPECT_THAT(change({kAnyone, kWriter}, {kAnn, kWriter}), ElementsAre("ann mirror:hash", "=/g"));
  EXPECT_THAT(change({kAnn, kWriter}, {kAnyone, kWriter}), ElementsAre("=/g", "anyone mirror:hash"));
  EXPECT_THAT(change({kAnn, kWriter}, {kBob, kWriter}), ElementsAre("mirror:hash", "=/g", "bob mirror:hash"));
}

TEST(MirrorPlan, ARequestIsBuiltOnlyWhenItIsAskedFor) {
  Changes changes;
  for (uint64_t n = 0; n < 1000; ++n) changes.emplace(fmt::format("/{}", n), copy(Bytes(1000, 'x'), n));
  subtree::TreeNodes target;
  Plan plan(std::move(changes), 11'000, &target);
  Budget slice(100 * cost::kUpdate);
  EXPECT_FALSE(plan.next(slice));
  EXPECT_GT(slice.left(), -10 * static_cast<int64_t>(cost::kUpdate));
  Budget unlimited = Budget::unlimited();
  EXPECT_EQ(std::get<Transaction>(plan.next(unlimited).value()).size(), 10u);
  EXPECT_LE(target.size(), 11u);
}

class MirrorCopier : public testing::Test {
 protected:
  Result<Changes> differences() { return run(Scan(copier, source, target)); }
  Result<Changes> changes(Changed changed) { return run(Scan(copier, source, std::move(changed))); }
  Result<Changes> run(Scan scan) {
    slices = 1;
    for (Budget budget(1); !scan.run(budget); budget = Budget(1)) ++slices;
    return std::move(scan.result());
  }

  Options options = {.path = "/from", .into = "/to", .request_bytes_max = 1200};
  client::Acl writers = {kWriter};
  GroupMembers groups;
  subtree::TreeNodes source = {{"/from", {.acl = {client::AclEntry()}}}};
  subtree::TreeNodes target = {{"/to", {.acl = {kAnyone, kWriter}}}};
  Copier copier{.options = options, .writers = writers, .room = 1000, .groups = &groups};
  size_t slices = 0;  // of the last scan
};

TEST_F(MirrorCopier, ReadersStayAndEphemeralNodesAndWritersDoNot) {
  EXPECT_TRUE(differences()->empty());
  source["/from/a"] = {.acl = {client::AclEntry(), {.permissions = 2, .scheme = "sasl", .id = "bob"}}};
  source["/from/e"] = {.ephemeral = true};
  target["/to/e"] = {};
  const Changes changes = differences().value();
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_THAT(*changes.at("/to/a")->acl, ElementsAre(kAnyone, kWriter));
  EXPECT_FALSE(changes.at("/to/e"));
}

TEST_F(MirrorCopier, ASecretIsNotGivenToTheCommonIdentity) {
  source["/from/secret"] = {.acl = {kAnn}};
  EXPECT_THAT(differences().error().message, HasSubstr("/from/secret has a restricted ACL"));
  options.target.auth = {"digest:mirror:own"};
  EXPECT_THAT(*differences()->at("/to/secret")->acl, ElementsAre(kAnn, kWriter));
}

TEST_F(MirrorCopier, AGroupIsReplacedByItsMembersAtTheSource) {
  options.target.auth = {"digest:mirror:own"};
  groups["payroll"] = members_of("# staff\r\n sasl:ann \r\naclfile:other\nip:nowhere\nnonsense\n\nsasl:bob\nsasl:ann");
  groups["editors"] = members_of("sasl:eve");
  const auto group = [](int32_t permissions, const char* name) {
    return client::AclEntry{.permissions = permissions, .scheme = "aclfile", .id = name};
  };
  source["/from/closed"] = {.acl = {group(1, "payroll"), group(2, "editors")}};
  source["/from/missing"] = {.acl = {group(1, "nobody")}};
  source["/from/open"] = {.acl = {kAnyone, group(31, "editors")}};
  const Changes changes = differences().value();
  EXPECT_THAT(*changes.at("/to/closed")->acl, ElementsAre(kAnn, kBob, kWriter));
  EXPECT_THAT(*changes.at("/to/missing")->acl, ElementsAre(kWriter));
  EXPECT_THAT(*changes.at("/to/open")->acl, ElementsAre(kAnyone, kWriter));
}

TEST_F(MirrorCopier, AChangedGroupChangesTheNodesThatItMayRead) {
  options.target.auth = {"digest:mirror:own"};
  groups["payroll"] = {kAnn};
  source["/from/closed"] = {.acl = {{.permissions = 1, .scheme = "aclfile", .id = "payroll"}}};
  source["/from/other"] = {.acl = {{.permissions = 1, .scheme = "aclfile", .id = "editors"}}};
  const Changes found = changes({.groups = {"payroll"}}).value();
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(*found.at("/to/closed")->acl, ElementsAre(kAnn, kWriter));
  EXPECT_GE(slices, source.size());
}

TEST_F(MirrorCopier, AFirstCopyIsComparedInSlicesAndDuplicatesNeitherDataNorAccessLists) {
  for (int n = 0; n < 100; ++n) source[fmt::format("/from/{}", n)] = {.data = Bytes(100, 'x'), .acl = {kAnyone}};
  plan(differences().value(), 1000, &target);
  EXPECT_GE(slices, source.size());
  EXPECT_EQ(&*target.at("/to/7").data, &*source.at("/from/7").data);
  EXPECT_EQ(&*target.at("/to/7").acl, &*target.at("/to/99").acl);
}

TEST_F(MirrorCopier, AnEphemeralDirectoryIsCopiedWhileItHasAPermanentChild) {
  source["/from/d"] = source["/from/d/e"] = {.acl = {kAnyone}, .ephemeral = true};
  source["/from/d-beside"] = target["/to/d-beside"] = {.acl = {kAnyone, kWriter}};
  EXPECT_FALSE(differences()->contains("/to/d"));
  source["/from/d/file"] = {.acl = {kAnyone}};
  EXPECT_TRUE(differences()->at("/to/d"));
  EXPECT_TRUE(changes({.paths = {"/from/d/file"}})->at("/to/d"));
  source.erase("/from/d/file");
  EXPECT_FALSE(changes({.paths = {"/from/d/file"}})->at("/to/d"));
}

TEST_F(MirrorCopier, ASpreadDirectoryIsRefusedEvenIfItsMarkerWasCopiedBefore) {
  source["/from"].is_marker = true;
  EXPECT_THAT(differences().error().message, HasSubstr("/from: it is a spread directory"));
}

TEST_F(MirrorCopier, ANodeThatLeavesNoRoomForTheFenceIsNamed) {
  source["/from/large"] = {.data = Bytes(1000, 'x'), .acl = {client::AclEntry()}};
  EXPECT_THAT(differences().error().message, HasSubstr("/from/large is too large to mirror (a request of 1286 bytes"));
}

TEST(MirrorBacklog, StatesAreMergedOnlyAsFarAsOneTransactionHoldsThem) {
  Backlog backlog;
  const size_t room = 2 * request_bytes("/a", copy("1"));
  backlog.add({{"/a", copy("1")}}, Zxid(1), room);
  backlog.add({{"/a", copy("2")}}, Zxid(2), room);
  backlog.add({{"/b", copy("3")}}, Zxid(3), room);
  backlog.add({{"/a", {}}}, Zxid(4), room);
  const Backlog::State first = backlog.take();
  EXPECT_EQ(first.zxid, Zxid(3));
  EXPECT_EQ(first.changes.at("/a")->data, "2");
  EXPECT_EQ(backlog.take().zxid, Zxid(4));
  EXPECT_TRUE(backlog.empty());
}

TEST(MirrorBacklog, ATargetThatStandsStillCostsNoMoreThanTheBound) {
  Backlog backlog;
  const size_t megabytes = (Backlog::kBytesMax >> 20) + 1;
  for (size_t n = 1; n <= megabytes; ++n) backlog.add({{"/a", copy(Bytes(1 << 20, 'x'))}}, Zxid(n), 1 << 20);
  EXPECT_EQ(backlog.take().zxid, Zxid(megabytes - 1));
  EXPECT_EQ(backlog.take().zxid, Zxid(megabytes));
  EXPECT_TRUE(backlog.empty());
}

}  // namespace
}  // namespace conclave::mirror::plan_test
