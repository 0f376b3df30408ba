#include "wire/http2/session.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "wire/etcd/methods.h"
#include "wire/http2/headers.h"

namespace conclave::http2 {
namespace {

using FrameKind = api::RelayFrame::Kind;

constexpr size_t kHeaderBytesMax = 4 << 10;      // of a path or a token; a longer one is cut, and so unknown
constexpr size_t kLargeRequestBytes = 16 << 10;  // S5
constexpr size_t kUploadsMax = 4;
constexpr int32_t kUploadWindowBytes = 4 << 20;
constexpr size_t kPingsMax = 16;
constexpr Duration kDeadlineScanPause = Duration::millis(20);
constexpr Duration kServerSignLasts = Duration::seconds(1);
constexpr Duration kClientSilenceMax = Duration::seconds(120);

constexpr std::string_view kHealthCheck = "/grpc.health.v1.Health/Check";
constexpr std::string_view kHealthWatch = "/grpc.health.v1.Health/Watch";
constexpr std::string_view kServing = "\x08\x01";  // HealthCheckResponse with status SERVING
constexpr std::string_view kServiceUnknown = "\x08\x03";

// Such a call does not end soon by itself.
bool lasts(std::optional<api::Method> method) {
  return method && (has_many_responses(*method) || waits_for_others(*method));
}

bool ends_stream(const nghttp2_frame& frame) {
  const bool may_end = frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA;
  return may_end && (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

}  // namespace

Session::Call* Session::find(int32_t id) {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : &found->second;
}

// --- the client speaks

Result<> Session::from_client(BytesView bytes, Instant now) {
  client_heard_ = now;
  inflater_.begin_read();
  for_server_.reserve(for_server_.size() + bytes.size());
  ssize_t taken = 0;
  header_filter_.feed(bytes, [&](BytesView filtered) {
    if (taken >= 0) taken = give_input(http2_.get(), filtered);
  });
  for (const int32_t id : std::exchange(unannounced_, {})) {
    if (Call* const call = find(id)) announce(id, *call);
  }
  if (taken >= 0) return {};
  is_broken_ = true;
  return fail(ErrorKind::corrupt, fmt::format("HTTP/2: {}", nghttp2_strerror(static_cast<int>(taken))));
}

void Session::on_header(std::string_view name, std::string_view value) {
  value = value.substr(0, kHeaderBytesMax);
  if (name == ":method") {
    heading_.method = value;
  } else if (name == "origin") {
    heading_.has_origin = true;
  } else if (name == ":path") {
    heading_.path = value;
  } else if (name == "content-type") {
    heading_.is_grpc = value == "application/grpc" || value.starts_with("application/grpc;") ||
                       value.starts_with("application/grpc+proto");
  } else if (name == "token" || (name == "authorization" && heading_.token.empty())) {
    heading_.token = value;
  } else if (name == "grpc-encoding") {
    heading_.is_gzip = value == "gzip";
  } else if (name == "grpc-timeout") {
    heading_.timeout = value;
  } else if (name == "hasleader" || name == "grpc-metadata-hasleader") {
    heading_.needs_leader = value == "true";
  }
}

void Session::on_frame(const nghttp2_frame& frame) {
  const int32_t id = frame.hd.stream_id;
  if (frame.hd.type == NGHTTP2_PING && (frame.hd.flags & NGHTTP2_FLAG_ACK) == 0) return on_ping(frame.ping);
  if (frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST) begin(id);
  Call* const call = ends_stream(frame) ? find(id) : nullptr;
  if (call != nullptr && !call->status) on_last_request(id, *call);
}

void Session::begin(int32_t id) {
  Call& call = calls_[id];
  if (!heading_.is_grpc) return begin_json(id, call);
  if (heading_.is_gzip) call.requests = RequestReader(RequestReader::Framing::grpc, &inflater_);
  if (ending_) return finish(id, call, *ending_);
  if (!set_deadline(id, call)) return;
  if (heading_.path == kHealthCheck || heading_.path == kHealthWatch) {
    call.kind = heading_.path == kHealthCheck ? Kind::health_check : Kind::health_watch;
    return;
  }
  if (!heading_.path.starts_with('/'))
    return finish(id, call, {api::StatusCode::unimplemented, "malformed method name"});
  const auto method = api::method_of_grpc(heading_.path);
  call.kind = lasts(method) ? Kind::stream : Kind::unary;
  if (server_ == Server::remote || !method || call.kind == Kind::stream)
    return begin_at_server(id, call, heading_.path);
  set_at_server(call, true);
  call.unannounced = {*method, std::move(heading_.token), heading_.needs_leader};
  unannounced_.push_back(id);
}

void Session::announce(int32_t id, Call& call, std::optional<BytesView> request) {
  if (!call.unannounced) return;
  api::write_frame({.kind = request ? FrameKind::unary : FrameKind::begin,
                    .call = static_cast<uint64_t>(id),
                    .bytes = request ? *request : grpc_path(call.unannounced->method),
                    .token = call.unannounced->token,
                    .needs_leader = call.unannounced->needs_leader,
                    .method = call.unannounced->method},
                   &for_server_);
  call.was_sent_whole = request.has_value();
  call.unannounced.reset();
}

void Session::begin_json(int32_t id, Call& call) {
  std::string_view target = heading_.path;
  const auto method = heading_.method == "POST" ? api::method_of_json(take_until('?', &target)) : std::nullopt;
  const bool has_many_requests = method && is_stream(*method);
  call.requests =
      RequestReader(has_many_requests ? RequestReader::Framing::json_objects : RequestReader::Framing::json);
  call.kind = lasts(method) ? Kind::stream : Kind::unary;
  call.wraps_results = method && has_many_responses(*method);
  if (heading_.has_origin) return send_page(id, call, 403, api::kTextType, fmt::format("{}\n", api::kNoWebPages));
  if (heading_.method.empty() || heading_.method.find_first_of("/ ") != std::string::npos) {
    return send_page(id, call, 400, api::kTextType, "the request has no valid method\n");
  }
  if (ending_) return finish(id, call, *ending_);
  if (method && !set_deadline(id, call)) return;
  begin_at_server(id, call, fmt::format("{} {}", heading_.method, heading_.path));
}

bool Session::set_deadline(int32_t id, Call& call) {
  if (!heading_.timeout) return true;
  const auto deadline = heading_.is_grpc ? api::grpc_deadline(*heading_.timeout, client_heard_)
                                         : api::json_deadline(*heading_.timeout, client_heard_);
  if (!deadline) {
    finish(id, call, deadline.error());
    return false;
  }
  call.deadline = *deadline;
  next_deadline_ = std::min(next_deadline_, std::max(call.deadline, no_scan_before_));
  return true;
}

void Session::end_late_calls(Instant now) {
  no_scan_before_ = now + kDeadlineScanPause;
  next_deadline_ = api::kNoDeadline;
  for (auto& [id, call] : calls_) {
    if (call.status) continue;
    if (call.deadline > now) {
      next_deadline_ = std::min(next_deadline_, std::max(call.deadline, no_scan_before_));
      continue;
    }
    finish(id, call, api::deadline_exceeded_status());
    // A status cannot follow half a message.
    if (call.left > 0 && !call.requests.is_json())
      nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  }
}

void Session::begin_at_server(int32_t id, Call& call, std::string_view path) {
  set_at_server(call, true);
  api::write_frame({.kind = FrameKind::begin,
                    .call = static_cast<uint64_t>(id),
                    .bytes = path,
                    .token = heading_.token,
                    .needs_leader = heading_.needs_leader},
                   &for_server_);
}

template <class Read>
void Session::read_requests(int32_t id, Call& call, const Read& read) {
  partial_bytes_ -= call.requests.pending_bytes();
  api::Status status = read([&](BytesView message) { on_request(id, call, message); });
  if (status.ok() && partial_bytes_ + call.requests.pending_bytes() > limits_.partial_bytes_max) {
    status = status_of(api::Trouble::too_many_requests);
  }
  if (!status.ok()) finish(id, call, std::move(status));
  if (call.status) call.requests.drop_pending();
  partial_bytes_ += call.requests.pending_bytes();
  settle_window(id, call);
}

void Session::on_data(int32_t id, BytesView bytes) {
  nghttp2_session_consume_connection(http2_.get(), bytes.size());
  Call* const call = find(id);
  if (call == nullptr || call->status) return;
  call->unacknowledged += bytes.size();
  read_requests(id, *call,
                [&](const auto& on_message) { return call->requests.feed(bytes, limits_.request_sizes, on_message); });
}

void Session::settle_window(int32_t id, Call& call) {
  if (call.requests.pending_bytes() < kLargeRequestBytes) {
    end_upload(id);
  } else if (!uploading_.contains(id)) {
    if (uploading_.size() == kUploadsMax) return static_cast<void>(waiting_to_upload_.insert(id));
    uploading_.insert(id);
    nghttp2_session_set_local_window_size(http2_.get(), NGHTTP2_FLAG_NONE, id, kUploadWindowBytes);
  }
  nghttp2_session_consume_stream(http2_.get(), id, std::exchange(call.unacknowledged, 0));
}

void Session::end_upload(int32_t id) {
  waiting_to_upload_.erase(id);
  if (uploading_.erase(id) == 0 || waiting_to_upload_.empty()) return;
  const int32_t next = waiting_to_upload_.extract(waiting_to_upload_.begin()).value();
  settle_window(next, calls_.at(next));
}

void Session::on_request(int32_t id, Call& call, BytesView message) {
  if (call.status) return;
  if (call.unannounced) return announce(id, call, message);
  if (call.at_server) return tell_server(FrameKind::message, id, message);
  // The health service. A session exists only while it is connected to the server; as etcd, it knows no service by
  // name.
  const bool names_service = !message.empty();
  if (call.kind == Kind::health_watch) return answer(id, call, names_service ? kServiceUnknown : kServing);
  if (names_service) return finish(id, call, {api::StatusCode::not_found, "unknown service"});
  answer(id, call, kServing);
  finish(id, call, {});
}

void Session::on_last_request(int32_t id, Call& call) {
  if (call.was_sent_whole && call.requests.pending_bytes() == 0) return;
  announce(id, call);
  read_requests(id, call, [&](const auto& on_message) { return call.requests.end(on_message); });
  if (call.at_server) {
    tell_server(FrameKind::end, id);
  } else if (!call.has_headers) {
    finish(id, call, {api::StatusCode::invalid_argument, "conclave: the gRPC call has no request message"});
  }
}

void Session::on_stream_closed(int32_t id) {
  auto closed = calls_.extract(id);
  if (!closed) return;
  Call& call = closed.mapped();
  leave_server(id, call);
  answer_bytes_ -= call.answers.size() - call.sent;
  partial_bytes_ -= call.requests.pending_bytes();
  end_upload(id);
}

void Session::on_ping(const nghttp2_ping& ping) {
  if (!server_heard_ || client_heard_ - *server_heard_ < kServerSignLasts || is_blocked()) {
    nghttp2_submit_ping(http2_.get(), NGHTTP2_FLAG_ACK, ping.opaque_data);
    return;
  }
  if (pings_.empty()) probe_server();
  if (pings_.size() < kPingsMax) pings_.push_back(std::to_array(ping.opaque_data));
}

void Session::on_tick(Instant now) {
  if (now >= next_deadline_) end_late_calls(now);
  if (now - client_heard_ < kClientSilenceMax) return;
  client_heard_ = now;
  nghttp2_submit_ping(http2_.get(), NGHTTP2_FLAG_NONE, nullptr);
}

// --- the server speaks

Result<> Session::from_server(BytesView bytes, Instant now) {
  bool is_good = true;
  const auto fed = frames_.feed(bytes, [&](BytesView message) {
    const auto frame = api::read_frame(message);
    is_good = frame && on_server_frame(*frame);
    return is_good;
  });
  if (!fed || !is_good) return fail(ErrorKind::corrupt, "the server replied in an unexpected protocol");
  server_heard_ = now;
  for (const Ping& ping : std::exchange(pings_, {})) nghttp2_submit_ping(http2_.get(), NGHTTP2_FLAG_ACK, ping.data());
  return {};
}

bool Session::on_server_frame(const api::RelayFrame& frame) {
  constexpr std::array kOfServer = {FrameKind::reply, FrameKind::message, FrameKind::part, FrameKind::status,
                                    FrameKind::page};
  if (std::ranges::find(kOfServer, frame.kind) == kOfServer.end()) return false;
  const int32_t id = frame.call <= INT32_MAX ? static_cast<int32_t>(frame.call) : 0;
  Call* const call = find(id);
  if (call == nullptr || !call->at_server) return true;  // it has ended here, or is a probe
  if (frame.kind == FrameKind::page) {
    if (!call->requests.is_json() || call->has_headers) return false;
    set_at_server(*call, false);
    send_page(id, *call, frame.http_status, frame.type, frame.bytes);
  } else if (frame.kind != FrameKind::status) {
    if (frame.left > api::kMessageBytesMax) return false;
    if (call->left != 0 && call->left != frame.bytes.size() + frame.left) return false;
    answer(id, *call, frame.bytes, frame.left);
  }
  if (frame.kind == FrameKind::status || frame.kind == FrameKind::reply) {
    set_at_server(*call, false);
    finish(id, *call,
           frame.kind == FrameKind::reply ? api::Status() : api::Status{frame.code, std::string(frame.bytes)});
  }
  return true;
}

// --- towards the client

void Session::answer(int32_t id, Call& call, BytesView bytes, size_t left) {
  if (std::exchange(call.left, left) == 0) {
    Bytes prefix(call.wraps_results ? api::kBeforeResult : "");
    if (!call.requests.is_json()) append_message({}, &prefix, bytes.size() + left);
    add_output(id, call, prefix);
  }
  add_output(id, call, bytes);
  if (call.wraps_results && left == 0) add_output(id, call, api::kAfterResult);
  if ((call.kind == Kind::stream || left > 0) && !call.paused &&
      call.answers.size() - call.sent > limits_.pause_bytes) {
    call.paused = true;
    tell_server(FrameKind::pause, id);
  }
  if (call.has_headers) return;
  if (call.requests.is_json()) return send_head(id, call, 200, api::kJsonType);
  call.has_headers = true;
  const Headers& headers = Headers::of_success();
  const nghttp2_data_provider provider = answers_provider();
  nghttp2_submit_response(http2_.get(), id, headers.leading().data(), headers.leading().size(), &provider);
}

void Session::add_output(int32_t id, Call& call, BytesView bytes) {
  if (call.has_headers && call.answers.empty()) nghttp2_session_resume_data(http2_.get(), id);
  call.answers.append(bytes);
  answer_bytes_ += bytes.size();
}

void Session::send_head(int32_t id, Call& call, uint64_t http_status, std::string_view type) {
  call.has_headers = true;
  const std::string status = std::to_string(http_status);
  const std::array fields = {header(":status", status), header("content-type", type),
                             header("x-content-type-options", "nosniff"), header("allow", "POST")};
  const nghttp2_data_provider provider = answers_provider();
  nghttp2_submit_response(http2_.get(), id, fields.data(), fields.size() - (http_status == 405 ? 0 : 1), &provider);
}

void Session::send_page(int32_t id, Call& call, uint64_t http_status, std::string_view type, BytesView body) {
  if (!call.status) call.status.emplace();
  add_output(id, call, body);
  send_head(id, call, http_status, type);
}

size_t Session::read_answers(int32_t id, uint8_t* into, size_t room, uint32_t* flags) {
  Call& call = calls_.at(id);
  const size_t size = std::min(room, call.answers.size() - call.sent);
  call.answers.copy(reinterpret_cast<char*>(into), size, call.sent);
  call.sent += size;
  answer_bytes_ -= size;
  const size_t left = call.answers.size() - call.sent;
  if (call.sent > left) call.answers.substr(std::exchange(call.sent, 0)).swap(call.answers);
  if (call.paused && call.at_server && left <= limits_.pause_bytes / 4) {
    call.paused = false;
    tell_server(FrameKind::resume, id);
  }
  if (left == 0 && call.status) {
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (call.requests.is_json()) return size;
    *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    const auto submit = [&](const Headers& headers) {
      nghttp2_submit_trailer(http2_.get(), id, headers.trailing().data(), headers.trailing().size());
    };
    call.status->ok() ? submit(Headers::of_success()) : submit(Headers(*call.status));
  }
  return size;
}

void Session::finish(int32_t id, Call& call, api::Status status) {
  if (call.status) return;
  announce(id, call);
  // The server counts the call under the code that the client gets.
  if (call.at_server) tell_server(FrameKind::cancel, id, Bytes(1, static_cast<char>(status.code)));
  set_at_server(call, false);
  call.status = std::move(status);
  if (call.requests.is_json()) return finish_json(id, call);
  if (call.has_headers) {
    if (call.answers.empty()) nghttp2_session_resume_data(http2_.get(), id);
    return;
  }
  const Headers headers(*call.status);
  nghttp2_submit_response(http2_.get(), id, headers.all().data(), headers.all().size(), nullptr);
}

void Session::finish_json(int32_t id, Call& call) {
  const api::Status status = *call.status;
  // Older servers take JSON only over HTTP/1.1, and clients such as curl then ask again with that.
  const bool is_unknown = status.code == api::StatusCode::unimplemented && status.text.starts_with(api::kUnknownMethod);
  if (is_unknown || call.left > 0) {
    nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id,
                              is_unknown ? NGHTTP2_HTTP_1_1_REQUIRED : NGHTTP2_INTERNAL_ERROR);
    return;
  }
  const Bytes error = status.ok() ? Bytes() : api::error_json(status, call.wraps_results);
  if (!call.has_headers) return send_page(id, call, api::http_status(status.code), api::kJsonType, error);
  add_output(id, call, call.wraps_results && !error.empty() ? error + "\n" : Bytes());
}

// A client that still sends when it has its status is told to stop (RFC 9113, 8.1).
void Session::on_frame_sent(const nghttp2_frame& frame) {
  const int32_t id = frame.hd.stream_id;
  if (!ends_stream(frame) || nghttp2_session_get_stream_remote_close(http2_.get(), id) != 0) return;
  nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
}

Bytes Session::take_for_client(size_t room) {
  constexpr size_t kFramingBytes = 1 << 10;
  Bytes out;
  const size_t flowing = std::min(room, answer_bytes_ - std::min(answer_bytes_, stalled_bytes_));
  const auto window = static_cast<size_t>(std::max(nghttp2_session_get_remote_window_size(http2_.get()), 0));
  if (flowing > 0) out.reserve(std::min(flowing, window) + kFramingBytes);
  if (server_heard_) is_broken_ = is_broken_ || !take_output(http2_.get(), room, &out);
  const bool has_room = out.size() < room && nghttp2_session_get_remote_window_size(http2_.get()) > 0;
  stalled_bytes_ = has_room ? answer_bytes_ : std::min(stalled_bytes_, answer_bytes_);
  return out;
}

bool Session::is_blocked() const {
  return answer_bytes_ > limits_.congested_bytes && nghttp2_session_get_remote_window_size(http2_.get()) <= 0;
}

// --- towards the server

void Session::tell_server(FrameKind kind, int32_t id, BytesView bytes) {
  api::write_frame({.kind = kind, .call = static_cast<uint64_t>(id), .bytes = bytes}, &for_server_);
}

// A call without a method, which the server refuses at once.
void Session::probe_server() {
  last_probe_ += 2;
  api::write_frame({.kind = FrameKind::begin, .call = last_probe_}, &for_server_);
}

void Session::leave_server(int32_t id, Call& call) {
  announce(id, call);
  if (call.at_server) tell_server(FrameKind::cancel, id);
  set_at_server(call, false);
}

void Session::set_at_server(Call& call, bool at_server) {
  if (std::exchange(call.at_server, at_server) != at_server) at_server ? ++calls_at_server_ : --calls_at_server_;
}

Bytes Session::take_for_server() {
  return std::exchange(for_server_, {});
}

// --- the end

void Session::drain(const api::Status& status) {
  if (!std::exchange(ending_, status)) {
    nghttp2_submit_goaway(http2_.get(), NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(http2_.get()),
                          NGHTTP2_NO_ERROR, nullptr, 0);
  }
  for (auto& [id, call] : calls_) {
    if (call.kind == Kind::stream || call.kind == Kind::health_watch) finish(id, call, status);
  }
}

void Session::abort(const api::Status& status) {
  drain(status);
  for (auto& [id, call] : calls_) finish(id, call, status);
}

bool Session::is_over() const {
  return is_broken_ || (nghttp2_session_want_read(http2_.get()) == 0 && nghttp2_session_want_write(http2_.get()) == 0);
}

}  // namespace conclave::http2
