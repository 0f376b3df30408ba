#include "client/group/connection.h"

#include <iterator>
#include <utility>

#include "base/log.h"

namespace conclave::group {

Connection::Connection(Owner& owner, wire::group::Keys& keys, std::unique_ptr<env::Stream> stream,
                       const std::vector<MemberId>& ids)
    : owner_(owner), keys_(keys), stream_(std::move(stream)) {
  for (const MemberId id : ids) incoming_.push_back({.to = id, .reader = wire::group::Reader(id)});
  stream_->set_handler(this);
}

void Connection::send(MemberId self, MemberId to, uint64_t view, const Message& message) {
  if (closed_) return;
  if (!writer_) writer_.emplace(self, to, view);
  auto frames = writer_->write(message, keys_);
  if (frames) return stream_->write(*std::move(frames));
  log::info("group", "closing the connection to a group member that is too far behind in reading messages",
            {{"why", frames.error().message}});
  close();
}

void Connection::close() {
  closed_ = true;
  stream_->close_after_writes();
}

void Connection::on_data(BytesView bytes) {
  for (Incoming& incoming : incoming_) incoming.reader.feed(bytes);
  if (!waits_for_key_) read();
}

void Connection::look_again(bool is_final) {
  if (!waits_for_key_) return;
  const uint64_t before = messages_;
  read();
  if (is_final && waits_for_key_ && messages_ == before) close();
}

void Connection::read() {
  while (!closed_ && !incoming_.empty() && !read(incoming_.front())) {
    incoming_.pop_front();
    if (incoming_.empty()) close();
  }
}

bool Connection::read(Incoming& incoming) {
  while (!closed_) {
    auto received = incoming.reader.next(keys_);
    if (!received) return false;
    if (!*received) {
      const bool waits = incoming.reader.wanted().has_value();
      if (waits && !std::exchange(waits_for_key_, waits)) owner_.on_key_missing();
      return true;
    }
    incoming_.erase(std::next(incoming_.begin()), incoming_.end());
    waits_for_key_ = false;
    ++messages_;
    peer = (*received)->from;
    stream_->keep();
    owner_.on_message(*this, (*received)->from, incoming.to, std::move((*received)->message));
  }
  return true;
}

void Connection::on_closed(const Error& /*reason*/) {
  closed_ = true;
  owner_.on_closed(*this);
}

}  // namespace conclave::group
