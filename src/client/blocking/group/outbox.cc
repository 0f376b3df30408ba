#include "client/blocking/group/outbox.h"

#include <memory>
#include <utility>

namespace conclave::group {

Outcome<Outbox::Sent> Outbox::add(Kind kind, BytesView content, Order order, const Patience* patience,
                                  Moment* delivered) {
  std::unique_lock lock(mutex_);
  while (!ended_ && unheld_bytes() >= Group::kWindowBytes && patience != nullptr) {
    Moment room;
    for_room_.push_back(&room);
    lock.unlock();
    const Outcome<void> waited = room.wait(*patience);
    lock.lock();
    std::erase(for_room_, &room);
    if (!waited) return std::unexpected(waited.error());
  }
  if (ended_) return std::unexpected(*ended_);
  const bool wakes = loads_.empty();
  if (wakes || loads_.back().bytes.size() >= kLoadBytes) loads_.emplace_back();
  Load& load = loads_.back();
  load.bytes.push_back(static_cast<char>(kind));
  load.bytes.append(content);
  load.entries.emplace_back(order, load.bytes.size());
  waiting_ += 1 + content.size();
  ++last_;
  if (delivered != nullptr) delivered_.emplace(last_, delivered);
  return Sent{.number = last_, .wakes = wakes};
}

void Outbox::forget(uint64_t number) {
  const std::lock_guard lock(mutex_);
  delivered_.erase(number);
}

std::vector<Outbox::Entry> Outbox::take() {
  Load load;
  {
    const std::lock_guard lock(mutex_);
    if (loads_.empty()) return {};
    load = std::move(loads_.front());
    loads_.pop_front();
    waiting_ -= load.bytes.size();
    unheld_ += load.bytes.size();
  }
  taken_ += load.entries.size();
  const auto shared = std::make_shared<const Bytes>(std::move(load.bytes));
  std::vector<Entry> taken;
  taken.reserve(load.entries.size());
  size_t begin = 0;
  for (const auto& [order, end] : load.entries) {
    taken.push_back({.order = order, .content = Blob(shared, BytesView(*shared).substr(begin, end - begin))});
    begin = end;
  }
  return taken;
}

bool Outbox::is_empty() {
  const std::lock_guard lock(mutex_);
  return loads_.empty();
}

void Outbox::set_unheld(size_t bytes) {
  const std::lock_guard lock(mutex_);
  unheld_ = bytes;
  if (unheld_bytes() < Group::kWindowBytes / 2) let_in();  // so that it is worth to wake them
}

void Outbox::let_in() {
  for (Moment* const room : std::exchange(for_room_, {})) room->come({});
}

void Outbox::answer(uint64_t up_to, const Outcome<void>& outcome) {
  while (!delivered_.empty() && delivered_.begin()->first <= up_to) {
    delivered_.begin()->second->come(outcome);
    delivered_.erase(delivered_.begin());
  }
}

void Outbox::deliver(uint64_t number) {
  const std::lock_guard lock(mutex_);
  answer(number, {});
}

void Outbox::lose(uint64_t number) {
  const std::lock_guard lock(mutex_);
  answer(number,
         std::unexpected(CallError{.code = CallCode::out,
                                   .message = "this process was expelled from the group while its message was in "
                                              "flight: the other members may or may not have received the message"}));
}

void Outbox::close(const CallError& why) {
  const std::lock_guard lock(mutex_);
  if (!ended_) ended_ = why;
  let_in();
}

void Outbox::end(const CallError& why) {
  close(why);
  const std::lock_guard lock(mutex_);
  answer(last_, std::unexpected(why));
}

}  // namespace conclave::group
