#include "group/staying.h"

#include <array>
#include <gtest/gtest.h>

namespace conclave::group {
namespace {

TEST(GroupStaying, AllThatHearEachOther) {
  EXPECT_EQ(staying(3, 0, {}), 0b111);
  EXPECT_EQ(staying(3, 0, {0b100, 0b100}), 0b011);  // the last one is gone
  EXPECT_EQ(staying(1, 0, {}), 0b1);
}

TEST(GroupStaying, OfTwoThatDoNotHearEachOtherTheOlderStays) {
  for (const Place self : std::array<Place, 3>{0, 2, 3}) EXPECT_EQ(staying(4, self, {0b0010, 0b0001}), 0b1101);
  EXPECT_EQ(staying(4, 1, {0b0010, 0b0001}), 0b1110);  // itself, if it is asked
}

// The member that is asked hears both parts, so it has to choose. The larger part wins although the other is older.
TEST(GroupStaying, TheLargerPart) {
  EXPECT_EQ(staying(4, 3, {0b0110}), 0b1110);
  EXPECT_EQ(staying(6, 5, {0b011100, 0b011100}), 0b111100);
  EXPECT_EQ(staying(4, 0, {0, 0b1100}), 0b1101);
}

TEST(GroupStaying, AMembersOwnBitExpelsNobody) {
  EXPECT_EQ(staying(3, 0, {0b001, 0b010}), 0b111);
}

TEST(GroupStaying, ThePartOfTheMemberThatIsAsked) {
  EXPECT_EQ(staying(5, 2, {0b11100, 0b11100}), 0b11100);
  EXPECT_EQ(staying(5, 0, {0b11100, 0b11100}), 0b00011);
  std::array<Places, kMembersMax> halves{};
  for (size_t place = 0; place < kMembersMax; ++place) halves[place] = place < 8 ? 0xFF00 : 0x00FF;
  EXPECT_EQ(staying(16, 9, halves), 0xFF00);
}

}  // namespace
}  // namespace conclave::group
