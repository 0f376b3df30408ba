#include "frontend/etcd/connections/relayed.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "base/log.h"
#include "frontend/etcd/calls/pages.h"

namespace conclave::frontend::etcd {

using FrameKind = api::RelayFrame::Kind;

Relayed::~Relayed() {
  for (const auto& [number, open] : open_) abandon(*open.call);
}

void Relayed::on_data(BytesView bytes) {
  take_early_frames();
  if (broken_) return;
  const auto fed = frames_.feed(bytes, [this](BytesView message) {
    const auto frame = api::read_frame(message);
    broken_ = !frame || (!hold_back(*frame) && !take(*frame));
    return !broken_;
  });
  if (fed && !broken_) return;
  broken_ = true;
  log::info("etcd", "protocol error on a connection from a gRPC relay", {{"from", origin_.address}});
  stream_.close_after_writes();
}

// The HTTP/2 session sends its client nothing until its probe is answered, so gRPC clients choose another replica.
bool Relayed::hold_back(const api::RelayFrame& frame) {
  constexpr size_t kEarlyBytesMax = 64 << 10;
  const bool is_page = frame.kind == FrameKind::begin && frame.bytes.starts_with("GET ");
  if (calls_.cell().is_ready() || is_page || frame.kind == FrameKind::buffers) return false;
  if (early_.empty()) early_since_ = calls_.cell().context().clock.now();
  api::write_frame(frame, &early_);
  if (early_.size() > kEarlyBytesMax) stream_.pause_reading();
  return true;
}

void Relayed::take_early_frames() {
  if (early_.empty() || !calls_.cell().is_ready()) return;
  stream_.resume_reading();
  static_cast<void>(FrameReader(INT32_MAX).feed(std::exchange(early_, {}), [this](BytesView message) {
    broken_ = broken_ || !take(*api::read_frame(message));
    return !broken_;
  }));
}

bool Relayed::take(const api::RelayFrame& frame) {
  const auto open = open_.find(frame.call);
  if ((frame.kind == FrameKind::begin || frame.kind == FrameKind::unary) && open == open_.end()) {
    begin(frame);
    return true;
  }
  if (frame.kind == FrameKind::buffers) {
    has_http2_layer_ = true;
    account_calls();
    stalled_bytes_ = frame.left;
    partial_bytes_ = std::min<size_t>(frame.partial, kPartialBytesMax);
    return true;
  }
  if (frame.kind == FrameKind::begin || frame.kind >= FrameKind::status) return false;
  if (frame.kind == api::kAcceptParts.kind && frame.bytes == api::kAcceptParts.bytes && !assembly_)
    accepts_parts_ = true;
  if (open == open_.end()) return true;  // it has ended here
  const CallPtr call = open->second.call;
  if (frame.kind == FrameKind::message) {
    calls_.on_request(call, frame.bytes);
  } else if (frame.kind == FrameKind::end) {
    calls_.on_last_request(call);
  } else if (frame.kind == FrameKind::cancel) {
    if (assembly_ && assembly_->call == frame.call) assembly_.reset();
    open_.erase(open);
    account_calls();
    abandon(*call, frame.bytes.empty() ? kCanceled : static_cast<api::StatusCode>(frame.bytes.front()));
  } else {
    open->second.paused = frame.kind == FrameKind::pause;
  }
  return true;
}

void Relayed::begin(const api::RelayFrame& frame) {
  const bool is_whole = frame.kind == FrameKind::unary;
  const bool is_grpc = is_whole || frame.bytes.empty() || frame.bytes.starts_with('/');
  const auto method = is_whole ? frame.method : is_grpc ? api::method_of_grpc(frame.bytes) : route_http(frame);
  if (!method && !is_grpc) return;
  if (!method)
    return finish(frame.call, {api::StatusCode::unimplemented,
                               fmt::format("{} {}", api::kUnknownMethod, frame.bytes.substr(0, 200))});
  const bool lasts = is_stream(*method) || waits_for_others(*method);
  if (open_.size() >= kCallsMax || (lasts && !has_room_for_stream())) {
    const api::Status refusal = status_of(api::Trouble::too_many_requests);
    CallMetrics& counts = calls_.cell().call_metrics();
    counts.on_started(*method);
    counts.handled.record(*method, refusal.code, Duration());
    return finish(frame.call, refusal);
  }
  next_to_time_out_ = std::min(next_to_time_out_, frame.call);
  const CallPtr call = calls_.begin(*this,
                                    {.number = frame.call,
                                     .method = *method,
                                     .format = is_grpc ? api::Format::protobuf : api::Format::json,
                                     .needs_leader = frame.needs_leader},
                                    origin_, frame.token);
  open_.emplace_hint(open_.end(), frame.call, Open{call, is_whole});
  account_calls();
  calls_.on_begun(*call);
  if (is_whole) calls_.on_request(call, frame.bytes);
}

std::optional<api::Method> Relayed::route_http(const api::RelayFrame& frame) {
  std::string_view rest = frame.bytes;
  const std::string_view verb = take_until(' ', &rest), path = take_until('?', &rest);
  if (const auto method = api::method_of_json(path); method && verb == "POST") return method;
  if (stream_.unsent_bytes() > 4 * settings().limits.congested_bytes) {
    finish(frame.call, status_of(api::Trouble::too_many_requests));
    return std::nullopt;
  }
  Page page = page_at(calls_, verb, path, rest);
  if (verb == "HEAD") page.body.clear();
  write_frame({.kind = FrameKind::page, .call = frame.call, .http_status = page.status, .type = page.type},
              page.body.size());
  if (!page.body.empty()) write(std::move(page.body));
  return std::nullopt;
}

void Relayed::account_calls() {
  memory_.set(open_.size() * kCallBytes + (has_http2_layer_ ? kHttp2Bytes + open_.size() * kHttp2CallBytes : 0));
}

// A client that leaks streams leaves room for the connections and streams of others.
bool Relayed::has_room_for_stream() const {
  constexpr size_t kManyCalls = 100;
  const size_t reserve = open_.size() < kManyCalls ? 0 : calls_.cell().context().executor.memory().buffers_max() / 12;
  return memory_.may_keep(kCallBytes + reserve);
}

bool Relayed::congested(uint64_t call, size_t bytes) const {
  if (assembly_) return assembly_->call != call;
  const size_t unsent = stream_.unsent_bytes(), flowing = unsent - std::min(unsent, stalled_bytes_);
  return flowing > settings().limits.congested_bytes || open_.at(call).paused || stream_.lacks_memory_for(bytes);
}

void Relayed::send(uint64_t call, Part part) {
  const bool is_whole = part.is_first && part.left == 0;
  if (!is_whole && !accepts_parts_) return assemble(call, std::move(part));
  write_frame(
      {.kind = is_whole ? FrameKind::message : FrameKind::part, .call = call, .bytes = part.bytes, .left = part.left});
}

void Relayed::assemble(uint64_t call, Part part) {
  if (part.is_first) {
    assembly_ = Assembly{.call = call, .size = part.bytes.size() + part.left};
    stream_.recount();
  }
  assembly_->parts.push_back(std::move(part.bytes));
  if (part.left > 0) return;
  write_frame({.call = call}, assembly_->size);
  for (Bytes& bytes : assembly_->parts) write(std::move(bytes));
  assembly_.reset();
}

void Relayed::finish(uint64_t call, const api::Status& status) {
  if (assembly_ && assembly_->call == call) assembly_.reset();
  write_frame({.kind = FrameKind::status, .call = call, .bytes = status.text, .code = status.code});
  close(call);
}

void Relayed::reply(uint64_t call, Bytes message) {
  if (!open_.at(call).came_whole) return Protocol::reply(call, std::move(message));
  write_frame({.kind = FrameKind::reply, .call = call, .bytes = message});
  close(call);
}

void Relayed::close(uint64_t call) {
  if (auto open = open_.extract(call)) {
    account_calls();
    release(std::move(open.mapped().call));
  }
}

void Relayed::write_frame(const api::RelayFrame& frame, size_t omitted) {
  Bytes bytes;
  bytes.reserve(frame.bytes.size() + 20);
  api::write_frame(frame, &bytes, omitted);
  write(std::move(bytes));
}

// Calls are numbered in the order in which they began, so idle streams are passed only once.
bool Relayed::on_tick(Instant now) {
  take_early_frames();
  if (!early_.empty() && now - early_since_ > settings().limits.patience) return false;
  for (auto open = open_.lower_bound(next_to_time_out_); open != open_.end();) {
    next_to_time_out_ = open->first;
    const CallPtr call = (open++)->second.call;
    if (now - call->start().began <= settings().request_timeout) break;
    end_if_late(*call, now);
  }
  return !broken_;
}

void Relayed::visit_calls(const std::function<void(Call&)>& visit) {
  for (auto open = open_.begin(); open != open_.end();) visit(*CallPtr((open++)->second.call));
}

}  // namespace conclave::frontend::etcd
