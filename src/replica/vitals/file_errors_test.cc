// Makes each file operation of a replica fail or hang in turn. A first run without faults finds the operations.
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "health/problems.h"
#include "health/readiness.h"
#include "replica/testing/cell.h"
#include "replica/testing/failing_files.h"
#include "replica/vitals/report.h"

namespace conclave::replica {
namespace {

constexpr ReplicaId kVictim{3};
constexpr std::array<std::string_view, 6> kTroubleNames = {"no space",  "quota",     "no descriptors",
                                                           "read-only", "I/O error", "hang"};

// The life of one replica: bootstrap, snapshots, a restart, catching up by snapshot, leading, and idling.
class FileErrorRun {
 public:
  FileErrorRun(consensus::EngineKind engine, const FailingFiles::Fault& fault)
      : files(prepared(fault)),
        cell_(
            1, 3,
            [engine](Options& options) {
              options.engine = engine;
              options.consensus.tick = Duration::millis(25);
              options.journal_segment_bytes = 64 << 10;
              options.snapshot_entries = 20;
              options.snapshot_share_percent = 0;
              options.snapshot_slice_bytes = 4 << 10;
              options.entries_kept_in_memory = 1;
              options.snapshots_kept = 2;
              options.digests.compare = false;
            },
            [this](ReplicaId id, const env::World& world, const Options& options) {
              if (id != kVictim) return std::make_shared<TestProcess>(world, options);
              auto process = std::make_shared<TestProcess>(files->wrap(world), options);
              files->started();
              return process;
            }) {
    files->hang = [this] { cell_.world.host(kVictim).disk().stall(); };
    if (files->has_struck && fault.trouble == DiskTrouble::hang) files->hang();
  }

  // Returns what went wrong, or an empty text.
  std::string run() {
    const bool lasts = files->fault.lasts;
    const std::array<std::pair<const char*, void (FileErrorRun::*)()>, 6> phases = {
        {{"bootstrap", &FileErrorRun::idle},
         {"follow", &FileErrorRun::write_a_lot},
         {"restart", &FileErrorRun::restart},
         {"catch up", &FileErrorRun::catch_up},
         {"lead", &FileErrorRun::lead},
         {"idle", &FileErrorRun::idle}}};
    for (const auto& [name, phase] : phases) {
      if (files->has_struck && files->phase != "bootstrap") break;
      files->phase = name;
      (this->*phase)();
      if (files->has_struck && has_cell()) break;
      if (files->has_struck) return finish();  // A new cell needs all its voters.
    }
    if (lasts && files->has_struck) check_lasting_trouble();
    return finish();
  }

  const std::unique_ptr<FailingFiles> files;

 private:
  static std::unique_ptr<FailingFiles> prepared(const FailingFiles::Fault& fault) {
    auto files = std::make_unique<FailingFiles>();
    files->phase = "bootstrap";
    files->fault = fault;
    files->hang = [] {};
    return files;
  }

  bool has_cell() { return cell_.master().has_value(); }
  sim::Host& victim() { return cell_.world.host(kVictim); }
  void crash_victim(sim::Crash how) {
    files->stopping();
    victim().crash(how);
  }

  // As systemd would, except that it also starts a replica after an I/O error, as an operator would.
  void pass(Duration time) {
    for (const Instant end = cell_.world.now() + time; cell_.world.now() < end;) {
      cell_.world.run_for(Duration::millis(100));
      if (!victim().running()) continue;
      const TestProcess& process = cell_.process(kVictim);
      const std::optional<Error> exit = process.refused ? process.refused : process.fatal;
      if (!exit) continue;
      if (!exit->message.contains("injected error")) wrong_.insert("it exits without the cause: " + exit->message);
      if (process.fatal && exit->kind != ErrorKind::io) wrong_.insert("it exits for a shortage: " + exit->message);
      crash_victim(sim::Crash::kill);
      if (!files->fault.lasts) victim().restart();
    }
  }

  void idle() { pass(Duration::seconds(3)); }

  void write(size_t count, size_t bytes = 3000) {
    for (size_t i = 0; i < count; ++i) {
      Bytes data(bytes, '\0');
      for (char& byte : data) byte = static_cast<char>(random_.u64());
      const std::string path = fmt::format("/{}", ++writes_ % 8);
      const ReplicaId at(cell_.world.host(ReplicaId(1)).running() ? 1 : 2);
      const bool is_needed = at != ReplicaId(1);
      const auto reply = cell_.write(at, writes_ <= 8 ? create(path, data) : set(path, data), Duration::seconds(3));
      const bool is_done = reply && reply->outcome.code != state::Code::connection_loss;
      failed_writes_ = is_done ? 0 : failed_writes_ + 1;
      if (failed_writes_ > 0) pass(Duration::seconds(1));
      if (failed_writes_ > 0 && is_needed) return;
      if (failed_writes_ > 5) return void(wrong_.insert("the other two replicas accept no writes"));
    }
    pass(Duration::millis(200));
  }

  void write_a_lot() { write(100); }

  void restart() {
    crash_victim(sim::Crash::power_cut);
    victim().restart();
    pass(Duration::seconds(1));
  }

  void catch_up() {
    crash_victim(sim::Crash::kill);
    write(100);
    victim().restart();
    pass(Duration::seconds(3));
  }

  // It sends entries from its journal, and then a snapshot.
  void lead() {
    if (const auto master = cell_.master(); master != kVictim) (void)cell_.at(*master).hand_over(kVictim);
    pass(Duration::seconds(1));
    for (const auto& [count, bytes] : {std::pair<size_t, size_t>{25, 10}, {100, 3000}}) {
      if (files->has_struck) return;
      cell_.world.host(ReplicaId(1)).crash(sim::Crash::kill);
      write(count, bytes);
      cell_.world.host(ReplicaId(1)).restart();
      pass(Duration::seconds(3));
    }
  }

