// The client of several cells, over cells in memory. With real cells under faults: sim/spread.
#include "client/chubby/cells/cells.h"

#include "client/chubby/cells/cell_list.h"
#include "client/chubby/names.h"
#include "client/chubby/testing/fake.h"
#include "wire/chubby/sequencer.h"

namespace conclave::chubby {
namespace cells_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class OverCells : public FakeTest {
 protected:
  // A client of these cells, each named by a letter; a capital is another cell with the name of the small one.
  Cells& client(const std::string& letters) {
    std::vector<std::string> names;
    for (const char letter : letters) names.emplace_back(1, static_cast<char>(std::tolower(letter)));
    clients.push_back(
        std::make_unique<Cells>(executor, world.client(1).env().entropy, names, [this, letters](size_t i) {
          auto fake = std::make_unique<Fake>(cells[letters[i]], executor);
          session[letters[i]] = fake.get();
          return fake;
        }));
    return *clients.back();
  }
  Outcome<std::vector<std::string>> spread(Cells& by, const std::string& name) {
    return get([&](auto done) { by.spread(name, std::move(done)); }, std::vector<std::string>());
  }
  Outcome<Opened> make(LockService& by, const std::string& name) {
    return open(by, name, {.mode = kReadWrite, .creation = Creation::if_missing, .contents = name});
  }
  std::string where(Cells& by, const std::string& name) {
    return get([&](auto done) { by.locate(name, std::move(done)); }, std::string()).value();
  }
  std::vector<std::string> names_in(LockService& by, const std::string& name) {
    const HandleId handle = open(by, name, {}).value().handle;
    const auto listed = get([&](auto done) { by.read_directory(handle, std::move(done)); }, Directory());
    std::vector<std::string> names;
    for (const DirectoryEntry& entry : listed.value()) names.push_back(entry.name + (entry.stat.directory ? "/" : ""));
    return names;
  }
  std::string remove(LockService& by, const std::string& name) {
    by.remove(open(by, name, {.mode = kReadWrite}).value().handle, record<void>("remove"));
    settle();
    return std::exchange(log, {}).back();
  }
  bool valid(Cells& by, const std::string& sequencer) {
    return get([&](auto done) { by.check_sequencer(sequencer, std::move(done)); }, false).value();
  }
  std::string lock(Cells& by, HandleId handle) {
    return get([&](auto done) { by.try_acquire(handle, LockMode::exclusive, std::move(done)); }, Acquired())
        .value()
        .sequencer;
  }
  // Changes of this file wait until let_go().
  void hold(char in, const std::string& name) {
    holder = std::make_unique<Fake>(cells[in], executor);
    holder->prepare("p", {{.kind = Change::Kind::set_contents, .name = name}}, nullptr);
    settle();
  }
  void let_go() {
    holder->decide("p", false, nullptr);
    settle();
  }

