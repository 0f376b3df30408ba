#include "env/clients/client_stream.h"

#include <utility>

#include "env/clients/client_buffers.h"
#include "env/offloaded_stream.h"

namespace conclave::env {

ClientStream::ClientStream(ClientBuffers& buffers, std::unique_ptr<Stream> inner, const ClientHoldings& holdings)
    : buffers_(buffers), inner_(std::move(inner)), holdings_(holdings) {
  inner_->set_priority(Priority::client);
  buffers_.connections_.add(ClientBuffers::kConnectionBytes);
  prefetch_before_input(memory_of(*this));
}

void ClientStream::prefetch_before_input(BytesView memory) {
  if (auto* const offloaded = dynamic_cast<OffloadedStream*>(inner_.get())) offloaded->prefetch_before_input(memory);
}

ClientStream::~ClientStream() {
  leave();
}

void ClientStream::set_handler(StreamHandler* handler) {
  handler_ = handler;
  inner_->set_handler(handler == nullptr ? nullptr : this);
}

void ClientStream::write(Bytes bytes) {
  written_ += static_cast<int64_t>(bytes.size());
  inner_->write(std::move(bytes));
  update(0);
}

void ClientStream::recount() {
  update(0);
}

bool ClientStream::lacks_memory_for(size_t bytes) const {
  constexpr size_t kShortBytes = 4 << 10;
  return (bytes > kShortBytes || unsent_bytes() > kShortBytes) && buffers_.is_flooded();
}

void ClientStream::on_data(BytesView bytes) {
  if (is_closed_) return;
  const auto alive = alive_.watch();
  handler_->on_data(bytes);
  if (!alive.expired()) update(bytes.size());
}

bool ClientStream::wants_little() const {
  return buffers_.intake_.holds_back(*this);
}

void ClientStream::on_closed(const Error& reason) {
  if (is_closed_) return;
  leave();
  handler_->on_closed(reason);
}

void ClientStream::set_paused(bool by_handler, uint64_t ticket) {
  const bool was_paused = is_paused_ || ticket_ != 0;
  is_paused_ = by_handler;
  ticket_ = ticket;
  if (was_paused != (by_handler || ticket != 0)) was_paused ? inner_->resume_reading() : inner_->pause_reading();
}

void ClientStream::update(size_t read) {
  if (is_closed_) return;
  const size_t in_stream = inner_->unsent_bytes();
  const size_t held_before = std::exchange(held_, holdings_.held_bytes());
  // One short response is part of kConnectionBytes. Otherwise every active client would have to be counted again later.
  constexpr size_t kPrepaidBytes = 1280;
  const size_t unsent = in_stream + holdings_.queued_bytes();
  const size_t unsent_before = std::exchange(unsent_, unsent > kPrepaidBytes ? unsent : 0);
  const int64_t taken_before = std::exchange(taken_, written_ - static_cast<int64_t>(in_stream));
  buffers_.responses_.add(unsent_ - unsent_before);
  if (held_ + held_before > 0 || is_admitted_) buffers_.intake_.on_read(*this, held_before, read);
  const bool sends = read > 0 || held_ == 0 || is_paused_ || ticket_ != 0;
  buffers_.note(*this, taken_ > taken_before || (in_stream == 0 && sends));
}

void ClientStream::leave() {
  if (std::exchange(is_closed_, true)) return;
  buffers_.intake_.forget(*this);
  buffers_.responses_.remove(std::exchange(unsent_, 0));
  buffers_.connections_.remove(ClientBuffers::kConnectionBytes);
  buffers_.note(*this, false);
}

}  // namespace conclave::env
