// Connects a Session to libnghttp2.
#include <new>

#include "wire/http2/session.h"

namespace conclave::http2 {
namespace {

constexpr size_t kAnswerBytesMax = (1024 + 64) << 20;  // above the highest etcd.answer_bytes_max, below "HTTP"
constexpr int32_t kConnectionWindowBytes = 16 << 20;
constexpr uint64_t kResetsPerSecondMax = 100'000;
// libnghttp2 closes a connection whose header block needs more than nine frames. Clients that honor this setting fail
// only the call instead.
constexpr uint32_t kHeaderListBytesMax = 144 << 10;

Session& session_of(void* user_data) {
  return *static_cast<Session*>(user_data);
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

Session::Session(const Limits& limits, Instant now, Server server)
    : limits_(limits), server_(server), frames_(kAnswerBytesMax), client_heard_(now) {
  nghttp2_option* options = nullptr;
  if (nghttp2_option_new(&options) != 0) throw std::bad_alloc();
  nghttp2_option_set_no_auto_ping_ack(options, 1);
  nghttp2_option_set_no_auto_window_update(options, 1);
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
  const std::array<nghttp2_settings_entry, 3> settings = {
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.calls_max},
       {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kHeaderListBytesMax}}};
  nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(made, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
  api::write_frame(api::kAcceptParts, &for_server_);
  probe_server();
}

nghttp2_data_provider Session::answers_provider() {
  return {.source = {},
          .read_callback = [](nghttp2_session*, int32_t stream, uint8_t* into, size_t room, uint32_t* flags,
                              nghttp2_data_source*, void* self) -> ssize_t {
            const size_t size = session_of(self).read_answers(stream, into, room, flags);
            if (size == 0 && (*flags & NGHTTP2_DATA_FLAG_EOF) == 0) return NGHTTP2_ERR_DEFERRED;
            return static_cast<ssize_t>(size);
          }};
}

}  // namespace conclave::http2
