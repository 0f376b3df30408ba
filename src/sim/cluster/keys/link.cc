#include "sim/cluster/keys/link.h"

#include "base/assert.h"

namespace conclave::sim::etcd {

Link::Link(const env::World& env, std::vector<env::Address> servers, size_t first, bool may_be_old,
           std::function<void()> on_connected)
    : env_(env),
      servers_(std::move(servers)),
      server_(first),
      may_be_old_(may_be_old),
      on_connected_(std::move(on_connected)) {
  connect();
}

void Link::connect() {
  constexpr Duration kPause = Duration::millis(20), kPatience = Duration::millis(500);
  auto connected = alive_.guard([this](Result<std::unique_ptr<env::Stream>> stream) {
    if (is_closed_) return;
    if (!stream) return connect();
    stream_ = *std::move(stream);
    stream_->set_handler(this);
    Bytes greeting(api::kRelayPreface);
    if (!may_be_old_ || server_ % 4 != 0) api::write_frame(api::kAcceptParts, &greeting);
    stream_->write(std::move(greeting));
    parts_.clear();
    frames_ = FrameReader(SIZE_MAX);
    calls_.clear();
    on_connected_();
  });
  env_.executor.schedule(kPause, alive_.guard([this, kPatience, connected = std::move(connected)] mutable {
    env_.network.connect(servers_[++server_ % servers_.size()], kPatience, std::move(connected));
  }));
}

void Link::move_on() {
  if (!is_connected()) return;
  stream_.reset();
  connect();
}

void Link::close() {
  is_closed_ = true;
  stream_.reset();
}

void Link::set_reading(bool reads) {
  if (is_connected()) reads ? stream_->resume_reading() : stream_->pause_reading();
}

uint64_t Link::begin(api::Method method, Handlers handlers) {
  calls_[++last_call_] = std::move(handlers);
  write({.kind = api::RelayFrame::Kind::begin, .call = last_call_, .bytes = api::grpc_path(method), .token = token});
  return last_call_;
}

void Link::write(const api::RelayFrame& frame) {
  Bytes bytes;
  api::write_frame(frame, &bytes);
  stream_->write(std::move(bytes));
}

void Link::on_data(BytesView bytes) {
  const Bytes received(bytes);  // a handler may close the stream, which owns them
  const auto fed = frames_.feed(received, [this](BytesView message) {
    const auto frame = api::read_frame(message);
    CONCLAVE_ASSERT(frame.has_value());
    take(*frame);
    return is_connected();
  });
  CONCLAVE_ASSERT(fed.has_value());
}

void Link::take(const api::RelayFrame& frame) {
  const auto call = calls_.find(frame.call);
  CONCLAVE_ASSERT(call != calls_.end());  // nothing follows a status
  if (frame.kind == api::RelayFrame::Kind::message) return call->second.on_message(frame.bytes);
  if (frame.kind == api::RelayFrame::Kind::part) {
    parts_[frame.call].append(frame.bytes);
    if (frame.left == 0) call->second.on_message(parts_.extract(frame.call).mapped());
    return;
  }
  parts_.erase(frame.call);
  calls_.extract(call).mapped().on_status({frame.code, std::string(frame.bytes)});
}

}  // namespace conclave::sim::etcd
