// A replica meets a log entry that only a later release can read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replica/testing/cell.h"

namespace conclave::replica::newer_data_test {
namespace {

using testing::HasSubstr;

// Engines take payloads as they are, so an observer can stand in for a master of a later release.
class LaterRelease final : public EngineObserver {
 public:
  void on_replayed(const consensus::Entry& /*entry*/) override {}
  void on_recovered(const consensus::Recovered& /*log*/, Index /*snapshot*/) override {}
  void on_snapshot(Index /*index*/) override {}
  void on_step(const consensus::Event& event, const consensus::Output& /*output*/) override {
    const auto* const proposal = std::get_if<consensus::Propose>(&event.body);
    if (!is_active || proposal == nullptr) return;
    // The bytes are shared with the engine's entry, and are written to the journal after this call.
    const_cast<char&>(proposal->payloads.front().view().front()) = 9;  // NOLINT: the version of the transaction
  }

  bool is_active = false;
};

TEST(NewerData, StopsARunningReplicaAndStopsItAgainAfterARestart) {
  LaterRelease later;
  TestCell cell(3, 1, [&](Options& options) { options.engine_observer = &later; });
  const ReplicaId only = cell.wait_for_master();
  ASSERT_TRUE(cell.write(only, create("/known")));
  later.is_active = true;
  cell.write(only, create("/unknown"), Duration::seconds(3));
  ASSERT_TRUE(cell.process(only).fatal);
  EXPECT_THAT(cell.process(only).fatal->message, HasSubstr("was written by a newer release"));
  EXPECT_FALSE(cell.at(only).state().exists("/unknown"));

  later.is_active = false;
  cell.world.host(only).crash(sim::Crash::kill);
  cell.world.host(only).restart();
  cell.world.run_for(Duration::seconds(1));
  // The journal does not say that the entry is committed, so recovery does not apply it yet.
  ASSERT_TRUE(cell.process(only).fatal);
  EXPECT_THAT(cell.process(only).fatal->message, HasSubstr("was written by a newer release"));
}

}  // namespace
}  // namespace conclave::replica::newer_data_test
