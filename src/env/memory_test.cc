#include "env/memory.h"

#include <gtest/gtest.h>

namespace conclave::env::memory_test {

TEST(Memory, BuffersShareWhatTheStateAndTheProgramLeave) {
  const auto memory = std::make_shared<Memory>();
  memory->set_limits({.total = 1600, .state = 700, .unaccounted = 300});
  Reservation state(*memory, Use::state), log(*memory, Use::log), watches(*memory, Use::watches);
  state.set(100);
  log.set(250);
  watches.set(150);
  EXPECT_EQ(log.room(), 450U);
  EXPECT_TRUE(watches.may_keep(50));
  EXPECT_FALSE(watches.may_keep(51));
  state.set(800);
  EXPECT_EQ(log.room(), 350U) << "the state is above its limit";
  state.set(1600);
  EXPECT_EQ(memory->buffers_max(), 200U);
  {
    Reservation responses(*memory, Use::responses);
    responses.add(500);
    EXPECT_EQ(log.room(), 0U);
  }
  EXPECT_EQ(memory->total(), 2000U);
}

}  // namespace conclave::env::memory_test
