#include "os/threads/loop_end.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace conclave::os::threads {

Link::~Link() {
  for (const Slot& slot : slots_) {
    if (slot.end != nullptr) slot.end->release();
  }
}

StreamId Link::add(LoopEnd* end) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const uint32_t slot = free_slots_.back();
  free_slots_.pop_back();
  slots_[slot].end = end;
  return {.slot = slot, .generation = slots_[slot].generation};
}

void Link::remove(StreamId stream) {
  slots_[stream.slot] = {.end = nullptr, .generation = stream.generation + 1};
  free_slots_.push_back(stream.slot);
}

void Link::receive(const Message& message, Batch& batch) {
  const Slot& slot = slots_[message.stream.slot];
  if (slot.generation == message.stream.generation) slot.end->receive(message, batch);
}

// With thousands of connections, none of their memory is in the cache when a request arrives.
void Link::look_ahead(std::span<const Message> following, const Batch& batch) const {
  const auto end_of = [&](size_t ahead) {
    return ahead < following.size() ? slots_[following[ahead].stream.slot].end : nullptr;
  };
  if (const LoopEnd* const later = end_of(5)) prefetch(memory_of(*later).substr(0, 2 * kCacheLineBytes));
  if (const LoopEnd* const next = end_of(0); next != nullptr && following[0].kind == Kind::data) {
    for (const BytesView memory : next->prefetched_) prefetch(memory);
    prefetch(batch.bytes_of(following[0]));
  }
}

LoopEnd::LoopEnd(Link& link, Fd socket, env::Address peer, std::shared_ptr<Newcomers> newcomers)
    : link_(&link),
      id_(link.add(this)),
      loop_(link.loop_),
      peer_(std::move(peer)),
      opening_(std::make_unique<Opening>(Opening{.socket = std::move(socket), .peer = peer_})) {
  if (newcomers != nullptr) newcomer_.enter(std::move(newcomers), peer_.host, this);
}

void LoopEnd::prefetch_before_input(BytesView memory) {
  const auto unused = std::ranges::find_if(prefetched_, [](BytesView one) { return one.empty(); });
  if (unused != prefetched_.end()) *unused = memory;
}

// --- from the handler to the thread

Mailbox& LoopEnd::mailbox() {
  Mailbox& to_thread = link_->thread_.mailbox();
  if (!std::exchange(is_opened_, true)) {
    to_thread.send_attached(id_, Kind::open, std::move(*opening_));
    opening_.reset();
  }
  return to_thread;
}

void LoopEnd::send(Kind kind, uint64_t number) {
  if (link_ != nullptr) mailbox().send(id_, kind, number);
}

void LoopEnd::set_handler(env::StreamHandler* handler) {
  CONCLAVE_ASSERT(handler != nullptr);
  if (std::exchange(handler_, handler) != nullptr) return;
  if (link_ != nullptr) return send(Kind::start);
  loop_.post(alive_.guard([this] { handler_->on_closed(closed_for_room()); }));  // nothing else closes it this early
}

void LoopEnd::write(Bytes bytes) {
  constexpr size_t kCopiedBytesMax = 2 << 10;
  if (link_ == nullptr || has_ended_data_ || bytes.empty()) return;
  unsent_ += bytes.size();
  if (bytes.size() <= kCopiedBytesMax) return mailbox().send_bytes(id_, Kind::write, bytes);
  mailbox().send_attached(id_, Kind::write_large, std::move(bytes));
}

void LoopEnd::pause_reading() {
  if (!std::exchange(is_paused_, true)) send(Kind::pause);
}

void LoopEnd::resume_reading() {
  if (!std::exchange(is_paused_, false)) return;
  newcomer_.renew(peer_.host, this);
  send(Kind::resume);
  if (is_end_pending_) deliver_end_later();
}

void LoopEnd::end_data() {
  if (!std::exchange(has_ended_data_, true)) send(Kind::end_data);
}

void LoopEnd::close_after_writes() {
  has_ended_data_ = true;
  if (!std::exchange(is_closing_, true)) send(Kind::close);
}

void LoopEnd::release() {
  if (link_ == nullptr) return;
  if (is_opened_) send(Kind::release);
  std::exchange(link_, nullptr)->remove(id_);
  newcomer_.leave();
  unsent_ = 0;
  is_closing_ = true;
}

// --- from the thread to the handler; each of these may destroy *this

void LoopEnd::receive(const Message& message, Batch& batch) {
  switch (message.kind) {
    case Kind::encrypted:
      is_encrypted_ = true;
      subject_ = batch.bytes_of(message);
      return;
    case Kind::data:
      return on_data(batch.bytes_of(message));
    case Kind::ask:
      granted_epoch_ = handler_->wants_little() ? ReadWindow::kNoEpoch : link_->thread_.epoch();
      return send(Kind::grant, granted_epoch_);
    case Kind::sent:
      unsent_ -= message.number;
      return;
    case Kind::data_end:
      is_end_pending_ = true;
      return deliver_end_later();
    case Kind::polled:  // a first request that was only waiting for a busy thread has arrived by now
      if (newcomer_.is_entered()) close(closed_for_room());
      return;
    case Kind::closed:
      return close(batch.take<Error>(message));
    default:
      CONCLAVE_ASSERT(false);
  }
}

void LoopEnd::on_data(BytesView bytes) {
  if (is_closing_) return;
  NetworkThread& thread = link_->thread_;
  if (granted_epoch_ == thread.epoch() && handler_->wants_little()) thread.begin_epoch();
  handler_->on_data(bytes);
}

// A paused handler still has requests to work through, and would drop them if it heard of the end now.
void LoopEnd::deliver_end_later() {
  loop_.post(alive_.guard([this] {
    if (is_paused_ || is_closing_ || !std::exchange(is_end_pending_, false)) return;
    const auto alive = alive_.watch();
    if (!handler_->on_data_end() && !alive.expired() && !is_closing_) close(closed_by_peer());
  }));
}

void LoopEnd::close(const Error& reason) {
  release();
  if (handler_ != nullptr) handler_->on_closed(reason);
}

}  // namespace conclave::os::threads
