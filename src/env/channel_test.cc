#include "env/channel.h"

#include <gtest/gtest.h>

namespace conclave::env {
namespace {

TEST(ChannelOf, TheTypesOfTheFirstReleaseStay) {
  EXPECT_EQ(channel_of(0), Channel::engine);
  EXPECT_EQ(channel_of(1), Channel::requests);
  EXPECT_EQ(channel_of(2), Channel::requests);
  EXPECT_EQ(channel_of(3), Channel::signs);
  EXPECT_EQ(channel_of(4), Channel::snapshots);
  EXPECT_EQ(channel_of(6), Channel::snapshots);
  EXPECT_EQ(channel_of(7), Channel::signs);
  EXPECT_EQ(channel_of(8), Channel::members);
  EXPECT_EQ(channel_of(9), std::nullopt);
}

TEST(ChannelOf, EachHasSixteenMore) {
  EXPECT_EQ(channel_of(16), Channel::members);
  EXPECT_EQ(channel_of(31), Channel::members);
  EXPECT_EQ(channel_of(32), Channel::engine);
  EXPECT_EQ(channel_of(95), Channel::signs);
  EXPECT_EQ(channel_of(111), Channel::figures);
  EXPECT_EQ(channel_of(112), Channel::digests);
  EXPECT_EQ(channel_of(128), Channel::witnesses);
  EXPECT_EQ(channel_of(144), Channel::health);
  EXPECT_EQ(channel_of(160), Channel::locks);
  EXPECT_EQ(channel_of(176), std::nullopt);
  EXPECT_EQ(channel_of(255), std::nullopt);
}

TEST(ChannelOf, AFrameWithoutATypeHasNone) {
  EXPECT_EQ(channel_of(BytesView("")), std::nullopt);
  EXPECT_EQ(channel_of(BytesView("\2")), std::nullopt);
  EXPECT_EQ(channel_of(BytesView("\2\3and more")), Channel::signs);
}

}  // namespace
}  // namespace conclave::env
