#include "os/peers/succession.h"

#include <gtest/gtest.h>
#include <map>
#include <memory>

#include "os/peers/peers.h"
#include "os/testing/world.h"

namespace conclave::os {
namespace {

TEST(Succession, GoesOneWayAndOneStep) {
  const CellId first(77), second = successor_of(first, 5), third = successor_of(second, 6);
  EXPECT_TRUE(succeeds(second, first) && succeeds(third, second));
  EXPECT_FALSE(succeeds(first, second) || succeeds(first, first) || succeeds(third, first));
  EXPECT_FALSE(succeeds(second, CellId(78)));
  EXPECT_FALSE(succeeds(second, successor_of(first, 6))) << "both sites went on";
}

TEST(Succession, ReplicasWithLowerAndHigherNumbersHearOfIt) {
  Loop loop;
  Network network(loop);
  std::map<int, CellId> heard;
  const auto start = [&](uint8_t id, CellId cell) {
    PeerOptions options;
    options.self = ReplicaId(id);
    options.cell = cell;
    options.listen = {.host = "127.0.0.1", .port = 0};
    options.backoff_min = options.backoff_max = Duration::millis(5);
    auto peers = Peers::create(loop, network, id, options).value();
    peers->on_successor([&heard, id](CellId successor) { heard[id] = successor; });
    peers->start();
    return peers;
  };
  const CellId successor = successor_of(CellId(77), 5);
  const auto one = start(1, CellId(77)), three = start(3, CellId(77)), unrelated = start(4, CellId(78));
  const auto two = start(2, successor);
  two->set_former_replicas({unrelated->local(), one->local(), three->local()});
  ASSERT_TRUE(run_until(loop, [&] { return heard.contains(1) && heard.contains(3); }));
  EXPECT_TRUE(heard == (std::map<int, CellId>{{1, successor}, {3, successor}}));
}

}  // namespace
}  // namespace conclave::os
