// A replica meets a log entry that only a later release can read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <utility>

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
    if (only_on_disk && version_ != nullptr && std::holds_alternative<consensus::Persisted>(event.body)) {
      *std::exchange(version_, nullptr) = original_;
    }
    if (!is_active || proposal == nullptr) return;
    // The bytes are shared with the engine's entry, and are written to the journal after this call.
    version_ = const_cast<char*>(proposal->payloads.front().view().data());  // NOLINT: the version of the transaction
    original_ = std::exchange(*version_, 9);
  }

  bool is_active = false;
  bool only_on_disk = false;  // the running replica applies the original entry

 private:
  char* version_ = nullptr;
  char original_ = 0;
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
  // Recovery does not apply the newest entries, so the replica meets this one after it has started.
  ASSERT_TRUE(cell.process(only).fatal);
  EXPECT_THAT(cell.process(only).fatal->message, HasSubstr("was written by a newer release"));
}

TEST(NewerData, IsRefusedDuringRecoveryIfItIsCommitted) {
  LaterRelease later;
  TestCell cell(3, 1, [&](Options& options) {
    options.engine_observer = &later;
    options.log_bytes_in_memory = 1;
  });
  const ReplicaId only = cell.wait_for_master();
  later.is_active = later.only_on_disk = true;
  ASSERT_TRUE(cell.write(only, create("/unknown")));
  later.is_active = false;
  ASSERT_TRUE(cell.write(only, create("/later")));
  cell.world.run_for(Duration::seconds(2));  // the journal records the commit index within a second

  cell.world.host(only).crash(sim::Crash::kill);
  cell.world.host(only).restart();
  cell.world.run_for(Duration::seconds(1));
  ASSERT_TRUE(cell.process(only).refused);
  EXPECT_THAT(cell.process(only).refused->message, HasSubstr("was written by a newer release"));
}

}  // namespace
}  // namespace conclave::replica::newer_data_test
