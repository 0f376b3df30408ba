#include "replica/members/founding.h"

#include <deque>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <optional>
#include <set>

#include "base/random.h"

namespace conclave::replica::founding_test {
namespace {

using consensus::DiskId;
using consensus::Member;
using testing::HasSubstr;
using wire::peer::Introduction;

constexpr ReplicaId kA{1}, kB{2}, kC{3}, kD{4};
const std::vector<Member> kThree = {{kA}, {kB}, {kC}};

class Draws final : public env::Entropy {
 public:
  explicit Draws(uint64_t seed) : random_(seed) {}
  Bytes bytes(size_t size) override { return Bytes(size, '\0'); }
  uint64_t u64() override { return random_.u64(); }

 private:
  Random random_;
};

// Processes with disks, and connections between them that keep order, break, and now and then deliver a frame of a
// connection that is gone.
class Town {
 public:
  explicit Town(uint64_t seed, std::vector<Member> configured = kThree) : draws(seed), configured_(configured) {
    for (const Member& member : configured) start(member.id);
  }

  void start(ReplicaId id) {
    Disk& disk = disks_[id];
    if (disk.name == DiskId()) disk.name = DiskId(++last_disk_);
    lives_[id].emplace(id, disk.name, configured_, disk.founders, disk.log_of.empty(), FrontEnds(), draws);
    if (disk.founders.empty() && lives_[id]->founded()) disk.founders = lives_[id]->founders();
  }
  void stop(ReplicaId id) {
    for (const auto& [other, life] : lives_) disconnect(id, other);
    lives_[id].reset();
  }
  void wipe(ReplicaId id) {
    stop(id);
    disks_[id] = {};
  }
  bool up(ReplicaId id) { return lives_[id].has_value(); }
  // Entries come from a member of a cell.
  void learn(ReplicaId from, ReplicaId to) {
    if (!connected_.contains(std::minmax(from, to)) || !lives_[from]->founded() || lives_[to]->may_found()) return;
    disks_[to].log_of = disks_[from].founders;
    lives_[to]->log_begins();
  }
  bool holds_log(ReplicaId id) { return !disks_[id].log_of.empty(); }
  void connect(ReplicaId a, ReplicaId b) {
    if (a == b || !up(a) || !up(b) || connected_.contains(std::minmax(a, b))) return;
    connected_.insert(std::minmax(a, b));
    lives_[a]->on_up(b);
    lives_[b]->on_up(a);
    say(a, b);
    say(b, a);
  }
  void disconnect(ReplicaId a, ReplicaId b) {
    if (connected_.erase(std::minmax(a, b)) == 0) return;
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      for (Introduction& lost : wires_[{from, to}]) strays_.push_back({from, to, std::move(lost)});
      wires_[{from, to}].clear();
      if (up(to)) lives_[to]->on_down(from);
    }
  }
  void say(ReplicaId from, ReplicaId to) {
    if (connected_.contains(std::minmax(from, to))) {
      wires_[{from, to}].push_back(lives_[from]->introduction_to(to, false));
    }
  }
  void say_to_all(ReplicaId from) {
    for (const auto& [to, life] : lives_) {
      if (to != from) say(from, to);
    }
  }
  bool deliver(ReplicaId from, ReplicaId to) {
    std::deque<Introduction>& wire = wires_[{from, to}];
    if (wire.empty()) return false;
    const Introduction next = std::move(wire.front());
    wire.pop_front();
    hear(from, to, next);
    return true;
  }
  void deliver_stray(uint64_t which) {
    if (strays_.empty()) return;
    const Stray stray = strays_[which % strays_.size()];
    if (connected_.contains(std::minmax(stray.from, stray.to))) hear(stray.from, stray.to, stray.introduction);
  }
  void hear(ReplicaId from, ReplicaId to, const Introduction& introduction) {
    Founding& life = *lives_[to];
    switch (life.on_introduction(from, introduction, false)) {
      case Founding::Heard::nothing:
        return;
      case Founding::Heard::answer:
        return say(to, from);
      case Founding::Heard::founded:
        disks_[to].founders = life.founders();
        check();
        return say_to_all(to);
      case Founding::Heard::news:
        return say_to_all(to);
    }
  }
  // All that is under way arrives, and everybody says so once more.
  void settle() {
    for (int round = 0; round < 20; ++round) {
      for (const Member& a : configured_) {
        for (const Member& b : configured_) connect(a.id, b.id);
      }
      for (const Member& a : configured_) {
        if (up(a.id)) say_to_all(a.id);
      }
      for (bool some = true; some;) {
        some = false;
        for (const Member& a : configured_) {
          for (const Member& b : configured_) some = deliver(a.id, b.id) || some;
        }
      }
    }
  }
  // N1, N2: whatever a disk holds is of one cell.
  void check() {
    const std::vector<Member>* known = nullptr;
    for (const auto& [id, disk] : disks_) {
      for (const std::vector<Member>* founders : {&disk.founders, &disk.log_of}) {
        if (founders->empty()) continue;
        if (known != nullptr) {
          EXPECT_EQ(*known, *founders);
        }
        known = founders;
      }
    }
  }
  size_t founded() {
    return static_cast<size_t>(std::ranges::count_if(disks_, [](const auto& d) { return !d.second.founders.empty(); }));
  }
  Founding& at(ReplicaId id) { return *lives_[id]; }

