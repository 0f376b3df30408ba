#include "replica/log/snapshot_copies.h"

#include <utility>

#include "base/log.h"

namespace conclave::replica {

namespace {

using Place = std::shared_ptr<void>;  // one of kCopiesMax, as long as it lives

Place take_place(const std::shared_ptr<size_t>& copies) {
  ++*copies;
  return {nullptr, [copies](void*) { --*copies; }};
}

}  // namespace

class SnapshotCopies::Copy final : public StateCopy {
 public:
  Copy(env::Executor& executor, storage::SnapshotStore& store, const storage::SnapshotFile& file, Place place)
      : executor_(executor), store_(store), size_(file.size), place_(std::move(place)), file_(store.hold(file)) {
    await_reader();
  }
  ~Copy() override { executor_.cancel(pause_); }

  uint64_t size() const override { return size_; }
  void read(uint64_t offset, size_t size, std::move_only_function<void(Result<Bytes>)> done) override {
    if (file_ == nullptr) {
      return executor_.post([done = std::move(done)]() mutable {
        done(fail(ErrorKind::unavailable, "the snapshot download was aborted because the client stopped reading"));
      });
    }
    await_reader();
    store_.read(*file_, offset, size, std::move(done));
  }

 private:
  void await_reader() {
    executor_.cancel(pause_);
    pause_ = executor_.schedule(kPauseMax, [this] {
      log::info("replica", "aborted a snapshot download because the client stopped reading", {{"name", file_->name}});
      file_.reset();
      place_.reset();
    });
  }

  env::Executor& executor_;
  storage::SnapshotStore& store_;
  const uint64_t size_;
  Place place_;
  std::shared_ptr<const storage::SnapshotFile> file_;  // null: the reader has paused for too long
  env::TimerId pause_ = 0;
};

void SnapshotCopies::begin(std::move_only_function<void(Result<std::unique_ptr<StateCopy>>)> done) {
  if (*copies_ >= kCopiesMax) {
    return world_.executor.post([done = std::move(done)]() mutable {
      done(fail(ErrorKind::limit, "too many snapshot downloads are in progress"));
    });
  }
  keeper_.take([this, place = take_place(copies_), done = std::move(done)](Result<storage::SnapshotFile> file) mutable {
    if (!file) return done(std::unexpected(file.error()));
    done(std::make_unique<Copy>(world_.executor, store_, *file, std::move(place)));
  });
  turns_.end_soon();
}

}  // namespace conclave::replica
