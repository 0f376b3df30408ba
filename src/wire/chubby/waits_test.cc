#include "wire/chubby/waits.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <utility>

#include "base/random.h"

namespace conclave::wire::chubby::waits_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

WaitPlace exclusive(int64_t session) {
  return {.session = SessionId(session)};
}
WaitPlace shared(int64_t session) {
  return {.session = SessionId(session), .shared = true};
}
WaitPlace lost(int64_t session) {
  return {.session = SessionId(session), .lost = true};
}
WaitPlace gives_way(uint64_t number, WaitPlace place) {
  place.gives_way = number;
  return place;
}
WaitLine lock(std::string path, std::vector<WaitPlace> holders, std::vector<WaitPlace> waiters) {
  return {.path = std::move(path), .holders = std::move(holders), .waiters = std::move(waiters)};
}
Wait wait(int64_t waiter, std::string path, int64_t blocker) {
  return {SessionId(waiter), std::move(path), SessionId(blocker)};
}

TEST(WaitingCycles, AQueueIsNone) {
  EXPECT_THAT(waiting_cycles({}), IsEmpty());
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(1)}, {exclusive(2), exclusive(3), shared(4)}),
                              lock("/b", {exclusive(2)}, {exclusive(3)})}),
              IsEmpty());
}

TEST(WaitingCycles, TwoThatWaitForEachOther) {
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(1)}, {exclusive(2)}), lock("/b", {exclusive(2)}, {exclusive(1)})}),
              ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1))));
}

TEST(WaitingCycles, AmongManyWhoWaitForThem) {
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(7)}, {exclusive(9), exclusive(1)}),
                              lock("/b", {exclusive(8)}, {exclusive(7), exclusive(2)}),
                              lock("/c", {exclusive(9)}, {exclusive(8)}), lock("/d", {exclusive(3)}, {exclusive(7)})}),
              ElementsAre(ElementsAre(wait(7, "/b", 8), wait(8, "/c", 9), wait(9, "/a", 7))));
}

TEST(WaitingCycles, ASessionThatWaitsForItself) {
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(5)}, {exclusive(5)})}), ElementsAre(ElementsAre(wait(5, "/a", 5))));
  // By two handles behind each other, which both get their turn.
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(1)}, {exclusive(5), exclusive(5)})}), IsEmpty());
}

TEST(WaitingCycles, ReadersDoNotWaitForReaders) {
  EXPECT_THAT(waiting_cycles({lock("/a", {shared(1)}, {shared(2)}), lock("/b", {shared(2)}, {shared(1)})}), IsEmpty());
  // But for a writer that came before them.
  EXPECT_THAT(
      waiting_cycles({lock("/a", {shared(3)}, {exclusive(2), shared(1)}), lock("/b", {exclusive(1)}, {exclusive(2)})}),
      ElementsAre(ElementsAre(wait(1, "/a", 2), wait(2, "/b", 1))));
}

TEST(WaitingCycles, ALostLockEndsByItself) {
  EXPECT_THAT(waiting_cycles({lock("/a", {lost(1)}, {exclusive(2)}), lock("/b", {exclusive(2)}, {exclusive(1)})}),
              IsEmpty());
}

TEST(WaitingCycles, EachIsToldOnce) {
  EXPECT_THAT(
      waiting_cycles({lock("/a", {exclusive(1)}, {exclusive(2)}), lock("/b", {exclusive(2)}, {exclusive(1)}),
                      lock("/c", {exclusive(3)}, {exclusive(4)}), lock("/d", {exclusive(4)}, {exclusive(3)})}),
      ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1)), ElementsAre(wait(3, "/d", 4), wait(4, "/c", 3))));
}

TEST(WaitingCycles, ACycleThatWaitsForAnotherOneIsToldToo) {
  EXPECT_THAT(
      waiting_cycles({lock("/a", {exclusive(1)}, {exclusive(2), exclusive(3)}),
                      lock("/b", {exclusive(2)}, {exclusive(1)}), lock("/c", {exclusive(3)}, {exclusive(4)}),
                      lock("/d", {exclusive(4)}, {exclusive(3)})}),
      ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1)), ElementsAre(wait(3, "/d", 4), wait(4, "/c", 3))));
}

// A thousand waiters on a few locks take no time worth mentioning.
TEST(WaitingCycles, ManyWaiters) {
  std::vector<WaitLine> locks = {lock("/a", {exclusive(1)}, {}), lock("/b", {exclusive(2)}, {})};
  for (int64_t session = 3; session < 3'000; ++session) {
    locks[0].waiters.push_back(session % 3 == 0 ? exclusive(session) : shared(session));
    locks[1].waiters.push_back(exclusive(session));
  }
  EXPECT_THAT(waiting_cycles(locks), IsEmpty());
  locks[0].waiters.push_back(exclusive(2));
  locks[1].waiters.push_back(exclusive(1));
  EXPECT_THAT(waiting_cycles(locks), ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1))));
}

// Who waits only because the same holder is in its way keeps nobody from anything.
TEST(WaitingCycles, WhoHoldsNothingIsInNone) {
  EXPECT_THAT(waiting_cycles({lock("/a", {exclusive(8)}, {exclusive(1), exclusive(2), exclusive(9)}),
                              lock("/b", {exclusive(9)}, {exclusive(8)})}),
              ElementsAre(ElementsAre(wait(8, "/b", 9), wait(9, "/a", 8))));
}

