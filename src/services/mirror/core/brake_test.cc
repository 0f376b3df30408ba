#include "services/mirror/core/brake.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <utility>

namespace conclave::mirror::brake_test {
namespace {

using testing::HasSubstr;

// The copy shows transaction 10; since then the source has come to 20.
class MirrorBrake : public testing::Test {
 protected:
  MirrorBrake() {
    add("/g");
    for (int n = 0; n < 99; ++n) add(fmt::format("/g/{}", n));
  }

  void add(const std::string& path) {
    source[path] = target[path] = {.data = "old",
                                   .acl = {{.permissions = 1}},
                                   .created = Zxid(1),
                                   .written = Zxid(5),
                                   .children_changed = Zxid(5)};
  }
  void remove_at_source(int nodes) {
    for (int n = 0; n < nodes; ++n) source.erase(fmt::format("/g/{}", n));
    source["/g"].children_changed = Zxid(15);
  }
  std::string reason() const {
    const client::Acl writers;
    Copier copier{.options = options, .writers = writers, .room = 1000};
    Budget unlimited = Budget::unlimited();
    Scan scan(copier, source, target);
    scan.run(unlimited);
    Brake brake({options, source, target, shown, found, *scan.result()});
    size_t slices = 1;
    for (Budget budget(1); !brake.run(budget); budget = Budget(1)) ++slices;
    EXPECT_GE(slices, scan.result()->size());
    return brake.reason_to_hold().reason;
  }

  Options options = {.path = "/g", .into = "/g"};
  subtree::TreeNodes source;
  subtree::TreeNodes target;
  Record shown = {.origins = {{"/g", Zxid(1), 0}}, .cell = CellId(7), .zxid = Zxid(10)};
  Record found = {.origins = shown.origins, .cell = CellId(7), .zxid = Zxid(20)};
};

TEST_F(MirrorBrake, WhatTheSourceHasChangedSinceIsCopied) {
  remove_at_source(10);
  source["/g/50"].data = "new";
  source["/g/50"].written = Zxid(11);
  source["/g/new"] = {.acl = {{.permissions = 1}}, .created = Zxid(12)};
  EXPECT_EQ(reason(), "");
}

TEST_F(MirrorBrake, MoreThanATenthOfTheNodesAreGone) {
  remove_at_source(11);
  EXPECT_EQ(reason(),
            "resynchronizing the mirror would delete 11 of 100 nodes, overwrite 0 and create 0; more than 10 % of "
            "mirrored nodes no longer exist in the source cell");
  options.deleted_percent_max = 11;
  EXPECT_EQ(reason(), "");
}

TEST_F(MirrorBrake, NodesAboveTheCopyDoNotCount) {
  options.into = "/a/b";
  target = {{"/a", {}}, {"/a/b", {.data = "its own"}}};
  shown = {};
  EXPECT_THAT(reason(), HasSubstr("resynchronizing the mirror would delete 0 of 1 nodes"));
}

TEST_F(MirrorBrake, ASourceThatWasRestored) {
  found.cell = CellId(8);
  EXPECT_EQ(reason(), "");  // nothing differs
  remove_at_source(1);
  EXPECT_THAT(reason(), HasSubstr("restored from a backup"));
  found.cell = CellId();
  EXPECT_EQ(reason(), "");
  found.zxid = Zxid(9);
  EXPECT_THAT(reason(), HasSubstr("older than the mirrored copy"));
}

TEST_F(MirrorBrake, AnotherCellWithTheSameName) {
  remove_at_source(1);
  found.cell_uid = CellUid(3);
  EXPECT_EQ(reason(), "") << "the record is of an earlier release";
  shown.cell_uid = CellUid(5);
  EXPECT_THAT(reason(), HasSubstr("another cell with the same name"));
}

TEST_F(MirrorBrake, AnotherCellWithEqualData) {
  shown.cell_uid = CellUid(5);
  found.cell_uid = CellUid(3);
  EXPECT_THAT(reason(), HasSubstr("another cell with the same name"));
  found.cell = CellId(8);
  EXPECT_EQ(reason(), "") << "a restore that has lost nothing";
  found.origins.front().created_ms = 1;
  EXPECT_THAT(reason(), HasSubstr("points to another cell"));
  found.cell = shown.cell;
  found.cell_uid = shown.cell_uid;
  EXPECT_EQ(reason(), "") << "the same cell has created the subtree again";
  found.cell_uid = shown.cell_uid = CellUid();
  EXPECT_THAT(reason(), HasSubstr("points to another cell")) << "ZooKeeper has no identity";
}

TEST_F(MirrorBrake, AnUpgradeOrRollbackOfTheSourceChangesWhichNodesAreEphemeral) {
  for (int n = 0; n < 50; ++n) source[fmt::format("/g/{}", n)].ephemeral = true;
  found.cell_uid = CellUid(3);
  EXPECT_EQ(reason(), "");

  std::swap(shown.cell_uid, found.cell_uid);
  add("/g/0");
  target.erase("/g/0");
  EXPECT_EQ(reason(), "");
  source["/g/60"].data = "older";
  EXPECT_THAT(reason(), HasSubstr("/g/60 differs unexpectedly"));
}

TEST_F(MirrorBrake, DifferencesThatNoChangeExplains) {
  source["/g/1"].data = "older";
  EXPECT_THAT(reason(), HasSubstr("/g/1 differs unexpectedly"));
  add("/g/1");
  source.erase("/g/2");
  EXPECT_THAT(reason(), HasSubstr("/g/2 differs unexpectedly"));
  add("/g/2");
  target.erase("/g/3");
  EXPECT_THAT(reason(), HasSubstr("/g/3 differs unexpectedly"));
}

TEST_F(MirrorBrake, AnotherSubtreeAtTheSamePath) {
  remove_at_source(1);
  found.origins.front().created_ms = 1;
  EXPECT_THAT(reason(), HasSubstr("recreated since it was mirrored"));
}

TEST_F(MirrorBrake, TheFirstCopyOverwritesNoDataOfTheTarget) {
  shown = {};
  target = {{"/g", {}}};
  EXPECT_EQ(reason(), "");
  target["/g"].data = "its own";
  EXPECT_THAT(reason(), HasSubstr("already has data in /g"));
  shown.partial = true;  // written by a first copy that was interrupted
  EXPECT_EQ(reason(), "");
}

TEST_F(MirrorBrake, ARingIsFoundByTheNodeThatItBeginsWith) {
  const std::vector<Origin> origins = {{"/copy", Zxid(3), 9}, {"/g", Zxid(1), 0}};
  EXPECT_EQ(ring_through(origins, "/g/1", target), &origins[1]);
  EXPECT_EQ(ring_through(origins, "/beside", target), nullptr);
  target["/g"].created_ms = 1;
  EXPECT_EQ(ring_through(origins, "/g", target), nullptr);
}

}  // namespace
}  // namespace conclave::mirror::brake_test
