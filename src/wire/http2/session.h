// The calls of one client, as gRPC or JSON: HTTP/2 on its side, by libnghttp2, and the frames of wire/etcd/relay.h on
// the server's. Bytes in, bytes out. Pure.
//
// Invariants:
//   S1  The server gets whole messages only, and `cancel` for each call that ends here before its status has come.
//   S2  The client gets the messages of a call in order, and its status behind the last of them.
//   S3  A ping is answered only if the server has just been heard, so that keep-alive finds a server that hangs.
//   S4  The client gets no byte before the server has been heard, so that it does not choose one that hangs.
//   S5  Only a few calls at a time may send a large request. Clients interleave them, so that otherwise many would be
//       incomplete at once. The others wait by flow control.
//   S6  A call ends when its grpc-timeout has passed, also if the client is paused or cut off and cannot cancel it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/codec/frame.h"
#include "base/result.h"
#include "base/time.h"
#include "wire/etcd/deadline.h"
#include "wire/etcd/relay.h"
#include "wire/http2/header_filter.h"
#include "wire/http2/http2.h"
#include "wire/http2/limits.h"
#include "wire/http2/request_reader.h"

namespace conclave::http2 {

class Session {
 public:
  // A server in another process may be of an earlier release, which knows no frames for whole calls.
  enum class Server : uint8_t { remote, local };

  Session(const Limits& limits, Instant now, Server server = Server::remote);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // From the preface on. After an error the session is over.
  Result<> from_client(BytesView bytes, Instant now);
  // After an error no more may be given.
  Result<> from_server(BytesView bytes, Instant now);
  // Stops once there are `room` bytes. It may add to what is for the server, so take that afterwards.
  Bytes take_for_client(size_t room);
  Bytes take_for_server();
  // Pings a client that has long been silent: TCP finds out that a machine has gone only if something is sent.
  // It also ends the calls whose deadlines have passed.
  void on_tick(Instant now);
  // Returns when on_tick() should next check the deadlines, or api::kNoDeadline.
  Instant next_deadline() const { return next_deadline_; }

  // Sends GOAWAY, and ends the calls that stream with `status`. The others get their answers.
  void drain(const api::Status& status);
  // Sends GOAWAY, and ends all calls with `status`.
  void abort(const api::Status& status);

  // All has been said: the connection is to be closed.
  bool is_over() const;
  // Answers pile up because the client's window for the whole connection is shut.
  bool is_blocked() const;
  size_t held_bytes() const { return unsent_bytes() + partial_bytes(); }
  size_t unsent_bytes() const { return answer_bytes_ + frames_.pending_bytes(); }
  // Returns the part of that which only waits for the windows of single calls, and so holds up no other call.
  size_t stalled_bytes() const { return stalled_bytes_; }
  // Incomplete requests, and the streams that the server does not count: health calls, and calls that it has finished.
  size_t partial_bytes() const {
    return partial_bytes_ + header_filter_.pending_bytes() + (calls_.size() - calls_at_server_) * kStreamBytes;
  }

 private:
  static constexpr size_t kStreamBytes = 768;  // here and in libnghttp2

  enum class Kind : uint8_t { unary, stream, health_check, health_watch };
  // A unary call that waits for its request, so that the server can get both together.
  struct Unannounced {
    api::Method method;
    std::string token;
    bool needs_leader;
  };

  struct Call {
    Kind kind = Kind::unary;
    Instant deadline = api::kNoDeadline;
    RequestReader requests;
    size_t unacknowledged = 0;  // bytes of requests by which its window has yet to grow
    Bytes answers;              // with their prefixes; those before `sent` have left
    size_t sent = 0;
    size_t left = 0;         // of a message that the server sends in parts
    bool at_server = false;  // the server has it, and has not sent its status
    bool has_headers = false;
    bool was_sent_whole = false;
    std::optional<Unannounced> unannounced;
    bool wraps_results = false;  // it is a stream in JSON
    bool paused = false;
    std::optional<api::Status> status;
  };
  // The headers of the request that is being read. HTTP/2 lets no others come between them.
  struct Heading {
    std::string method;
    std::string path;
    std::string token;
    std::optional<std::string> timeout;
    bool is_grpc = false;
    bool is_gzip = false;
    bool has_origin = false;
    bool needs_leader = false;
  };
  using Ping = std::array<uint8_t, 8>;