  std::map<char, FakeCell> cells;
  std::map<char, Fake*> session;  // the latest with each cell
  std::unique_ptr<Fake> holder;
  std::vector<std::unique_ptr<Cells>> clients;
};

TEST_F(OverCells, CH_20_ANameSaysWhichCellAndOtherwiseMeansTheFirst) {
  Cells& mine = client("ba");
  ASSERT_TRUE(make(mine, "/x"));
  ASSERT_TRUE(make(mine, "/ls/a/x"));
  EXPECT_EQ(cells['b'].contents("/x"), "/x");
  EXPECT_EQ(cells['a'].contents("/x"), "/ls/a/x");
  EXPECT_FALSE(make(mine, "/ls/local/x")->created);
  EXPECT_EQ(make(mine, "/ls/c/x").error().code, CallCode::wrong_cell);
}

TEST_F(OverCells, CH_92_ClientsWithAllCellsInAnyOrderSeeOneDirectory) {
  Cells& mine = client("abc");
  EXPECT_THAT(spread(mine, "/app/jobs").value(), ElementsAre("a", "b", "c"));
  Cells& theirs = client("cdba");
  std::vector<std::string> names;
  std::set<char> used;
  for (char letter = 'a'; letter <= 'p'; ++letter) {
    const std::string name = std::string("/app/jobs/") + letter;
    ASSERT_TRUE(make(mine, name)->created);
    EXPECT_FALSE(make(theirs, name)->created);
    const Name place = parse_name(where(theirs, name)).value();
    EXPECT_EQ(cells[place.cell[0]].contents(place.path), name);
    used.insert(place.cell[0]);
    names.emplace_back(1, letter);
  }
  EXPECT_THAT(used, ElementsAre('a', 'b', 'c'));
  EXPECT_EQ(names_in(theirs, "/app/jobs"), names);
  EXPECT_THAT(names_in(theirs, "/app"), ElementsAre("jobs/"));
  EXPECT_EQ(open(theirs, "/app/jobs/z/z", {}).error().code, CallCode::no_node);
}

TEST_F(OverCells, AChildLivesWholeInOneCellAndOpensBelowHandles) {
  ASSERT_TRUE(spread(client("abc"), "/jobs"));
  Cells& mine = client("abc");
  const auto below = [&](HandleId parent, const char* name, bool directory) {
    return get(
               [&](auto done) {
                 mine.open(parent, name, {.creation = Creation::if_missing, .directory = directory}, std::move(done));
               },
               Opened())
        .value();
  };
  const Opened jobs = below(mine.root(), "jobs", true);
  EXPECT_TRUE(jobs.stat.directory && !jobs.created);
  below(below(jobs.handle, "7", true).handle, "state", false);
  EXPECT_FALSE(below(mine.root(), "jobs/7/state", false).created);
  EXPECT_EQ(where(mine, "/jobs/7/state"), where(mine, "/jobs/7") + "/state");
}

TEST_F(OverCells, AClientWithAnotherListIsRefusedAndMakesNothing) {
  ASSERT_TRUE(spread(client("abc"), "/jobs"));
  Cells& lacking = client("ba");
  Cells& mistaken = client("aBc");
  Fake plain(cells['b'], executor);
  size_t refused = 0;
  for (char letter = 'a'; letter <= 'p'; ++letter) {
    const std::string name = std::string("/jobs/") + letter;
    EXPECT_THAT(make(lacking, name).error().message,
                HasSubstr("spread over the cells a, b, c, but this client's list of cells does not include c"));
    EXPECT_EQ(open(lacking, name, {}).error().code, CallCode::wrong_cell);
    EXPECT_EQ(make(plain, name).error().code, CallCode::not_a_directory);
    if (!where(mistaken, name).starts_with("/ls/b/")) continue;
    ++refused;
    EXPECT_THAT(make(mistaken, name).error().message, HasSubstr("cell b has no part"));
    EXPECT_EQ(open(mistaken, name, {}).error().code, CallCode::wrong_cell);
  }
  EXPECT_GT(refused, 0U);
  EXPECT_THAT(names_in(client("abc"), "/jobs"), IsEmpty());
  EXPECT_THAT(spread(lacking, "/jobs").error().message, HasSubstr("cannot be changed"));
}

TEST_F(OverCells, OnlyANewNameIsSpreadAndSpreadingAgainCompletesIt) {
  Cells& mine = client("ab");
  ASSERT_TRUE(make(mine, "/ls/b/taken"));
  EXPECT_THAT(spread(mine, "/taken").error().message, HasSubstr("in cell b the path already exists, and only a new"));
  EXPECT_FALSE(cells['a'].contents("/taken"));
  EXPECT_EQ(spread(mine, "/").error().code, CallCode::bad_argument);
  ASSERT_TRUE(spread(mine, "/jobs"));
  EXPECT_THAT(spread(mine, "/jobs").value(), IsEmpty());
  EXPECT_THAT(spread(mine, "/jobs/more").error().message, HasSubstr("already spread (sharded) over cells: /jobs"));
  Fake plain(cells['b'], executor);
  EXPECT_EQ(remove(plain, parse_marker(*cells['a'].contents("/jobs")).value()->part()), "remove: ok");
  EXPECT_THAT(spread(mine, "/jobs").value(), ElementsAre("b"));
}

TEST_F(OverCells, CH_92_ItIsRemovedOnlyWhenEmptyAndThenTheNameIsFreeForAll) {
  Cells& mine = client("abc");
  Cells& theirs = client("abc");
  ASSERT_TRUE(spread(mine, "/jobs"));
  ASSERT_TRUE(make(theirs, "/jobs/x"));
  EXPECT_EQ(remove(mine, "/jobs"), fmt::format("remove: {}", to_string(CallCode::not_empty)));
  EXPECT_EQ(remove(mine, "/jobs/x"), "remove: ok");
  EXPECT_EQ(remove(mine, "/jobs"), "remove: ok");
  for (const char* name : {"a", "b", "c"})
    EXPECT_THAT(names_in(mine, fmt::format("/ls/{}", name)), ElementsAre(".spread/"));
  ASSERT_TRUE(open(mine, "/jobs", {.creation = Creation::must, .directory = true}));
  ASSERT_TRUE(make(theirs, "/jobs/x"));
  EXPECT_EQ(cells['a'].contents("/jobs/x"), "/jobs/x");
}

TEST_F(OverCells, AFileOfAMarkersLengthIsAFile) {
  Cells& mine = client("ab");
  ASSERT_TRUE(open(mine, "/x", {.creation = Creation::must, .contents = Bytes(kMarkerBytes, 'x')}));
  EXPECT_FALSE(open(mine, "/x", {}).value().stat.directory);
  EXPECT_EQ(make(mine, "/x/y").error().code, CallCode::not_a_directory);
}

TEST_F(OverCells, CH_40_TheChildrenOfAllCellsAreReported) {
  Cells& mine = client("abc");
  ASSERT_TRUE(spread(mine, "/jobs"));
  ASSERT_TRUE(open(mine, "/jobs", {.events = {.children = true}, .on_event = hear("jobs")}));
  std::vector<std::string> expected;
  for (char letter = 'a'; letter <= 'h'; ++letter) {
    ASSERT_TRUE(make(mine, std::string("/jobs/") + letter));
    expected.push_back(fmt::format("jobs: {} {}", to_string(EventKind::child_added), letter));
  }
  EXPECT_EQ(log, expected);
}

TEST_F(OverCells, CH_37_SequencersHaveTheNamesThatProgramsUse) {
  Cells& mine = client("abc");
  ASSERT_TRUE(spread(mine, "/jobs"));
  for (const char* name : {"/x", "/ls/b/x", "/jobs", "/jobs/1", "/jobs/2", "/jobs/3"}) {
    const HandleId handle = make(mine, name)->handle;
    const std::string sequencer = lock(mine, handle);
    EXPECT_TRUE(SequencerVerifier().accept(sequencer, name)) << sequencer;
    EXPECT_EQ(mine.get_sequencer(handle).value(), sequencer);
    Cells& theirs = client("acb");
    const HandleId guarded = make(theirs, "/ls/c/guarded")->handle;
    theirs.set_sequencer(guarded, sequencer);
    EXPECT_TRUE(valid(theirs, sequencer)) << sequencer;
    theirs.set_contents(guarded, "1", std::nullopt, record<Stat>("held"));
    settle();
    mine.release(handle, nullptr);
    theirs.set_contents(guarded, "2", std::nullopt, record<Stat>("released"));
    settle();
    EXPECT_THAT(std::exchange(log, {}),
                ElementsAre("held: stat", fmt::format("released: {}", to_string(CallCode::sequencer_invalid))));
  }
}

TEST_F(OverCells, X1_AChangeWaitsForThoseInOtherCellsEvenIfTheyAreCancelled) {
  Cells& mine = client("ab");
  const HandleId data = make(mine, "/ls/b/data")->handle;
  const HandleId guard = make(mine, "/lock")->handle;
  const std::string sequencer = lock(mine, guard);
  hold('b', "/data");
  const CallId write = mine.set_contents(data, "new", std::nullopt, record<Stat>("write"));
  mine.release(guard, record<void>("release"));
  EXPECT_TRUE(mine.cancel(write));
  settle();
  EXPECT_TRUE(valid(client("ab"), sequencer));
  let_go();
  EXPECT_THAT(log, ElementsAre("write: cancelled", "release: ok"));
  EXPECT_EQ(cells['b'].contents("/data"), "new");
}

TEST_F(OverCells, NeitherAWaitForALockNorAHeldChangeHoldsUpWhatWouldEndIt) {
  Cells& mine = client("ab");
  Cells& theirs = client("ab");
  lock(theirs, make(theirs, "/lock")->handle);
  const HandleId data = make(mine, "/ls/b/data")->handle;
  const HandleId wanted = make(mine, "/lock")->handle;
  mine.acquire(wanted, LockMode::exclusive, record<Acquired>("acquire"));
  mine.set_contents(data, "1", std::nullopt, record<Stat>("write"));
  settle();
  hold('b', "/data");
  mine.set_contents(data, "2", std::nullopt, nullptr);
  mine.decide("other", true, record<void>("decide"));
  settle();
  mine.close(wanted, nullptr);
  settle();
  EXPECT_THAT(
      log, ElementsAre("write: stat", HasSubstr("decide"), fmt::format("acquire: {}", to_string(CallCode::not_open))));
}

TEST_F(OverCells, CH_98_WhatSucceedsAfterItWasCancelledIsUndone) {
  Cells& mine = client("ab");
  const HandleId handle = make(mine, "/ls/b/lock")->handle;
  EXPECT_TRUE(mine.cancel(mine.try_acquire(handle, LockMode::exclusive, nullptr)));
  settle();
  EXPECT_TRUE(mine.cancel(mine.open("/ls/b/gone", {.creation = Creation::must, .ephemeral = true}, nullptr)));
  settle();
  EXPECT_FALSE(mine.get_sequencer(handle));
  EXPECT_FALSE(cells['b'].contents("/gone"));
}

TEST_F(OverCells, X2_JeopardyInOneCellBlocksCallsToAll) {
  Cells& mine = client("ab");
  mine.on_session([this](SessionEvent event) { log.emplace_back(to_string(event)); });
  const HandleId file = make(mine, "/x")->handle;
  session['b']->jeopardize();
  mine.set_contents(file, "1", std::nullopt, record<Stat>("write"));
  settle();
  EXPECT_THAT(log, ElementsAre("jeopardy"));
  session['b']->make_safe();
  settle();
  EXPECT_THAT(log, ElementsAre("jeopardy", "safe", "write: stat"));
}

TEST_F(OverCells, X2_ASessionThatExpiresInOneCellEndsInAllAfterTheLockDelay) {
  Cells& mine = client("abc");
  mine.on_session([this](SessionEvent event) { log.emplace_back(to_string(event)); });
  ASSERT_TRUE(open(mine, "/alive", {.creation = Creation::must, .ephemeral = true}));
  const HandleId held =
      open(mine, "/ls/c/lock", {.mode = kReadWrite, .lock_delay_ms = 5000, .creation = Creation::must})->handle;
  const std::string sequencer = lock(mine, held);
  session['b']->expire();
  settle();
  EXPECT_THAT(log, ElementsAre("expired"));
  EXPECT_THAT(make(mine, "/x").error().message, HasSubstr("the session with cell b has expired"));
  mine.restart();
  EXPECT_EQ(mine.get_sequencer(held).error().code, CallCode::session_expired);
  world.run_for(Duration::millis(4900));
  EXPECT_TRUE(valid(mine, sequencer));
  world.run_for(Duration::millis(200));
  EXPECT_FALSE(valid(mine, sequencer));
  EXPECT_FALSE(cells['a'].contents("/alive"));
}

TEST(SeveralCells, LocksOfOnePathInTwoCellsAreTwoLocks) {
  const auto order = in_lock_order({{"/ls/c/x"}, {"/x"}, {"/ls/a/x"}, {"/ls/b/x"}}, LockMode::shared, "b").value();
  std::vector<std::string> names;
  names.reserve(order.size());
  for (const LockName& lock : order) names.push_back(lock.name);
  EXPECT_THAT(names, ElementsAre("/ls/a/x", "/ls/b/x", "/ls/c/x"));
}

TEST(SeveralCells, TheListIsReadAsPeopleWriteItOrTheMistakeIsNamed) {
  EXPECT_THAT(parse_cell_list("\xEF\xBB\xBF a = x:1,y ;\r\nb.2=[::1]:2;\r\n").value(),
              ElementsAre(ListedCell{"a", "x:1,y"}, ListedCell{"b.2", "[::1]:2"}));
  for (const auto& [text, why] : std::map<std::string, std::string>{{"a=x,b=y", "semicolons"},
                                                                    {"a=x b=y", "semicolons"},
                                                                    {"x;y", "lacks the name"},
                                                                    {"a=x;a=y", "twice"},
                                                                    {"a=", "no server"},
                                                                    {"=x", "not a valid cell name"},
                                                                    {"local=x", "not a valid cell name"},
                                                                    {"a/b=x", "not a valid cell name"},
                                                                    {";", "no cell is listed"}}) {
    EXPECT_THAT(parse_cell_list(text).error().message, HasSubstr(why)) << text;
  }
}

// Directories that exist depend on both.
TEST(SeveralCells, TheMarkerAndThePlacesOfChildrenNeverChange) {
  const Layout layout{.id = "0123456789abcdef", .cells = {"a", "b", "c", "d"}};
  std::string places;
  for (const char* child : {"0", "1", "2", "3", "4", "5", "6", "7", "leader"}) places += layout.cell_of(child);
  EXPECT_EQ(places, "baaadcbcb");
  Bytes marker = marker_of(layout).value();
  EXPECT_EQ(marker.size(), 1021U);
  EXPECT_THAT(marker, testing::StartsWith("conclave spread directory 1\nid 0123456789abcdef\ncells a b c d\n"));
  EXPECT_EQ(parse_marker(marker).value(), layout);
  marker[marker.find("a b")] = 'x';
  EXPECT_THAT(parse_marker(marker).error().message, HasSubstr("damaged"));
  marker[marker.find('1')] = '2';
  EXPECT_THAT(parse_marker(marker).error().message, HasSubstr("later release"));
}

}  // namespace cells_test
}  // namespace conclave::chubby
