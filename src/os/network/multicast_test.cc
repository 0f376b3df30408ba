#include "os/network/multicast.h"

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "os/testing/emulator.h"
#include "os/testing/free_port.h"
#include "os/testing/world.h"

namespace conclave::os {
namespace {

struct Hearer {
  std::unique_ptr<env::DatagramSocket> socket;
  std::vector<std::string> heard;
};

TEST(Multicast, AllThatListenHearWhatOneSends) {
  if (is_emulated()) GTEST_SKIP() << "qemu-user has no MCAST_JOIN_GROUP";
  Loop loop;
  Multicast multicast(loop);
  const env::Address group{.host = "239.255.77.1", .port = free_port(SOCK_DGRAM)};
  std::vector<Hearer> hearers(3);
  for (Hearer& hearer : hearers) {
    auto socket = multicast.join(group, "127.0.0.1",
                                 [&](const env::Address&, BytesView bytes) { hearer.heard.emplace_back(bytes); });
    ASSERT_TRUE(socket) << socket.error().message;
    hearer.socket = std::move(*socket);
  }
  ASSERT_TRUE(hearers[0].socket->send(group, "hello"));
  for (const Hearer& hearer : hearers) ASSERT_TRUE(run_until(loop, [&] { return !hearer.heard.empty(); }));
  for (const Hearer& hearer : hearers) EXPECT_EQ(hearer.heard, std::vector<std::string>{"hello"});
}

TEST(Multicast, JoinsIpv6GroupsOfEveryScope) {
  if (is_emulated()) GTEST_SKIP() << "qemu-user has no MCAST_JOIN_GROUP";
  Loop loop;
  Multicast multicast(loop);
  const auto join = [&](const std::string& group) {
    return multicast.join({.host = group, .port = free_port(SOCK_DGRAM)}, "::1", {});
  };
  if (const auto global = join("ff0e::77"); !global) GTEST_SKIP() << "no IPv6 here: " << global.error().message;
  for (const char* group : {"ff01::77", "ff02::77", "ff05::77"}) {
    const auto socket = join(group);
    EXPECT_TRUE(socket) << socket.error().message;
  }
}

TEST(Multicast, OtherAddressesAreRefused) {
  Loop loop;
  Multicast multicast(loop);
  const auto refusal = [&](const std::string& group, const std::string& host) {
    const auto socket = multicast.join({.host = group, .port = 1}, host, {});
    return socket ? "joined" : socket.error().message;
  };
  EXPECT_EQ(refusal("127.0.0.1", "127.0.0.1"), "listen to 127.0.0.1:1: not a multicast address");
  EXPECT_EQ(refusal("239.1.1.1", "203.0.113.9"),
            "listen to 239.1.1.1:1: no interface of this machine has the address 203.0.113.9");
}

}  // namespace
}  // namespace conclave::os