  static const nghttp2_session_callbacks* callbacks();
  static nghttp2_data_provider answers_provider();
  void on_header(std::string_view name, std::string_view value);
  void on_frame(const nghttp2_frame& frame);
  void on_frame_sent(const nghttp2_frame& frame);
  void on_data(int32_t id, BytesView bytes);
  void on_stream_closed(int32_t id);
  void on_ping(const nghttp2_ping& ping);
  size_t read_answers(int32_t id, uint8_t* into, size_t room, uint32_t* flags);

  void begin(int32_t id);
  void begin_at_server(int32_t id, Call& call, std::string_view path);
  // Tells the server of an unannounced call, with its request if there is one.
  void announce(int32_t id, Call& call, std::optional<BytesView> request = std::nullopt);
  void begin_json(int32_t id, Call& call);
  // Returns false if the call has ended, because its timeout is malformed or has already passed.
  bool set_deadline(int32_t id, Call& call);
  void end_late_calls(Instant now);
  // Calls `read(on_message)`, which returns a status, and ends the call if that is an error.
  template <class Read>
  void read_requests(int32_t id, Call& call, const Read& read);
  void settle_window(int32_t id, Call& call);
  void end_upload(int32_t id);
  void on_request(int32_t id, Call& call, BytesView message);
  void on_last_request(int32_t id, Call& call);
  bool on_server_frame(const api::RelayFrame& frame);
  // `bytes` are a message or a part of it, of which `left` more follow.
  void answer(int32_t id, Call& call, BytesView bytes, size_t left = 0);
  void add_output(int32_t id, Call& call, BytesView bytes);
  void send_head(int32_t id, Call& call, uint64_t http_status, std::string_view type);
  void send_page(int32_t id, Call& call, uint64_t http_status, std::string_view type, BytesView body);
  void finish(int32_t id, Call& call, api::Status status);
  void finish_json(int32_t id, Call& call);
  void probe_server();
  void leave_server(int32_t id, Call& call);
  void set_at_server(Call& call, bool at_server);
  void tell_server(api::RelayFrame::Kind kind, int32_t id, BytesView bytes = {});
  Call* find(int32_t id);

  const Limits limits_;
  const Server server_;
  HeaderFilter header_filter_;
  Inflater inflater_;
  std::map<int32_t, Call> calls_;  // by the number of their stream, which is their number at the server too
  size_t calls_at_server_ = 0;
  std::vector<int32_t> unannounced_;  // The calls wait no longer than until the end of the current input.
  Heading heading_;
  FrameReader frames_;
  Bytes for_server_;
  size_t answer_bytes_ = 0;
  size_t stalled_bytes_ = 0;
  size_t partial_bytes_ = 0;
  std::set<int32_t> uploading_, waiting_to_upload_;  // S5
  std::vector<Ping> pings_;                          // that wait for a sign of the server
  uint64_t last_probe_ = 0;                          // even: the streams of clients are odd
  Instant client_heard_;
  // Nearly all calls finish in time, so their deadlines are not kept in order. All calls are scanned when the earliest
  // deadline passes, with a pause between scans.
  Instant next_deadline_ = api::kNoDeadline;
  Instant no_scan_before_{INT64_MIN};
  std::optional<Instant> server_heard_;
  std::optional<api::Status> ending_;  // since GOAWAY
  bool is_broken_ = false;
  Http2Session http2_;
};

}  // namespace conclave::http2
