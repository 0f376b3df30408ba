#include "measure/keys_load/pods.h"

#include <gtest/gtest.h>
#include <set>

namespace conclave::measure::keys_load {
namespace {

TEST(Pods, AReadyPodHasTheGivenSizeAndAnUnreadyOneIsLonger) {
  for (const size_t bytes : {Pods::kBytesMin, size_t{5'000}, size_t{15'000}}) {
    Pods pods(bytes);
    for (uint64_t object = 0; object < 100'000; object += 997) {
      EXPECT_EQ(pods.value(object, 2 * object).size(), bytes);
      EXPECT_GT(pods.value(object, 2 * object + 1).size(), bytes);
    }
  }
}

TEST(Pods, AValueDoesNotDependOnEarlierCalls) {
  Pods used(5'000);
  used.value(7, 0);
  EXPECT_EQ(used.value(7 + Pods::kWorkloads, 3), Pods(5'000).value(7 + Pods::kWorkloads, 3));
}

TEST(Pods, AllVersionsOfThePodsOfAWorkloadDiffer) {
  Pods pods(Pods::kBytesMin);
  std::set<Bytes> values;
  for (uint64_t n = 0; n < 100; ++n) values.insert(pods.value(n / 10 * Pods::kWorkloads, n % 10));
  EXPECT_EQ(values.size(), 100U);
}

}  // namespace
}  // namespace conclave::measure::keys_load
