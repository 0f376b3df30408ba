#include "server/clients/handover_port.h"

#include <algorithm>

namespace conclave::server {

HandoverPort::HandoverPort(env::Executor& executor, replica::ReplicaPort& member)
    : executor_(executor), target_(&member) {
  target_->add_observer(this);
}

void HandoverPort::resume() {
  is_paused_ = false;
  for (auto& [request, master_timeout, done] : std::exchange(waiting_, {})) {
    request ? target_->submit_with_timeout(*std::move(request), master_timeout, std::move(done))
            : target_->sync_with_timeout(master_timeout, std::move(done));
  }
}

void HandoverPort::detach() {
  executor_.cancel(std::exchange(gap_timer_, 0));
  if (target_ == nullptr) return;
  is_in_gap_ = target_->serving();
  std::exchange(target_, nullptr)->remove_observer(this);
}

void HandoverPort::attach(replica::ReplicaPort& replica) {
  target_ = &replica;
  target_->add_observer(this);
  batch_offset_ = highest_batch_;
  if (!is_in_gap_) return resume();
  pause();
  gap_timer_ = executor_.schedule(kGapMax, [this] { on_serving_changed(false); });
}

void HandoverPort::on_serving_changed(bool serving) {
  if (is_in_gap_) end_gap();
  tell(&ReplicaObserver::on_serving_changed, serving);
}

void HandoverPort::end_gap() {
  is_in_gap_ = false;
  executor_.cancel(std::exchange(gap_timer_, 0));
  if (target_->serving()) return resume();
  is_paused_ = false;
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    waiting.done({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = state().last_zxid()});
  }
}

void HandoverPort::submit_with_timeout(state::Request request, Duration master_timeout, replica::Completion done) {
  if (!is_paused_) return target_->submit_with_timeout(std::move(request), master_timeout, std::move(done));
  waiting_.push_back({std::move(request), master_timeout, std::move(done)});
}

void HandoverPort::sync_with_timeout(Duration master_timeout, replica::Completion done) {
  if (!is_paused_) return target_->sync_with_timeout(master_timeout, std::move(done));
  waiting_.push_back({std::nullopt, master_timeout, std::move(done)});
}

uint64_t HandoverPort::touch(SessionId id) {
  const uint64_t batch = batch_offset_ + target_->touch(id);
  highest_batch_ = std::max(highest_batch_, batch);
  return batch;
}

void HandoverPort::expedite_touches(uint64_t batch) {
  if (batch > batch_offset_) target_->expedite_touches(batch - batch_offset_);
}

std::optional<Duration> HandoverPort::waiting_for_master() const {
  return is_in_gap_ ? std::nullopt : target_->waiting_for_master();
}

void HandoverPort::pause_applying(bool is_paused) {
  if (target_ != nullptr) target_->pause_applying(is_paused);
}

}  // namespace conclave::server