  Draws draws;

 private:
  struct Disk {
    DiskId name;
    std::vector<Member> founders;
    std::vector<Member> log_of;  // who founded the cell of which it holds entries
  };
  struct Stray {
    ReplicaId from, to;
    Introduction introduction;
  };
  const std::vector<Member> configured_;
  uint64_t last_disk_ = 0;
  std::map<ReplicaId, Disk> disks_;
  std::map<ReplicaId, std::optional<Founding>> lives_;
  std::set<std::pair<ReplicaId, ReplicaId>> connected_;
  std::map<std::pair<ReplicaId, ReplicaId>, std::deque<Introduction>> wires_;
  std::vector<Stray> strays_;
};

TEST(Founding, ACellBeginsWhenAllItsVotersHaveMet) {
  Town town(1);
  town.connect(kA, kB);
  while (town.deliver(kA, kB) || town.deliver(kB, kA)) {
  }
  EXPECT_EQ(town.founded(), 0u) << "two of three may be the rest of a cell whose third member knows it";
  EXPECT_THAT(town.at(kA).waits_for().text, HasSubstr("not connected yet: 3"));
  town.settle();
  EXPECT_EQ(town.founded(), 3u);
  const std::vector<Member> all = {{kA, true, DiskId(1)}, {kB, true, DiskId(2)}, {kC, true, DiskId(3)}};
  EXPECT_EQ(town.at(kB).founders(), all);
}

TEST(Founding, AReplicaAloneFoundsAtOnce) {
  Draws draws(1);
  EXPECT_TRUE(Founding(kA, DiskId(5), {{kA}}, {}, true, {}, draws).founded());
  EXPECT_TRUE(Founding(kA, DiskId(5), {{kA}, {kB, false}}, {}, true, {}, draws).founded())
      << "observers are not waited for";
  EXPECT_FALSE(Founding(kB, DiskId(5), {{kA}, {kB, false}}, {}, true, {}, draws).founded());
  EXPECT_FALSE(Founding(kA, DiskId(5), {}, {}, true, {}, draws).founded());
  Founding member(kA, DiskId(5), {{kA}}, {}, false, {}, draws);
  EXPECT_FALSE(member.founded()) << "it has a log: that of its cell, which has grown around it (N2)";
  EXPECT_THAT(member.waits_for().text, HasSubstr("has data of an existing cell"));
}

TEST(Founding, WhoLostItsDiskIsToldSo) {  // B38
  Town town(1);
  town.settle();
  town.wipe(kC);
  town.start(kC);
  EXPECT_FALSE(town.at(kC).founded());
  town.settle();
  EXPECT_FALSE(town.at(kC).founded());
  EXPECT_THAT(town.at(kC).waits_for().text, HasSubstr("lost its disk"));
}

TEST(Founding, OneOfTwoThatLostTheirDisksDoesNotFoundWithTheOther) {  // B38
  Town town(1);
  town.settle();
  town.stop(kA);  // the only one that remembers
  for (const ReplicaId id : {kB, kC}) {
    town.wipe(id);
    town.start(id);
  }
  town.settle();
  EXPECT_EQ(town.founded(), 1u);
  town.start(kA);
  town.settle();
  EXPECT_EQ(town.founded(), 1u);
}

TEST(Founding, DisksLostOneAfterTheOtherMakeNoSecondCell) {  // N2
  Town town(1);
  town.settle();
  EXPECT_FALSE(town.at(kA).may_found());
  for (const ReplicaId id : {kA, kB, kC}) {
    town.wipe(id);
    town.start(id);
    EXPECT_TRUE(town.at(id).may_found()) << "until it hears of the cell";
    town.settle();
    town.learn(kC, id);
  }
  ASSERT_TRUE(town.holds_log(kA));
  EXPECT_EQ(town.founded(), 0u) << "the first one has the tree";
  EXPECT_THAT(town.at(kA).waits_for().text, HasSubstr("lost its disk"));
  EXPECT_THAT(town.at(kC).waits_for().text, HasSubstr("replicas 1, 2 already belong to one"));
  for (const ReplicaId id : {kA, kB, kC}) {
    town.stop(id);
    town.start(id);
    town.settle();
  }
  EXPECT_EQ(town.founded(), 0u) << "nor after restarts";
  EXPECT_THAT(town.at(kA).waits_for().text, HasSubstr("has data of an existing cell"));
}

TEST(Founding, AnObserverKnowsOfTheCellWhoseVotersLostTheirDisks) {
  Town town(1, {{kA}, {kB}, {kC, false}});
  town.settle();
  ASSERT_EQ(town.founded(), 3u);
  for (const ReplicaId id : {kA, kB}) town.wipe(id);
  town.start(kA);
  town.connect(kA, kC);
  while (town.deliver(kA, kC) || town.deliver(kC, kA)) {
  }
  town.start(kB);
  town.settle();
  EXPECT_EQ(town.founded(), 1u);
}

TEST(Founding, VotersWaitForAnObserverThatMayHaveTheData) {
  Draws draws(1);
  Founding voter(kA, DiskId(1), {{kA}, {kB, false}}, {}, true, {}, draws, /*restored=*/false,
                 /*awaits_observers=*/true);
  EXPECT_FALSE(voter.founded());
  const Founding without_repair(kA, DiskId(1), {{kA}, {kB, false}}, {}, true, {}, draws);
  EXPECT_TRUE(without_repair.founded());
}

TEST(Founding, WhoKnowsAFoundingTakesNoOther) {
  Draws draws(1);
  const std::vector<Member> known = {{kA, true, DiskId(1)}, {kB, true, DiskId(2)}};
  Founding founding(kA, DiskId(1), known, known, true, {}, draws);
  founding.on_up(kB);
  const uint64_t call = founding.introduction_to(kB, true).call;
  const Introduction other{
      .call = 9, .heard = call, .disk = DiskId(7), .founded = true, .founders = {{kA, true, DiskId(1)}}};
  EXPECT_NE(founding.on_introduction(kB, other, true), Founding::Heard::founded);
  EXPECT_EQ(founding.founders(), known);
}

TEST(Founding, ObserversJoinInWhateverTheirDisk) {
  Town town(1, {{kA}, {kB}, {kC, false}});
  town.settle();
  EXPECT_EQ(town.founded(), 3u);
  town.wipe(kC);
  town.start(kC);
  town.settle();
  EXPECT_EQ(town.founded(), 3u);
}

TEST(Founding, OthersThatAreConfiguredDifferentlyAreNamed) {
  Draws draws(1);
  Founding founding(kA, DiskId(1), kThree, {}, true, {}, draws);
  founding.on_up(kB);
  const uint64_t call = founding.introduction_to(kB, false).call;
  founding.on_introduction(kB, {.call = 9, .heard = call, .disk = DiskId(2), .founders = {{kA}, {kB}, {kC}, {kD}}},
                           false);
  EXPECT_THAT(founding.waits_for().text, HasSubstr("replicas 2 are configured with a different member list"));
}

TEST(Founding, ANewcomerIsToldToBeAdded) {
  Draws draws(1);
  Founding founding(kD, DiskId(4), {{kA}, {kB}, {kC}, {kD}}, {}, true, {}, draws);
  founding.on_up(kB);
  const uint64_t call = founding.introduction_to(kB, false).call;
  EXPECT_EQ(founding.on_introduction(kB, {.call = 9, .heard = call, .disk = DiskId(2), .founded = true}, false),
            Founding::Heard::answer);
  EXPECT_FALSE(founding.founded());
  EXPECT_THAT(founding.waits_for().text, HasSubstr("member add"));
  EXPECT_EQ(founding.disk_of(kB), DiskId(2));
}

TEST(Founding, WhatAnswersNoCallOfThisConnectionIsNotBelieved) {
  Draws draws(1);
  Founding founding(kA, DiskId(1), kThree, {}, true, {}, draws);
  founding.on_up(kB);
  const Introduction late{
      .call = 9, .heard = 77, .disk = DiskId(2), .founded = true, .founders = {{kA, true, DiskId(1)}}};
  founding.on_introduction(kB, late, false);
  EXPECT_EQ(founding.disk_of(kB), DiskId());
  EXPECT_FALSE(founding.founded());
}

// Whatever breaks, restarts, is wiped or comes late: foundings that disks know are equal (N1), and who was not wiped
// gets there in the end.
TEST(Founding, FoundingsThatDisksKnowAreEqual) {
  size_t founded_in_the_middle = 0, with_a_lost_disk = 0, with_a_log_alone = 0;
  for (uint64_t seed = 1; seed <= 3000; ++seed) {
    Town town(seed);
    Random random(seed);
    const std::vector<ReplicaId> ids = {kA, kB, kC};
    const auto any = [&] { return ids[random.below(ids.size())]; };
    // The founders are gone, and somebody has their log.
    const auto log_is_left = [&] {
      return town.founded() == 0 && std::ranges::any_of(ids, [&](ReplicaId id) { return town.holds_log(id); });
    };
    bool was_left = false;
    const int steps = seed % 4 == 0 ? 800 : 150;  // in the long ones all disks are lost one after the other
    for (int step = 0; step < steps; ++step) {
      const ReplicaId a = any(), b = any();
      switch (random.below(40)) {
        case 0:
          town.stop(a);
          break;
        case 1:
          if (random.below(2) == 0) town.wipe(a);
          break;
        case 2:
          if (!town.up(a)) town.start(a);
          break;
        case 3:
          town.disconnect(a, b);
          break;
        case 4:
          town.deliver_stray(random.u64());
          break;
        case 5:
          if (town.up(a)) town.say_to_all(a);
          break;
        case 6:
        case 7:
        case 8:
        case 9:
        case 10:
        case 11:
          town.connect(a, b);
          break;
        default:
          town.deliver(a, b);
          town.learn(a, b);
      }
      town.check();
      was_left = was_left || log_is_left();
    }
    if (was_left) ++with_a_log_alone;
    if (town.founded() > 0 && town.founded() < 3) ++founded_in_the_middle;
    for (const ReplicaId id : ids) {
      if (!town.up(id)) town.start(id);
    }
    const size_t before = town.founded();
    const bool founds = before == 0 && !log_is_left();
    town.settle();
    town.check();
    EXPECT_GE(town.founded(), founds ? 3 : before) << seed;
    if (before > 0 && town.founded() < 3) ++with_a_lost_disk;
    if (HasFailure()) FAIL() << "seed " << seed;
  }
  EXPECT_GT(founded_in_the_middle, 30u);
  EXPECT_GT(with_a_lost_disk, 5u);
  EXPECT_GT(with_a_log_alone, 5u);
}

TEST(Founding, ARestoredCellIsNotFoundedOnEmptyDisks) {
  Draws draws(1);
  const Founding alone(kA, DiskId(1), {{kA}}, {}, true, {}, draws, /*restored=*/true);
  EXPECT_FALSE(alone.founded());
  EXPECT_TRUE(alone.waits_for().text.ends_with(kRestoredWithoutData));
  Founding of_three(kA, DiskId(1), kThree, {}, true, {}, draws, /*restored=*/true);
  EXPECT_TRUE(of_three.introduction_to(kB, false).founders.empty());
  EXPECT_TRUE(Founding(kA, DiskId(1), kThree, kThree, false, {}, draws, /*restored=*/true).founded());
}

}  // namespace
}  // namespace conclave::replica::founding_test
