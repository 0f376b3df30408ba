#include "wire/http2/session.h"

#include <algorithm>
#include <fmt/format.h>
#include <new>
#include <span>
#include <utility>

#include "wire/etcd/methods.h"

namespace conclave::http2 {
namespace {

using FrameKind = api::RelayFrame::Kind;

constexpr size_t kAnswerBytesMax = (1024 + 64) << 20;  // above the highest etcd.answer_bytes_max, below "HTTP"
constexpr size_t kHeaderBytesMax = 4 << 10;            // of a path or a token; a longer one is cut, and so unknown
constexpr size_t kStatusTextBytesMax = 2 << 10;        // clients take 8 KiB of trailers, and encoding may triple it
constexpr uint32_t kStreamWindowBytes = 4 << 20;
constexpr int32_t kConnectionWindowBytes = 16 << 20;
constexpr size_t kPingsMax = 16;
constexpr uint64_t kResetsPerSecondMax = 100'000;
constexpr Duration kServerSignLasts = Duration::seconds(1);
constexpr Duration kClientSilenceMax = Duration::seconds(120);

constexpr std::string_view kHealthCheck = "/grpc.health.v1.Health/Check";
constexpr std::string_view kHealthWatch = "/grpc.health.v1.Health/Watch";
constexpr std::string_view kServing = "\x08\x01";  // HealthCheckResponse with status SERVING
constexpr std::string_view kServiceUnknown = "\x08\x03";

// The headers of an answer, and its trailers behind them. A call without messages has both in one block.
class Headers {
 public:
  explicit Headers(const api::Status& status)
      : code_(std::to_string(std::to_underlying(status.code))),
        text_(percent_encoded(std::string_view(status.text).substr(0, kStatusTextBytesMax))) {}
  Headers(const Headers&) = delete;
  Headers& operator=(const Headers&) = delete;

  std::span<const nghttp2_nv> all() const { return std::span(fields_).first(text_.empty() ? 3 : 4); }
  std::span<const nghttp2_nv> leading() const { return all().first(2); }
  std::span<const nghttp2_nv> trailing() const { return all().subspan(2); }

