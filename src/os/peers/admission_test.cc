// Credentials in the handshake between replicas, over loopback.
#include <gtest/gtest.h>
#include <string>
#include <utility>

#include "os/peers/peers.h"
#include "os/testing/world.h"

namespace conclave::os {
namespace admission_test {

// Admits peers that name the same cell.
class Side final : public env::PeerAdmission, public env::PeerReceiver {
 public:
  Side(Loop& loop, Network& network, uint8_t id, std::string name) : cell(std::move(name)) {
    PeerOptions options{.self = ReplicaId(id), .cell = CellId(77), .listen = {.host = "127.0.0.1", .port = 0}};
    options.backoff_max = options.backoff_min;
    options.connect_timeout = kHangTimeout;
    peers = Peers::create(loop, network, id, options).value();
    peers->open(env::Channel::engine, this);
    peers->admit_by(this);
  }
  Bytes credentials_for(ReplicaId /*peer*/) const override { return cell; }
  std::string objection_to(ReplicaId /*peer*/, uint64_t /*features*/, BytesView credentials) override {
    heard = credentials;
    return credentials == cell ? "" : "it is of another cell";
  }
  void on_peer_frame(ReplicaId /*from*/, BytesView /*frame*/) override {}
  void on_peer_up(ReplicaId /*peer*/) override { ++ups; }

  std::string cell;
  std::string heard;
  int ups = 0;
  std::unique_ptr<Peers> peers;
};

TEST(PeerAdmission, DecidesAtEveryHandshake) {
  Loop loop;
  Network network(loop);
  Side one(loop, network, 1, "a");
  Side two(loop, network, 2, "b");
  for (const Side* side : {&one, &two}) {
    side->peers->set_peers({.replicas = {{ReplicaId(1), one.peers->local()}, {ReplicaId(2), two.peers->local()}}});
    side->peers->start();
  }
  ASSERT_TRUE(run_until(loop, [&] { return one.heard == "b" && two.heard == "a"; }));
  one.heard.clear();
  ASSERT_TRUE(run_until(loop, [&] { return one.heard == "b"; })) << "it is tried again";
  EXPECT_EQ(one.ups + two.ups, 0);

  two.cell = "a";
  ASSERT_TRUE(run_until(loop, [&] { return one.ups == 1 && two.ups == 1; }));
  two.peers->disconnect(ReplicaId(1));
  EXPECT_FALSE(two.peers->connected(ReplicaId(1)));
  EXPECT_TRUE(run_until(loop, [&] { return one.ups == 2 && two.ups == 2; }));
}

}  // namespace admission_test
}  // namespace conclave::os
