#include "frontend/dns/udp_policy.h"

#include <gtest/gtest.h>

namespace conclave::frontend::dns {
namespace {

constexpr size_t kQueryBytes = 40;

// Returns how many answers of `bytes` the host gets before its budget is used up, at most 10,000.
int answers_for(UdpBudget& budget, const std::string& host, size_t bytes, Instant now = Instant()) {
  const UdpBudget::Source source = UdpBudget::source_of(host, kQueryBytes);
  int count = 0;
  for (; count < 10'000 && budget.allowance(source, now) >= bytes; ++count) budget.charge(source, bytes);
  return count;
}

TEST(UdpBudget, LoopbackIsNotLimited) {
  UdpBudget budget;
  for (const char* host : {"127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1"}) {
    EXPECT_EQ(answers_for(budget, host, 65'000), 10'000) << host;
  }
}

TEST(UdpBudget, EachPrivateAddressHasItsOwnBudget) {
  UdpBudget budget;
  for (const char* host : {"10.0.0.1", "10.0.0.2", "172.16.0.1", "172.31.0.1", "192.168.0.1", "100.64.0.1", "fd00::1",
                           "fe80::1%eth0", "::ffff:10.0.0.3"}) {
    EXPECT_EQ(answers_for(budget, host, 8'192), 128) << host;
  }
  EXPECT_EQ(answers_for(budget, "10.0.0.1", 8'192, Instant() + Duration::millis(999)), 0);
  EXPECT_EQ(answers_for(budget, "10.0.0.1", 8'192, Instant() + Duration::seconds(1)), 128);
}

TEST(UdpBudget, PublicAddressesShareOneBudget) {
  UdpBudget budget;
  EXPECT_EQ(answers_for(budget, "192.0.2.1", 1'233), 0);
  EXPECT_EQ(answers_for(budget, "192.0.2.1", 1'024), 64);
  for (const char* host : {"192.0.2.2", "172.15.0.1", "172.32.0.1", "100.128.0.1", "2001:db8::1", "::ffff:192.0.2.1"}) {
    EXPECT_EQ(answers_for(budget, host, (3 * kQueryBytes) + 1), 0) << host;
    EXPECT_EQ(answers_for(budget, host, 3 * kQueryBytes), 10'000) << host;
  }
  EXPECT_EQ(answers_for(budget, "10.0.0.1", 8'192), 128);
}

}  // namespace
}  // namespace conclave::frontend::dns
