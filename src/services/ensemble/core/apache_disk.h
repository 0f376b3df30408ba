// A member's data directory, in the format of Apache ZooKeeper: ZooKeeper's server can start from it, and the other way
// round. Blocking work is done by two workers: one writes, the other reads the state and makes snapshots.
//
//   - Transactions are on disk before the epoch that they belong to, and that before it is acknowledged.
//   - A snapshot is made from the last one and the logs after it, so the state in memory is not touched for it. Like
//     ZooKeeper's snapshots it may have transactions that are cut off later; then it is deleted too.
//   - After a crash at any point the disk has one state that the server had, or none, and the server can tell which.
//     It never has a mixture.
//   - The plan that ends the ensemble is stored as the fence, which counts as the last log and is cut off like one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "env/executor.h"
#include "env/files.h"
#include "services/ensemble/core/disk.h"

namespace conclave::ensemble {

class ApacheDisk final : public Disk {
 public:
  static constexpr uint64_t kSnapshotEvery = 100'000;  // transactions
  static constexpr size_t kSnapshotsKept = 3;

  // `data` and `logs`: dataDir and dataLogDir, perhaps the same.
  ApacheDisk(env::Worker& log_worker, env::Worker& snapshot_worker, env::Files& data, env::Files& logs)
      : log_worker_(log_worker), snapshot_worker_(snapshot_worker), files_(std::make_shared<Files>(data, logs)) {}

  void load(Loaded done) override;
  void write(std::vector<DiskStep> steps, Written done) override;
  void read(Zxid until, std::move_only_function<void(Result<State>)> done) override;

 private:
  // What the workers have; they may outlive the owner by one piece of work.
  class Files {
   public:
    Files(env::Files& data, env::Files& logs) : data_(data), logs_(logs) {}

    // --- by the one that writes
    Result<Stored> load();
    Result<> write(const std::vector<DiskStep>& steps);
    Result<> keep_snapshot(const std::string& name);
    void drop_snapshot(const std::string& name);
    Zxid last() const { return last_; }

    // --- by the other
    Result<State> read(Zxid until) const;
    // The name of a snapshot that is not in its place yet.
    Result<std::string> make_snapshot(Zxid until) const;

   private:
    Result<> step(const AcceptEpoch& step);
    Result<> step(const EnterEpoch& step);
    Result<> step(const Record& step);
    Result<> step(const CutBehind& step);
    Result<> step(const Replace& step);

    Result<> flush();  // the log is durable
    Result<> write_epoch(std::string_view name, Epoch epoch);
    Result<> prepare_epoch(std::string_view name, Epoch epoch);
    Result<> put_epoch_in_place(std::string_view name);
    Result<Epoch> read_epoch(std::string_view name, Epoch otherwise);
    Result<> cut_log(const std::string& name, Zxid last_kept);
    Result<> remove_old(std::optional<Zxid> kept);
    void remove_unfinished();
    Result<std::optional<Record>> load_plan();
    Result<> cut_torn(const std::string& log, uint64_t at);

    env::Files& data_;
    env::Files& logs_;
    Result<> intact_;  // the first error of all: after one nothing is written any more
    std::unique_ptr<env::File> log_;
    uint64_t position_ = 0, size_ = 0;  // of the log
    Bytes unwritten_;
    size_t unsynced_ = 0;            // transactions in it
    Zxid last_;                      // transaction
    bool is_unknown_ = false;        // what the files have: there is no snapshot, or they are damaged
    std::optional<Epoch> prepared_;  // for currentEpoch
  };

  // On the loop, when all is written that was to be by now.
  void when_written(std::move_only_function<void(Zxid last)> then);
  void make_snapshot();

  env::Worker& log_worker_;
  env::Worker& snapshot_worker_;
  std::shared_ptr<Files> files_;
  uint64_t behind_snapshot_ = 0;  // transactions
  bool making_snapshot_ = false;
  uint64_t cuts_ = 0;  // a snapshot that was begun before one must not bring back what it cut off
  Alive alive_;
};

}  // namespace conclave::ensemble
