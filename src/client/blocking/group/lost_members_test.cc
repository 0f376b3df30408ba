// Members on machines of their own, in the world of the simulator: cut off, killed, come back.
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>

#include "client/blocking/group/testing/machine.h"
#include "group/progress.h"

namespace conclave::group::lost_members_test {
namespace {

using blocking::Stage;

class LostMembers : public testing::Test {
 protected:
  Machine& start(uint32_t number) {
    machines_.push_back(std::make_unique<Machine>(stage, cell_, world, number));
    return *machines_.back();
  }
  std::optional<Bytes> file() const { return cell_.contents("/groups/notes"); }
  void remove_file(Machine& by) {
    ASSERT_TRUE(by.client().open("/groups/notes", {.mode = {.write = true}}).value().remove());
  }
  bool until(const std::function<bool()>& reached) { return stage.run_until(reached, Duration::seconds(60)); }

  sim::World world{1};
  Stage stage{world};
  chubby::FakeCell cell_;

 private:
  std::vector<std::unique_ptr<Machine>> machines_;
};

TEST_F(LostMembers, OneThatIsCutOffJoinsAgain) {
  Machine& one = start(1);
  Machine& two = start(2);
  Machine& three = start(3);
  for (Machine* const machine : {&one, &two, &three}) ASSERT_TRUE(machine->join());
  ASSERT_TRUE(one.group->multicast("all hear"));
  const auto alone = world.now();
  world.isolate(sim::World::kFirstClient + 3);
  ASSERT_TRUE(one.group->multicast("two hear"));
  EXPECT_LT(world.now() - alone, Duration::seconds(1)) << "silence was noticed";
  const auto lost = three.group->multicast("nobody may answer for this", {}, {.timeout = Duration::seconds(5)});
  ASSERT_FALSE(lost);

  world.heal_all();
  ASSERT_TRUE(until([&] { return three.notes.view().members.size() == 3; }));
  ASSERT_TRUE(three.group->multicast("all hear again"));
  ASSERT_TRUE(one.group->barrier());
  EXPECT_EQ(three.notes.lines(), one.notes.lines());
  EXPECT_EQ(three.notes.loads(), 2);
}

// Both groups are in a view 1, with different keys.
TEST_F(LostMembers, AGroupWhoseFileWasReplacedJoinsTheNewOne) {
  Machine& one = start(1);
  Machine& listener = start(2);
  Machine& other = start(3);
  ASSERT_TRUE(one.join());
  ASSERT_TRUE(listener.join(Duration::seconds(30), true));
  ASSERT_TRUE(one.group->multicast("old"));
  one.session->jeopardize();
  remove_file(other);
  ASSERT_TRUE(other.join());
  ASSERT_TRUE(other.group->multicast("new"));
  one.session->make_safe();
  ASSERT_TRUE(until([&] { return other.notes.view().members.size() == 2; }));
  ASSERT_TRUE(one.group->barrier());
  EXPECT_EQ(one.notes.lines(), other.notes.lines());
  EXPECT_TRUE(until([&] { return listener.notes.lines() == other.notes.lines(); }));
}

TEST_F(LostMembers, AListenerFollowsAGroupThatStartsAgainAtALowerView) {
  Machine& one = start(1);
  Machine& two = start(2);
  Machine& listener = start(3);
  Machine& other = start(4);
  ASSERT_TRUE(one.join());
  ASSERT_TRUE(two.join());
  ASSERT_TRUE(listener.join(Duration::seconds(30), true));
  one.kill();
  two.kill();
  remove_file(other);
  ASSERT_TRUE(other.join());
  ASSERT_TRUE(other.group->multicast("new"));
  EXPECT_TRUE(until([&] { return listener.notes.lines() == other.notes.lines(); }));
}

TEST_F(LostMembers, OneSurvivorIsEnough) {
  Machine& one = start(1);
  Machine& two = start(2);
  ASSERT_TRUE(one.join());
  ASSERT_TRUE(two.join());
  ASSERT_TRUE(one.group->multicast("both hear"));
  const Instant lost = world.now();
  one.kill();
  ASSERT_TRUE(two.group->multicast("one is left"));
  EXPECT_LT(world.now() - lost, Duration::millis(50)) << "a refused connection tells at once";
  Machine& three = start(3);
  ASSERT_TRUE(three.join());
  EXPECT_EQ(three.notes.lines(), (std::vector<std::string>{"1 1:both hear", "2 2:one is left"}));
}

TEST_F(LostMembers, OneTooManyHearsWhyItWaits) {
  for (uint32_t number = 1; number <= kMembersMax; ++number) ASSERT_TRUE(start(number).join());
  Machine& last = start(kMembersMax + 1);
  const auto joined = last.join(Duration::seconds(3));
  ASSERT_FALSE(joined);
  EXPECT_NE(joined.error().message.find("16 members"), std::string::npos) << joined.error().message;
}

TEST_F(LostMembers, AListenerDoesNotWaitForTheDead) {
  std::vector<Machine*> members;
  for (uint32_t number = 1; number <= 4; ++number) {
    members.push_back(&start(number));
    ASSERT_TRUE(members.back()->join());
  }
  Machine& listener = start(5);
  ASSERT_TRUE(listener.join(Duration::seconds(30), true));
  for (const size_t dead : {3U, 2U, 1U}) members[dead]->kill();
  const Instant lost = world.now();
  ASSERT_TRUE(members[0]->group->multicast("one is left"));
  ASSERT_TRUE(until([&] { return listener.notes.lines() == members[0]->notes.lines(); }));
  EXPECT_LT(world.now() - lost, Duration::millis(500)) << "a refused connection tells at once";
}

// Its state is of no use then, and that of the next one comes late.
TEST_F(LostMembers, TheOneThatANewcomerFollowsIsLostWhileItLoads) {
  Machine& one = start(1);
  Machine& two = start(2);
  Machine& three = start(3);
  ASSERT_TRUE(one.join());
  ASSERT_TRUE(two.join());
  ASSERT_TRUE(one.group->multicast("before"));
  one.notes.on_save = [&] { stage.sleep(Duration::seconds(4)); };
  bool loads = false;
  three.notes.on_load = [&] {
    loads = true;
    stage.sleep(Duration::seconds(2));
  };
  bool has_joined = false;
  const auto thread = stage.begin([&] { has_joined = three.join().has_value(); });
  ASSERT_TRUE(until([&] { return loads; }));
  two.kill();
  ASSERT_TRUE(one.group->multicast("meanwhile"));
  ASSERT_TRUE(until([&] { return has_joined; }));
  ASSERT_TRUE(three.group->barrier());
  EXPECT_EQ(three.notes.lines(), one.notes.lines());
}

TEST_F(LostMembers, AfterTheEndOfAllNewOnesAtTheirAddressesBeginAnew) {
  Machine& one = start(1);
  Machine& two = start(2);
  ASSERT_TRUE(one.join());
  ASSERT_TRUE(two.join());
  ASSERT_TRUE(one.group->multicast("lost"));
  one.kill();
  two.kill();
  Machine& another = start(1);
  const auto joined = another.join(Duration::seconds(5));
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error().code, CallCode::deadline_exceeded);
  EXPECT_NE(joined.error().message.find("host-1002:7400"), std::string::npos) << joined.error().message;