  health::CellReport reports() {
    health::CellReport cell;
    for (const ReplicaId id : cell_.ids) {
      if (cell_.up(id)) cell.replicas.push_back({.status = report_of(cell_.at(id))});
    }
    return cell;
  }

  std::vector<health::Cause> problems() {
    const health::CellReport cell = reports();
    std::vector<health::Cause> causes;
    for (const health::Problem& problem : problems_of(cell)) {
      if (problem.replica == kVictim.value) causes.push_back(problem.cause);
    }
    return causes;
  }

  bool is_green() {
    return cell_.up(kVictim) && problems().empty() && health::readiness_of(report_of(cell_.at(kVictim))).is_ready;
  }

  void check_lasting_trouble() {
    const auto names_cause = [this] { return !problems().empty() && problems().front() <= health::Cause::disk_full; };
    pass(Duration::seconds(3));
    if (files->fault.trouble == DiskTrouble::read_only && is_green()) wrong_.insert("it is green on a read-only disk");
    write(100);
    pass(Duration::seconds(5));
    if (!cell_.up(kVictim) || names_cause()) return;
    if (!is_green()) return void(wrong_.insert("it is not healthy, and does not name its disk as the cause"));
    const Status status = cell_.at(kVictim).status();
    if (status.applied < cell_.at(1).status().applied) wrong_.insert("it is green, but behind");
    if (status.snapshot + 80 < status.applied) wrong_.insert("it is green, but takes no snapshots");
    if (cell_.at(kVictim).figures().snapshots.size() > 4) wrong_.insert("it is green, but deletes no snapshots");
  }

  std::string finish() {
    if (files->fault.trouble == DiskTrouble::hang && !files->fault.lasts) pass(Duration::seconds(2));
    files->phase = "afterwards";
    files->end_trouble();
    victim().disk().release();
    if (!victim().running()) victim().restart();
    for (int second = 0; second < 60 && !is_green(); ++second) pass(Duration::seconds(1));
    if (!is_green()) wrong_.insert("it does not recover");
    if (wrong_.empty()) check_disk_is_whole();
    wrong_.insert(files->violations.begin(), files->violations.end());
    return fmt::format("{}", fmt::join(wrong_, "; "));
  }

  // The victim and an outdated replica must be enough to keep the last write.
  void check_disk_is_whole() {
    write(1);
    cell_.world.host(ReplicaId(1)).crash(sim::Crash::kill);
    pass(Duration::seconds(3));
    const auto reply = cell_.write(kVictim, create("/last", "kept"));
    cell_.world.host(ReplicaId(2)).crash(sim::Crash::kill);
    crash_victim(sim::Crash::power_cut);
    victim().restart();
    cell_.world.host(ReplicaId(1)).restart();
    const auto has_it = [this] { return cell_.up(kVictim) && data_at(cell_.at(kVictim), "/last") == "kept"; };
    if (!reply || !cell_.world.run_until(has_it, Duration::seconds(20)))
      wrong_.insert("a write is lost in a power cut");
  }

  TestCell cell_;
  Random random_{1};
  size_t writes_ = 0, failed_writes_ = 0;
  std::set<std::string> wrong_;
};

class FileErrors : public ::testing::TestWithParam<consensus::EngineKind> {
 protected:
  // Tries every `stride`th combination of an operation and a fault.
  static void try_faults(size_t stride, const std::string& only = "") {
    FileErrorRun without_faults(GetParam(), {});
    ASSERT_EQ(without_faults.run(), "");
    size_t seen = std::to_underlying(GetParam()), tried = 0;
    for (const auto& [site, needs] : without_faults.files->sites) {
      if (site.starts_with("afterwards") || !site.contains(only)) continue;
      for (size_t number = 0; number < 2 * kTroubleNames.size(); ++number) {
        const FailingFiles::Fault fault{site, static_cast<DiskTrouble>(number / 2), number % 2 == 1};
        if (!FailingFiles::affects(fault.trouble, needs) || ++seen % stride != 0) continue;
        FileErrorRun run(GetParam(), fault);
        EXPECT_EQ(run.run(), "") << site << ": " << kTroubleNames.at(number / 2)
                                 << (fault.lasts ? ", persistently" : ", once");
        EXPECT_TRUE(run.files->has_struck) << site;
        ++tried;
      }
    }
    EXPECT_GT(tried, 0U);
    fmt::print("file errors: {} operations, {} faults tried\n", without_faults.files->sites.size(), tried);
  }
};

// `./dev test --long files` tries them all.
TEST_P(FileErrors, TheReplicaRecoversOrNamesTheCause) {
  try_faults(std::getenv("CONCLAVE_ALL_FILE_ERRORS") == nullptr ? 29 : 1);
}

TEST_P(FileErrors, AnIdleReplicaNoticesThatItsDiskHasFailed) {
  try_faults(1, "idle: write PROBE");
}

TEST_P(FileErrors, ASnapshotThatKeepsFailingIsReported) {
  try_faults(1, "follow: rename snapshots/snapshot.partial");
}

INSTANTIATE_TEST_SUITE_P(Engines, FileErrors,
                         ::testing::Values(consensus::EngineKind::paxos, consensus::EngineKind::raft,
                                           consensus::EngineKind::zab),
                         [](const auto& engine) { return std::string(to_string(engine.param)); });

}  // namespace
}  // namespace conclave::replica
