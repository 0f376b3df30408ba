// Two PeerLanes on a modelled link, with a rate, a delay and an unlimited queue.
#include "env/link/peer_lanes.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "env/testing/fakes.h"

namespace conclave::env::peer_lanes_test {
namespace {

struct Wire {
  uint64_t bytes_per_second;
  Duration delay;
  Instant busy_until = {};
};

class End final : public PeerLanes::Connection {
 public:
  End(FakeClock& clock, FakeExecutor& executor, Wire& out)
      : lanes(clock, *this, 8 << 20), clock_(clock), executor_(executor), out_(out) {}

  void write(Bytes frame) override {
    ++writes;
    out_.busy_until = std::max(out_.busy_until, clock_.time) +
                      Duration::micros(static_cast<int64_t>((frame.size() + 16) * 1'000'000 / out_.bytes_per_second));
    arrival_ = std::max(arrival_, out_.busy_until + out_.delay);
    executor_.schedule(arrival_ - clock_.time, [this, frame] { EXPECT_TRUE(other->lanes.receive(frame)); });
  }
  void deliver(BytesView frame) override {
    frames.emplace_back(frame);
    bytes += frame.size();
  }
  void on_activity(LinkActivity /*activity*/) override {}

  PeerLanes lanes;
  End* other = nullptr;
  std::vector<Bytes> frames;
  uint64_t bytes = 0;
  uint64_t writes = 0;

 private:
  FakeClock& clock_;
  FakeExecutor& executor_;
  Wire& out_;
  Instant arrival_;
};

struct Link {
  Link(FakeClock& clock, FakeExecutor& executor, Wire& there, Wire& back)
      : near(clock, executor, there), far(clock, executor, back) {
    near.other = &far;
    far.other = &near;
  }
  End near, far;
};

class Lanes : public testing::Test {
 protected:
  void shape(uint64_t megabits, int64_t round_trip_ms) {
    for (Wire* const wire : {&there, &back}) {
      wire->bytes_per_second = megabits * 125'000;
      wire->delay = Duration::micros(round_trip_ms * 500 + 50);
    }
  }
  static void load(End& end, int megabytes, PeerLane lane = PeerLane::ordered) {
    for (int i = 0; i < megabytes; ++i) end.lanes.send(Bytes(1'000'000, 'x'), lane);
  }
  // Returns the longest time for which a heartbeat would have waited in the queue of the link.
  int64_t longest_queue_ms(int seconds) {
    Duration longest{0};
    for (int step = 0; step < seconds * 100; ++step) {
      executor.advance(Duration::millis(10));
      longest = std::max(longest, there.busy_until - clock.time);
    }
    return longest.ms();
  }

