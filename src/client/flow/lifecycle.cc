#include "client/flow/lifecycle.h"

#include <fmt/format.h>

#include "base/log.h"

namespace conclave::flow {

Result<uint64_t> Lifecycle::open() {
  const Name& name = settings_.config.name;
  auto disk = Disk::open(parts_.world, settings_.flow, name, settings_.segment_bytes);
  if (!disk) return fail(disk.error().kind, fmt::format("the process `{}`: {}", name, disk.error().message));
  disk_ = *std::move(disk);
  return disk_->owner().place;
}

void Lifecycle::make_driver() {
  driver_ = std::make_unique<Driver>(Driver::Parts{.world = parts_.world,
                                                   .disk = *disk_,
                                                   .cell = parts_.cell,
                                                   .program = parts_.program,
                                                   .outside = parts_.outside,
                                                   .failed = [this](Error error) { fail_with(std::move(error)); },
                                                   .network = settings_.network,
                                                   .undeliverable = parts_.undeliverable},
                                     settings_.config);
}

void Lifecycle::on_taken(const Result<uint64_t>& life) {
  if (has_ended_ || ending_) return;
  if (!life && life.error().kind == ErrorKind::closed) return shut_down({.why = life.error().message});
  if (!life) return fail_with(life.error());
  log::debug("flow", "registered this process's name in the flow", {{"life", *life}});
  settings_.config.life = *life;
  make_driver();
  if (parts_.outside != nullptr) parts_.outside->begin(parts_.wake);
  if (auto begun = driver_->begin(settings_.address); !begun) fail_with(std::move(begun.error()));
}

void Lifecycle::on_lost() {
  if (!ending_)
    fail_with({ErrorKind::closed, "another process of the flow has taken the name `" + settings_.config.name + "`"});
}

void Lifecycle::on_record(const chubby::Outcome<chubby::Contents>& there) {
  if (driver_ != nullptr && !ending_ && !has_ended_) driver_->on_record(there);
}

void Lifecycle::wake() {
  if (driver_ != nullptr && !has_ended_) driver_->wake();
}

// An expired session gets a checkpoint too: the process may be stopped and upgraded before the cell is back.
void Lifecycle::shut_down(End how) {
  if (has_ended_) return;
  if (driver_ == nullptr) {
    if (!how.is_stopped || settings_.config.keep != Keep::log || !disk_->has_run()) return end(std::move(how));
    // The journal of an earlier life needs its checkpoint too. The lock of the directory is enough for that.
    make_driver();
    if (auto recovered = driver_->recover(); !recovered) return fail_with(std::move(recovered.error()));
  }
  if (ending_) {
    ending_->is_stopped |= how.is_stopped;
    return;
  }
  ending_ = std::move(how);
  ending_->has_run = true;
  driver_->stop([this] { end(*ending_); });
}

void Lifecycle::end(Result<End> how) {
  if (!std::exchange(has_ended_, true)) parts_.ended(std::move(how));
}

}  // namespace conclave::flow
