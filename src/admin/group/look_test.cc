#include "admin/group/look.h"

#include <gtest/gtest.h>
#include <memory>
#include <optional>

#include "group/machine.h"
#include "group/record.h"
#include "sim/world/world.h"

namespace conclave::cli::group_look_test {
namespace {

using group::Identity;
using group::MemberId;

constexpr uint16_t kPort = 7400;

group::View view(uint32_t members) {
  group::View out{.number = 7, .members = {}, .former = {}, .order = 0, .key = Bytes(group::kKeyBytes, 'k')};
  for (uint32_t host = 1; host <= members; ++host) {
    const std::string address = env::to_string(sim::World::address(sim::World::kFirstClient + host, kPort));
    out.members.push_back({.who = {.id = MemberId(host), .name = {}, .address = address}});
  }
  return out;
}

// A process of the group on a host: the member of that number, or one that has its place.
class Process final : group::Links::Events {
 public:
  Process(const env::World& world, const Identity& self, std::optional<MemberId> former = {})
      : links_(world.network, world.executor, world.clock, *this) {
    EXPECT_TRUE(links_.listen({.host = "", .port = kPort}));
    links_.begin(self, Bytes(12, 'n'));
    if (former) links_.replace(*former);
    links_.add_key(view(1));
  }
  int messages = 0;

 private:
  void on_message(MemberId /*from*/, group::Message /*message*/) override { ++messages; }
  void on_connected(MemberId /*to*/) override {}
  void on_disconnected(MemberId /*to*/) override {}
  void on_left(MemberId /*from*/) override {}
  void on_gone(MemberId /*who*/, std::optional<MemberId> /*successor*/) override {}
  void on_key_missing() override {}

  group::Links links_;
};

class LookTest : public testing::Test {
 protected:
  std::unique_ptr<Process> process(uint32_t host, MemberId id, std::optional<MemberId> former = {}) {
    return std::make_unique<Process>(world_.client(host).env(), Identity{.id = id, .name = {}, .address = {}}, former);
  }
  std::vector<Presence> look(uint32_t members) { return look(view(members)); }
  std::vector<Presence> look(const group::View& view) {
    std::vector<Presence> out;
    const Look look(world_.client(0).env(), 0, view, [&](const std::vector<FoundMember>& found) {
      for (const FoundMember& one : found) out.push_back(one.presence);
    });
    const Instant begun = world_.now();
    EXPECT_TRUE(world_.run_until([&] { return !out.empty(); }, Look::kPatience + Duration::millis(1)));
    took_ = world_.now() - begun;
    world_.run_for(Look::kPatience);  // members are dialled on
    EXPECT_EQ(out.size(), view.members.size()) << "it tells once";
    return out;
  }

  sim::World world_{1};
  Duration took_;
};

TEST_F(LookTest, AMemberThatRunsLives) {
  const auto member = process(1, MemberId(1));
  EXPECT_EQ(look(1), std::vector{Presence::lives});
  EXPECT_EQ(member->messages, 1);
}

TEST_F(LookTest, AStoppedProcessLives) {
  const auto member = process(1, MemberId(1));
  world_.client(1).pause();
  EXPECT_EQ(look(1), std::vector{Presence::lives});
}

// The usual case: processes wait at the old addresses for the group to begin anew.
TEST_F(LookTest, WhoHasThePlaceOfAMemberIsNotThatMember) {
  const auto knows = process(1, MemberId(11), MemberId(1));
  const auto knows_not = process(2, MemberId(12));
  EXPECT_EQ(look(2), (std::vector{Presence::ended, Presence::ended}));
  EXPECT_LT(took_, Duration::millis(500)) << "nothing more is to come";
}

TEST_F(LookTest, WhereNothingListensTheMemberHasEnded) {
  for (const uint32_t host : {1U, 2U}) world_.client(host);
  EXPECT_EQ(look(2), (std::vector{Presence::ended, Presence::ended}));
}

TEST_F(LookTest, ALoopbackAddressSaysNothingOfAnotherMachine) {
  group::View two = view(2);
  two.members[0].who.address = "127.0.0.1:7400";
  two.members[1].who = {.id = group::make_member_id(group::kMachineBits, 2), .name = {}, .address = "127.0.0.1:7401"};
  EXPECT_EQ(look(two), (std::vector{Presence::ended, Presence::elsewhere}));
}

TEST_F(LookTest, SilenceIsNoEnd) {
  const auto cut_off = process(1, MemberId(1));
  const auto lives = process(3, MemberId(3));
  for (const uint32_t host : {0U, 2U}) world_.client(host);  // nothing listens there
  world_.isolate(sim::World::kFirstClient + 1);
  EXPECT_EQ(look(3), (std::vector{Presence::silent, Presence::ended, Presence::lives}));
}

}  // namespace
}  // namespace conclave::cli::group_look_test