  FakeClock clock;
  FakeExecutor executor{&clock};
  Wire there{125'000'000, Duration::micros(50)}, back = there;
  Link link{clock, executor, there, back};
};

TEST_F(Lanes, EachLaneKeepsItsOrderAndItsBytes) {
  shape(20, 10);
  Random random(1);
  std::map<char, std::vector<Bytes>> sent, arrived;
  for (int i = 0; i < 300; ++i) {
    const bool is_background = random.chance(1, 2);
    // A frame may begin with the byte that the frames of the link begin with.
    Bytes frame{static_cast<char>(random.below(2)), is_background ? 'b' : 'o'};
    frame.append(random.below(random.chance(1, 4) ? 100'000 : 100), static_cast<char>(i));
    sent[frame[1]].push_back(frame);
    link.near.lanes.send(frame, is_background ? PeerLane::background : PeerLane::ordered);
    executor.advance(Duration::micros(static_cast<int64_t>(random.below(5000))));
  }
  executor.advance(Duration::seconds(10));
  for (const Bytes& frame : link.far.frames) arrived[frame[1]].push_back(frame);
  EXPECT_TRUE(arrived == sent);
  EXPECT_EQ(link.near.lanes.queued_bytes(), 0U);
}

TEST_F(Lanes, AFrameOvertakesThoseOfLaterLanes) {
  shape(2, 0);
  link.near.lanes.send(Bytes(500'000, 's'), PeerLane::background);
  link.near.lanes.send(Bytes(400'000, 'e'), PeerLane::ordered);
  link.near.lanes.send(Bytes(50'000, 'r'), PeerLane::urgent);
  link.near.lanes.send("heartbeat", PeerLane::urgent);
  executor.advance(Duration::millis(80));
  EXPECT_EQ(link.far.frames, std::vector<Bytes>{"heartbeat"});
  executor.advance(Duration::seconds(5));
  std::string order;
  for (const Bytes& frame : link.far.frames) order += frame.front();
  EXPECT_EQ(order, "hres");
}

TEST_F(Lanes, BulkDataFillsTheLinkAndKeepsItsQueueShort) {
  for (const auto& [megabits, round_trip_ms] : {std::pair(2, 0), {20, 0}, {2, 100}, {20, 100}, {100, 200}}) {
    there = back = {};
    shape(static_cast<uint64_t>(megabits), round_trip_ms);
    Link fresh(clock, executor, there, back);
    load(fresh.near, megabits * 3);
    EXPECT_LE(longest_queue_ms(20), 70 + round_trip_ms * 5 / 2) << megabits << " Mbit/s, " << round_trip_ms << " ms";
    EXPECT_GE(fresh.far.bytes + 1'000'000, there.bytes_per_second * 20 * 85 / 100) << megabits << " Mbit/s";
    EXPECT_GE(fresh.near.lanes.saturated_bytes_per_second().value_or(0), there.bytes_per_second * 85 / 100);
    executor.advance(Duration::seconds(20));
    EXPECT_FALSE(fresh.near.lanes.saturated_bytes_per_second());
  }
}

TEST_F(Lanes, SendersThatShareALinkKeepItsQueueBounded) {
  shape(8, 0);
  Link second(clock, executor, there, back), third(clock, executor, there, back);
  for (End* const end : {&link.near, &second.near}) load(*end, 70);
  EXPECT_LE(longest_queue_ms(30), 100);
  for (End* const end : {&third.near, &link.far}) load(*end, 70);
  EXPECT_LE(longest_queue_ms(60), 1200);
  for (const End* const end : {&link.far, &second.far, &third.far}) EXPECT_GE(end->bytes, 10'000'000U);
}

TEST_F(Lanes, ALinkThatBecomesDistantIsStillFilled) {
  load(link.near, 1);
  executor.advance(Duration::seconds(1));
  shape(20, 100);
  load(link.near, 60);
  executor.advance(Duration::seconds(20));
  EXPECT_GE(link.far.bytes, 36'000'000U);
}

TEST_F(Lanes, ASmallWindowGrowsAfterThePathHasBecomeMuchLonger) {
  for (const auto& [megabits, round_trip_ms] : {std::pair(1, 250), {20, 300}, {2, 600}}) {
    there = back = {125'000'000, Duration::micros(50)};
    Link fresh(clock, executor, there, back);
    fresh.near.lanes.send("on the local network", PeerLane::ordered);
    executor.advance(Duration::seconds(1));
    shape(static_cast<uint64_t>(megabits), round_trip_ms);
    for (int i = 0; i < megabits * 1000; ++i) fresh.near.lanes.send(Bytes(8000, 'x'), PeerLane::ordered);
    executor.advance(Duration::seconds(60));
    EXPECT_GE(fresh.far.bytes, there.bytes_per_second * 60 * 3 / 4) << megabits << " Mbit/s, " << round_trip_ms;
    executor.advance(Duration::seconds(20'000));
  }
}

TEST_F(Lanes, AnIdleLinkThatBecomesSlowIsNotFlooded) {
  load(link.near, 100);
  executor.advance(Duration::seconds(5));
  shape(8, 0);
  load(link.near, 3);
  EXPECT_LE(longest_queue_ms(4), 100);
}

TEST_F(Lanes, ShortFramesOnAFastLinkCostAlmostNoReceipts) {
  for (int i = 0; i < 10'000; ++i) {
    link.near.lanes.send(Bytes(1000, 'x'), PeerLane::ordered);
    executor.advance(Duration::micros(100));
  }
  EXPECT_LT(link.far.writes, 200U);
}

TEST_F(Lanes, MalformedFramesAreErrors) {
  for (const Bytes& frame : {Bytes(), Bytes(1, 0), Bytes{0, 1}, Bytes{0, 9}, Bytes{0, 3, 0}, Bytes{0, 3, 3, 1}}) {
    EXPECT_EQ(link.far.lanes.receive(frame).error().kind, ErrorKind::corrupt);
  }
  const Bytes piece = Bytes{0, 3, 1, 0} + Bytes(1 << 20, 'x');
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(link.far.lanes.receive(piece));
  EXPECT_EQ(link.far.lanes.receive(piece).error().kind, ErrorKind::limit);
}

}  // namespace
}  // namespace conclave::env::peer_lanes_test