 private:
  const std::string code_, text_;
  const std::array<nghttp2_nv, 4> fields_ = {header(":status", "200"), header("content-type", "application/grpc"),
                                             header("grpc-status", code_), header("grpc-message", text_)};
};

Session& session_of(void* user_data) {
  return *static_cast<Session*>(user_data);
}

bool ends_stream(const nghttp2_frame& frame) {
  const bool may_end = frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA;
  return may_end && (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

}  // namespace

const nghttp2_session_callbacks* Session::callbacks() {
  static const nghttp2_session_callbacks* const made = [] {
    nghttp2_session_callbacks* all = nullptr;
    if (nghttp2_session_callbacks_new(&all) != 0) throw std::bad_alloc();
    nghttp2_session_callbacks_set_on_begin_headers_callback(all,
                                                            [](nghttp2_session*, const nghttp2_frame*, void* self) {
                                                              session_of(self).heading_ = {};
                                                              return 0;
                                                            });
    nghttp2_session_callbacks_set_on_header_callback(
        all, [](nghttp2_session*, const nghttp2_frame*, const uint8_t* name, size_t name_size, const uint8_t* value,
                size_t value_size, uint8_t, void* self) {
          session_of(self).on_header(text_of(name, name_size), text_of(value, value_size));
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(all,
                                                         [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
                                                           session_of(self).on_frame(*frame);
                                                           return 0;
                                                         });
    nghttp2_session_callbacks_set_on_frame_send_callback(all,
                                                         [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
                                                           session_of(self).on_frame_sent(*frame);
                                                           return 0;
                                                         });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        all, [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* self) {
          session_of(self).on_data(id, text_of(bytes, size));
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(all, [](nghttp2_session*, int32_t id, uint32_t, void* self) {
      session_of(self).on_stream_closed(id);
      return 0;
    });
    return all;
  }();
  return made;
}

Session::Session(const Limits& limits, Instant now) : limits_(limits), frames_(kAnswerBytesMax), client_heard_(now) {
  nghttp2_option* options = nullptr;
  if (nghttp2_option_new(&options) != 0) throw std::bad_alloc();
  nghttp2_option_set_no_auto_ping_ack(options, 1);
  // Clients of etcd send an :authority that HTTP forbids, such as a whole URL. No header is passed on as one.
  nghttp2_option_set_no_http_messaging(options, 1);
  nghttp2_option_set_no_closed_streams(options, 1);
  // The library allows 33 a second, but resets are ordinary here: Go's KeepAliveOnce ends each of its calls with one.
  nghttp2_option_set_stream_reset_rate_limit(options, kResetsPerSecondMax, kResetsPerSecondMax);
  nghttp2_session* made = nullptr;
  const int failed = nghttp2_session_server_new2(&made, callbacks(), this, options);
  nghttp2_option_del(options);
  if (failed != 0) throw std::bad_alloc();
  http2_.reset(made);
  const std::array<nghttp2_settings_entry, 3> settings = {{{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.calls_max},
                                                           {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindowBytes},
                                                           {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}}};
  nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(made, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
  api::write_frame(api::kAcceptParts, &for_server_);
  probe_server();
}

Session::Call* Session::find(int32_t id) {
  const auto found = calls_.find(id);
  return found == calls_.end() ? nullptr : &found->second;
}

// --- the client speaks

Result<> Session::from_client(BytesView bytes, Instant now) {
  client_heard_ = now;
  const ssize_t taken = give_input(http2_.get(), bytes);
  if (taken >= 0) return {};
  is_broken_ = true;
  return fail(ErrorKind::corrupt, fmt::format("HTTP/2: {}", nghttp2_strerror(static_cast<int>(taken))));
}

void Session::on_header(std::string_view name, std::string_view value) {
  value = value.substr(0, kHeaderBytesMax);
  if (name == ":path") {
    heading_.path = value;
  } else if (name == "content-type") {
    heading_.is_grpc = value == "application/grpc" || value.starts_with("application/grpc;") ||
                       value.starts_with("application/grpc+proto");
  } else if (name == "token" || (name == "authorization" && heading_.token.empty())) {
    heading_.token = value;
  } else if (name == "hasleader") {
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
  if (!heading_.is_grpc) {  // curl and browsers ask again by HTTP/1.1, which is how the server takes JSON
    nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_HTTP_1_1_REQUIRED);
    return;
  }
  Call& call = calls_[id];
  if (ending_) return finish(id, call, *ending_);
  if (heading_.path == kHealthCheck || heading_.path == kHealthWatch) {
    call.kind = heading_.path == kHealthCheck ? Kind::health_check : Kind::health_watch;
    return;
  }
  const auto method = api::method_of_grpc(heading_.path);
  call.kind = method && is_stream(*method) ? Kind::stream : Kind::unary;
  call.at_server = true;
  api::write_frame({.kind = FrameKind::begin,
                    .call = static_cast<uint64_t>(id),
                    .bytes = heading_.path,
                    .token = heading_.token,
                    .needs_leader = heading_.needs_leader},
                   &for_server_);
}

void Session::on_data(int32_t id, BytesView bytes) {
  Call* const call = find(id);
  if (call == nullptr || call->status) return;
  partial_bytes_ -= call->requests.pending_bytes();
  api::Status status =
      call->requests.feed(bytes, api::kRequestBytesMax, [&](BytesView message) { on_request(id, *call, message); });
  partial_bytes_ += call->requests.pending_bytes();
  if (status.ok() && partial_bytes_ > limits_.partial_bytes_max) status = status_of(api::Trouble::too_many_requests);
  if (!status.ok()) finish(id, *call, std::move(status));
  if (call->status) partial_bytes_ -= std::exchange(call->requests, {}).pending_bytes();
}

void Session::on_request(int32_t id, Call& call, BytesView message) {
  if (call.status) return;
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
  if (call.requests.pending_bytes() > 0) {
    finish(id, call, {api::StatusCode::internal, "conclave: the gRPC request message is truncated"});
  } else if (call.at_server) {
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
  if (frame.kind != FrameKind::message && frame.kind != FrameKind::part && frame.kind != FrameKind::status)
    return false;
  const int32_t id = frame.call <= INT32_MAX ? static_cast<int32_t>(frame.call) : 0;
  Call* const call = find(id);
  if (call == nullptr || !call->at_server) return true;  // it has ended here, or is a probe
  if (frame.kind != FrameKind::status) {
    if (frame.left > api::kMessageBytesMax) return false;
    if (call->left != 0 && call->left != frame.bytes.size() + frame.left) return false;
    answer(id, *call, frame.bytes, frame.left);
  } else {
    call->at_server = false;
    finish(id, *call, {frame.code, std::string(frame.bytes)});
  }
  return true;
}

// --- towards the client

void Session::answer(int32_t id, Call& call, BytesView bytes, size_t left) {
  const bool was_idle = call.answers.empty();
  if (std::exchange(call.left, left) == 0) {
    append_message(bytes, &call.answers, left);
    answer_bytes_ += kPrefixBytes;
  } else {
    call.answers.append(bytes);
  }
  answer_bytes_ += bytes.size();
  if ((call.kind == Kind::stream || left > 0) && !call.paused &&
      call.answers.size() - call.sent > limits_.pause_bytes) {
    call.paused = true;
    tell_server(FrameKind::pause, id);
  }
  if (std::exchange(call.has_headers, true)) {
    if (was_idle) nghttp2_session_resume_data(http2_.get(), id);
    return;
  }
  const nghttp2_data_provider provider{
      .source = {},
      .read_callback = [](nghttp2_session*, int32_t stream, uint8_t* into, size_t room, uint32_t* flags,
                          nghttp2_data_source*, void* self) -> ssize_t {
        const size_t size = session_of(self).read_answers(stream, into, room, flags);
        if (size == 0 && (*flags & NGHTTP2_DATA_FLAG_EOF) == 0) return NGHTTP2_ERR_DEFERRED;
        return static_cast<ssize_t>(size);
      }};
  static const Headers headers({});
  nghttp2_submit_response(http2_.get(), id, headers.leading().data(), headers.leading().size(), &provider);
}

size_t Session::read_answers(int32_t id, uint8_t* into, size_t room, uint32_t* flags) {
  Call& call = calls_.at(id);
  const size_t size = std::min(room, call.answers.size() - call.sent);
  std::copy_n(call.answers.data() + call.sent, size, into);
  call.sent += size;
  answer_bytes_ -= size;
  const size_t left = call.answers.size() - call.sent;
  if (call.sent > left) call.answers.substr(std::exchange(call.sent, 0)).swap(call.answers);
  if (call.paused && call.at_server && left <= limits_.pause_bytes / 4) {
    call.paused = false;
    tell_server(FrameKind::resume, id);
  }
  if (left == 0 && call.status) {
    *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    const Headers headers(*call.status);
    nghttp2_submit_trailer(http2_.get(), id, headers.trailing().data(), headers.trailing().size());
  }
  return size;
}

void Session::finish(int32_t id, Call& call, api::Status status) {
  if (call.status) return;
  leave_server(id, call);
  call.status = std::move(status);
  if (call.has_headers) {
    if (call.answers.empty()) nghttp2_session_resume_data(http2_.get(), id);
    return;
  }
  const Headers headers(*call.status);
  nghttp2_submit_response(http2_.get(), id, headers.all().data(), headers.all().size(), nullptr);
}

// A client that still sends when it has its status is told to stop (RFC 9113, 8.1).
void Session::on_frame_sent(const nghttp2_frame& frame) {
  const int32_t id = frame.hd.stream_id;
  if (!ends_stream(frame) || nghttp2_session_get_stream_remote_close(http2_.get(), id) != 0) return;
  nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
}

Bytes Session::take_for_client(size_t room) {
  Bytes out;
  if (server_heard_) is_broken_ = is_broken_ || !take_output(http2_.get(), room, &out);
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
  if (std::exchange(call.at_server, false)) tell_server(FrameKind::cancel, id);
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
