// For tests, fuzzers and benchmarks: the client's side of gRPC over HTTP/2, with messages as bytes. Pure. Needs no test
// framework.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/codec/text.h"
#include "wire/http2/grpc_framing.h"
#include "wire/http2/http2.h"

namespace conclave::http2 {

class GrpcClient {
 public:
  using Metadata = std::vector<std::pair<std::string_view, std::string_view>>;
  struct Ending {
    std::optional<int> code;  // nothing: the stream has closed without a status
    std::string text;         // still percent-encoded
    uint32_t reset_code = 0;
    std::string http_status;
    Bytes body;  // of a request that is not gRPC
  };

  // `window`: of each call, and of the connection. The call `unread` gets no more than that.
  explicit GrpcClient(int32_t window = 1 << 30) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    set_callbacks(callbacks);
    nghttp2_option* options = nullptr;
    nghttp2_option_new(&options);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_session* made = nullptr;
    nghttp2_session_client_new2(&made, callbacks, this, options);
    http2_.reset(made);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry setting{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, static_cast<uint32_t>(window)};
    nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, &setting, 1);
    if (window > NGHTTP2_INITIAL_CONNECTION_WINDOW_SIZE)
      nghttp2_session_set_local_window_size(made, NGHTTP2_FLAG_NONE, 0, window);
  }
  GrpcClient(const GrpcClient&) = delete;
  GrpcClient& operator=(const GrpcClient&) = delete;

  int32_t begin(std::string_view path, const Metadata& metadata = {}, std::string_view type = "application/grpc",
                std::string_view method = "POST") {
    std::vector fields = {header(":method", method),     header(":scheme", "http"),    header(":path", path),
                          header(":authority", "local"), header("content-type", type), header("te", "trailers")};
    for (const auto& [name, value] : metadata) fields.push_back(header(name, value));
    const nghttp2_data_provider provider{.source = {}, .read_callback = read_request};
    const int32_t id = nghttp2_submit_request(http2_.get(), nullptr, fields.data(), fields.size(), &provider, nullptr);
    if (id > 0) calls_[id].is_grpc = type == "application/grpc";
    return id;
  }
  void send(int32_t id, BytesView message) {
    if (Call* call = wake(id)) append_message(message, &call->unsent);
  }
  void send_unframed(int32_t id, BytesView bytes) {
    if (Call* call = wake(id)) call->unsent += bytes;
  }
  void end(int32_t id) {
    if (Call* call = wake(id)) call->has_ended = true;
  }
  int32_t call(std::string_view path, BytesView message, const Metadata& metadata = {}) {
    const int32_t id = begin(path, metadata);
    send(id, message);
    end(id);
    return id;
  }
  void cancel(int32_t id) { nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL); }
  void ping() { nghttp2_submit_ping(http2_.get(), NGHTTP2_FLAG_NONE, nullptr); }
  void read_again() {
    nghttp2_session_consume_stream(http2_.get(), std::exchange(unread, 0), std::exchange(unread_bytes_, 0));
  }

  // False: the server has broken the protocol.
  bool feed(BytesView bytes) { return give_input(http2_.get(), bytes) >= 0 && !is_broken_; }
  Bytes take() {
    Bytes out;
    take_output(http2_.get(), SIZE_MAX, &out);
    return out;
  }

  // They may begin calls, and send.
  std::function<void(int32_t id, BytesView message)> on_message = [](int32_t, BytesView) {};
  std::function<void(int32_t id, const Ending& ending)> on_end = [](int32_t, const Ending&) {};
  int32_t unread = 0;
  size_t pings_answered = 0;
  bool has_goaway = false;

 private:
  struct Call {
    Bytes unsent;
    size_t sent = 0;
    bool is_grpc = true;
    bool has_ended = false;
    bool is_deferred = false;
    MessageReader answers;
    Ending ending;
  };

  static GrpcClient& of(void* self) { return *static_cast<GrpcClient*>(self); }

  Call* wake(int32_t id) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) return nullptr;
    if (std::exchange(found->second.is_deferred, false)) nghttp2_session_resume_data(http2_.get(), id);
    return &found->second;
  }

  static ssize_t read_request(nghttp2_session*, int32_t id, uint8_t* into, size_t room, uint32_t* flags,
                              nghttp2_data_source*, void* self) {
    Call& call = of(self).calls_.at(id);
    const size_t size = std::min(room, call.unsent.size() - call.sent);
    std::copy_n(call.unsent.data() + call.sent, size, into);
    call.sent += size;
    if (call.sent == call.unsent.size() && call.has_ended) *flags |= NGHTTP2_DATA_FLAG_EOF;
    call.is_deferred = size == 0 && !call.has_ended;
    return call.is_deferred ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(size);
  }

  void on_data(int32_t id, BytesView bytes) {
    nghttp2_session_consume_connection(http2_.get(), bytes.size());
    if (id == unread) {
      unread_bytes_ += bytes.size();
    } else {
      nghttp2_session_consume_stream(http2_.get(), id, bytes.size());
    }
    if (!calls_.at(id).is_grpc) return static_cast<void>(calls_.at(id).ending.body += bytes);
    is_broken_ |= !calls_.at(id).answers.feed(bytes, SIZE_MAX, [&](BytesView one) { on_message(id, one); }).ok();
  }

  void on_header(int32_t id, std::string_view name, std::string_view value) {
    if (name == ":status") calls_.at(id).ending.http_status = value;
    if (name == "grpc-status") calls_.at(id).ending.code = parse_number<int>(value);
    if (name == "grpc-message") calls_.at(id).ending.text = value;
  }

  static void set_callbacks(nghttp2_session_callbacks* all) {
    nghttp2_session_callbacks_set_on_header_callback(
        all, [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
                const uint8_t* value, size_t value_size, uint8_t, void* self) {
          of(self).on_header(frame->hd.stream_id, text_of(name, name_size), text_of(value, value_size));
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        all, [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* bytes, size_t size, void* self) {
          of(self).on_data(id, text_of(bytes, size));
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        all, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0) ++of(self).pings_answered;
          if (frame->hd.type == NGHTTP2_GOAWAY) of(self).has_goaway = true;
          return 0;
        });
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(
        all, [](nghttp2_session*, const nghttp2_frame*, int, void* self) {
          of(self).is_broken_ = true;
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(all,
                                                           [](nghttp2_session*, int32_t id, uint32_t code, void* self) {
                                                             if (auto closed = of(self).calls_.extract(id)) {
                                                               closed.mapped().ending.reset_code = code;
                                                               of(self).on_end(id, closed.mapped().ending);
                                                             }
                                                             return 0;
                                                           });
  }

  std::unordered_map<int32_t, Call> calls_;
  size_t unread_bytes_ = 0;
  bool is_broken_ = false;
  Http2Session http2_;
};

}  // namespace conclave::http2