  Machine& the_other = start(2);
  bool has_joined = false;
  const auto thread = stage.begin([&] { has_joined = another.join().has_value(); });
  ASSERT_TRUE(the_other.join());
  ASSERT_TRUE(until([&] { return has_joined && the_other.notes.view().members.size() == 2; }));
  EXPECT_TRUE(the_other.notes.lines().empty());
}

TEST_F(LostMembers, OneThatWasAloneGoesOnAtItsAddress) {
  Machine& one = start(1);
  ASSERT_TRUE(one.join());
  one.kill();
  Machine& another = start(1);
  const Instant began = world.now();
  ASSERT_TRUE(another.join());
  EXPECT_LT(world.now() - began, Duration::millis(50));
  EXPECT_EQ(another.notes.view().number, 2U);
}

TEST_F(LostMembers, ACellThatWasMadeFromABackupGetsTheViewAgain) {
  Machine& one = start(1);
  Machine& two = start(2);
  ASSERT_TRUE(one.join());
  const Bytes old = file().value();
  ASSERT_TRUE(two.join());
  const Bytes newest = file().value();
  chubby::Fake admin(cell_, world.client(9).env().executor);
  for (const Machine* const machine : {&one, &two}) {  // each of them can do it
    admin.open("/groups/notes", {.mode = {.read = true, .write = true}},
               [&](const auto& opened) { admin.set_contents(opened->handle, old, {}, nullptr); });
    ASSERT_TRUE(until([&] { return file() == old; }));
    machine->session->fail_over();
    EXPECT_TRUE(until([&] { return file() == newest; }));
  }
}

TEST_F(LostMembers, WithoutTheCellAGroupGoesOnUntilSomebodyIsLost) {
  Machine& one = start(1);
  Machine& two = start(2);
  Machine& three = start(3);
  for (Machine* const machine : {&one, &two, &three}) ASSERT_TRUE(machine->join());
  for (Machine* const machine : {&one, &two, &three}) machine->session->jeopardize();
  ASSERT_TRUE(two.group->multicast("no cell"));
  three.kill();
  EXPECT_EQ(two.group->multicast("waits", {}, {.timeout = Duration::seconds(5)}).error().code,
            CallCode::deadline_exceeded);
  for (Machine* const machine : {&one, &two}) machine->session->make_safe();
  ASSERT_TRUE(two.group->multicast("goes on"));
  ASSERT_TRUE(one.group->barrier());
  EXPECT_EQ(one.notes.lines(), (std::vector<std::string>{"1 2:no cell", "2 2:waits", "3 2:goes on"}));
}

}  // namespace
}  // namespace conclave::group::lost_members_test