// A lock is free, and offered to the first in its line, which waits elsewhere by another thread.
TEST(WaitingCycles, BehindOneThatIsOfferedTheLock) {
  EXPECT_THAT(waiting_cycles({lock("/a", {}, {exclusive(1), shared(2)}), lock("/b", {exclusive(2)}, {exclusive(1)})}),
              ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1))));
  EXPECT_THAT(waiting_cycles({lock("/a", {}, {shared(1), shared(2)}), lock("/b", {exclusive(2)}, {exclusive(1)})}),
              IsEmpty());
  EXPECT_THAT(waiting_cycles({lock("/a", {}, {shared(1), exclusive(2)}), lock("/b", {exclusive(2)}, {exclusive(1)})}),
              ElementsAre(ElementsAre(wait(1, "/b", 2), wait(2, "/a", 1))));
}

// --- who gives way (TP-11)

std::vector<uint64_t> numbers(const std::vector<GivingWay>& ways) {
  std::vector<uint64_t> out;
  out.reserve(ways.size());
  for (const GivingWay& way : ways) out.push_back(way.number);
  return out;
}

TEST(GivingWay, TP_11_TheYoungestOfThoseWhoMay) {
  const auto among = [](uint64_t one, uint64_t two, uint64_t three) {
    return giving_way({lock("/a", {exclusive(1)}, {gives_way(one, exclusive(2))}),
                       lock("/b", {exclusive(2)}, {gives_way(two, exclusive(3))}),
                       lock("/c", {exclusive(3)}, {gives_way(three, exclusive(1))})});
  };
  EXPECT_THAT(among(0, 0, 0), IsEmpty());
  EXPECT_THAT(numbers(among(3, 0, 0)), ElementsAre(3));
  EXPECT_THAT(numbers(among(3, 7, 5)), ElementsAre(7));
  EXPECT_THAT(among(3, 7, 5).front().cycle, ElementsAre(wait(3, "/b", 2), wait(2, "/a", 1), wait(1, "/c", 3)));
}

TEST(GivingWay, TP_11_OnlyWhoKeepsACycleTogether) {
  const WaitLine back = lock("/b", {exclusive(2)}, {exclusive(1)});
  // 9 waits behind the two, 8 before them.
  EXPECT_THAT(
      giving_way(
          {lock("/a", {exclusive(1)}, {gives_way(4, exclusive(8)), exclusive(2), gives_way(5, exclusive(9))}), back}),
      IsEmpty());
  // Another wait of a session that is in one.
  EXPECT_THAT(giving_way({lock("/a", {exclusive(1)}, {exclusive(2)}), back,
                          lock("/c", {exclusive(7)}, {gives_way(6, exclusive(1))})}),
              IsEmpty());
  // A writer that waits for a reader keeps the next reader out.
  EXPECT_THAT(numbers(giving_way({lock("/a", {shared(1)}, {gives_way(4, exclusive(8)), shared(2)}), back})),
              ElementsAre(4));
}

TEST(GivingWay, TP_11_OneOfEachGroup) {
  EXPECT_THAT(numbers(giving_way({lock("/a", {exclusive(1)}, {gives_way(1, exclusive(2))}),
                                  lock("/b", {exclusive(2)}, {gives_way(2, exclusive(1))}),
                                  lock("/c", {exclusive(3)}, {gives_way(3, exclusive(4))}),
                                  lock("/d", {exclusive(4)}, {gives_way(4, exclusive(3))})})),
              testing::UnorderedElementsAre(2, 4));
}

// Sessions that hold and want locks at random: when nobody is left who has to give way there is no cycle, and none of
// them gave way without one.
TEST(GivingWay, TP_11_EndsEveryCycleAndNothingElse) {
  Random random(11);
  size_t ended = 0;
  for (int round = 0; round < 300; ++round) {
    std::vector<WaitLine> lines;
    uint64_t number = 0;
    for (int path = 0; path < 6; ++path) {
      WaitLine line = lock(fmt::format("/{}", path), {exclusive(path % 4 + 1)}, {});
      line.holders.front().shared = random.chance(1, 2);
      for (int64_t session = 1; session <= 8; ++session) {
        if (!random.chance(1, 5)) continue;
        line.waiters.push_back(gives_way(++number, random.chance(1, 3) ? shared(session) : exclusive(session)));
      }
      lines.push_back(std::move(line));
    }
    while (!waiting_cycles(lines).empty()) {
      const std::vector<GivingWay> ways = giving_way(lines);
      ASSERT_THAT(ways, testing::SizeIs(waiting_cycles(lines).size()));
      for (const GivingWay& way : ways) {
        for (size_t i = 0; i < way.cycle.size(); ++i) {
          ASSERT_EQ(way.cycle[i].blocker, way.cycle[(i + 1) % way.cycle.size()].waiter);
        }
        for (WaitLine& line : lines)
          ended += std::erase_if(line.waiters, [&](const WaitPlace& waiter) { return waiter.gives_way == way.number; });
      }
    }
    EXPECT_THAT(giving_way(lines), IsEmpty());
  }
  EXPECT_GT(ended, 300u);
}

TEST(GivingWay, TP_11_TheCycleInWords) {
  EXPECT_EQ(to_text({wait(1, "/b", 2), wait(2, "/a", 1)}),
            "session 0x1 waits for /b behind session 0x2; session 0x2 waits for /a behind session 0x1");
  const std::string text = to_text(WaitCycle(1'000, wait(1, "/b", 2)));
  EXPECT_LT(text.size(), 1'200u);
  EXPECT_THAT(text, testing::EndsWith("; ..."));
}

}  // namespace
}  // namespace conclave::wire::chubby::waits_test
