#include "server/cell/verdict.h"

#include <gtest/gtest.h>

namespace conclave::server {
namespace {

CellState cell_of(size_t count) {
  CellState cell{.self = "1", .waits_for = "", .master = "2", .master_tells = true, .members = {}};
  for (size_t i = 1; i <= count; ++i) cell.members.push_back({.id = std::to_string(i)});
  return cell;
}

void expect(const CellState& cell, bool ok, int64_t may_fail, const char* text, const char* more) {
  const Verdict verdict = judge(cell);
  EXPECT_EQ(verdict.text, text);
  EXPECT_EQ(verdict.more, more);
  EXPECT_EQ(verdict.ok, ok) << text;
  EXPECT_EQ(verdict.may_fail, may_fail) << text;
}

TEST(Verdict, AllInStep) {
  expect(cell_of(3), true, 1, "Serving. All three replicas are caught up.",
         "One of the voters can fail without stopping the cell.");
  expect(cell_of(5), true, 2, "Serving. All five replicas are caught up.",
         "Two of the voters can fail without stopping the cell.");
  expect(cell_of(2), true, 0, "Serving. Both replicas are caught up.",
         "The cell stops serving if one more voter fails.");
  CellState one = cell_of(1);
  one.master = "1";
  expect(one, true, 0, "Serving.", "This is the only replica: if it fails, the cell stops.");
}

TEST(Verdict, AVoterOrAnObserverIsSilent) {
  CellState cell = cell_of(3);
  cell.members[2].in_step = false;
  expect(cell, false, 0, "Serving, but the master has no contact with replica 3.",
         "The cell stops serving if one more voter fails.");
  cell.members.push_back({.id = "4", .voter = false, .in_step = false});
  cell.members[2].in_step = true;
  expect(cell, false, 1, "Serving, but the master has no contact with replica 4.",
         "One of the voters can fail without stopping the cell.");
}

TEST(Verdict, OneIsInStepAndNotReachableFromHere) {
  CellState cell = cell_of(3);
  cell.members[2].reachable = false;
  expect(cell, false, 1, "Serving, but replica 1 cannot reach replica 3.",
         "One of the voters can fail without stopping the cell.");
}

TEST(Verdict, OneIsBehind) {
  CellState cell = cell_of(5);
  cell.members[3].behind = 9'000;
  EXPECT_TRUE(judge(cell).ok) << "so much may be under way";
  cell.members[4].behind = 250'000;
  expect(cell, false, 1, "Serving, but replica 5 is behind.",
         "Replica 5 is 250000 log entries behind. One of the voters can fail without stopping the cell.");
}

TEST(Verdict, NoMaster) {
  CellState cell = cell_of(3);
  cell.master = "";
  expect(cell, false, 0, "Not serving: replica 1 has no master.",
         "All voters are reachable; they should elect a master within seconds.");
  cell.members[1].reachable = cell.members[2].reachable = false;
  expect(cell, false, 0, "Not serving: replica 1 has no master.",
         "From replica 1, replicas 2 and 3 are not reachable; a master needs 2 of 3 voters.");
  cell.waits_for = "the cell does not list this replica";
  expect(cell, false, 0, "Not serving: replica 1 is not a member of a cell yet.",
         "The cell does not list this replica.");
}

TEST(Verdict, AMasterWithoutAQuorum) {
  CellState cell = cell_of(3);
  cell.master = "1";
  cell.master_has_quorum = false;
  cell.members[1].reachable = cell.members[2].reachable = false;
  EXPECT_EQ(judge(cell).text, "Not serving: replica 1 is the master and has lost its quorum.");
}

TEST(Verdict, AMasterThatDoesNotTell) {
  CellState cell = cell_of(3);
  cell.master_tells = false;
  expect(cell, false, 0, "Serving.", "The master, replica 2, has not reported which replicas are caught up.");
  cell.members[2].reachable = false;
  EXPECT_EQ(judge(cell).text, "Serving, but replica 3 is not reachable from replica 1.");
}

}  // namespace
}  // namespace conclave::server
