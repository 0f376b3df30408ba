// A session of `conclave etcd grpc` between a client of HTTP/2, whose calls carry any bytes, and a server that sends
// any frames; either may turn to mere bytes. The client gets well-formed HTTP/2. The server gets well-formed frames,
// for calls that have begun and were not cancelled. When all calls are reset, nothing is held for them.
#include <array>
#include <set>

#include "input.h"
#include "wire/http2/grpc_client.h"
#include "wire/http2/session.h"

namespace conclave::fuzz {
namespace {

using namespace http2;
using Kind = api::RelayFrame::Kind;

class Run {
 public:
  explicit Run(Input& in) : in_(in), client_(in.flag() ? 100 : 65'535) {}

  void go() {
    Bytes probed;
    api::write_frame({.kind = Kind::status, .call = 2}, &probed);
    require(session_.from_server(probed, now_).has_value(), "the answer to the probe is taken");
    exchange();
    while (!in_.empty() && !is_over_) {
      in_.flag() ? client_acts() : server_acts();
      if (in_.below(4) != 0) exchange();
    }
    if (is_over_ || has_bytes_) return;
    exchange();
    for (int32_t id = 1; id <= last_; id += 2) client_.cancel(id);
    exchange();
    require(is_over_ || session_.held_bytes() == 0, "nothing is held for calls that are reset");
  }

 private:
  int32_t some_call() { return 1 + 2 * static_cast<int32_t>(in_.below(static_cast<size_t>(last_ / 2) + 1)); }

  int32_t begin(std::string_view path) {
    return client_.begin(path, {{"token", "t"}}, path.starts_with("/v3/") ? "application/json" : "application/grpc");
  }

  void client_acts() {
    constexpr std::array<std::string_view, 7> kPaths = {"/etcdserverpb.KV/Put",
                                                        "/etcdserverpb.Watch/Watch",
                                                        "/x",
                                                        "/grpc.health.v1.Health/Check",
                                                        "/grpc.health.v1.Health/Watch",
                                                        "/v3/kv/put",
                                                        "/v3/watch"};
    const int32_t id = some_call();
    switch (in_.below(9)) {
      case 0:
        last_ = std::max(last_, begin(kPaths[in_.below(kPaths.size())]));
        return;
      case 1:
        return client_.send(id, in_.bytes());
      case 2:
        return client_.send_unframed(id, in_.bytes());
      case 3:
        return client_.end(id);
      case 4:
        return client_.cancel(id);
      case 5:
        now_ = now_ + Duration::seconds(in_.byte());
        return client_.ping();
      case 6:
        client_.read_again();
        client_.unread = id;
        return;
      case 7:
        exchange();
        has_bytes_ = true;
        is_over_ = is_over_ || !session_.from_client(in_.bytes(), now_);
        return;
      default:
        return session_.on_tick(now_);
    }
  }

  void server_acts() {
    const size_t what = in_.below(32);
    if (what == 0) return session_.drain({api::StatusCode::unavailable, "stopped"});
    if (what == 1) return session_.abort({api::StatusCode::unavailable, "lost"});
    Bytes bytes;
    if (what == 2) {
      has_bytes_ = true;
      bytes = in_.bytes();
    } else {
      api::write_frame({.kind = what < 8    ? Kind::status
                                : what == 8 ? Kind::page
                                : what < 28 ? Kind::message
                                            : Kind::part,
                        .call = what == 3 ? in_.number() : static_cast<uint64_t>(some_call()),
                        .bytes = in_.bytes(),
                        .code = static_cast<api::StatusCode>(in_.byte()),
                        .left = what % 4,
                        .http_status = 404,
                        .type = "text/plain"},
                       &bytes);
    }
    is_over_ = !session_.from_server(bytes, now_);
  }

  void exchange() {
    for (bool moved = true; moved && !is_over_;) {
      const Bytes up = client_.take();
      is_over_ = !session_.from_client(up, now_);
      const Bytes down = session_.take_for_client(1'000);
      require(has_bytes_ || client_.feed(down), "the client gets well-formed HTTP/2");
      const auto fed = frames_.feed(session_.take_for_server(), [this](BytesView frame) { return at_server(frame); });
      require(fed.has_value() && !frames_.partial(), "the server gets whole frames");
      is_over_ = is_over_ || session_.is_over();
      moved = !up.empty() || !down.empty();
    }
  }

  bool at_server(BytesView bytes) {
    const auto frame = api::read_frame(bytes);
    require(frame && frame->kind != Kind::status, "the server gets well-formed frames");
    if (begun_.empty() && frame->kind == api::kAcceptParts.kind && frame->bytes == api::kAcceptParts.bytes) return true;
    if (frame->kind == Kind::begin) require(begun_.insert(frame->call).second, "a number is used once");
    require(begun_.contains(frame->call) && !cancelled_.contains(frame->call), "frames are of open calls");
    if (frame->kind == Kind::cancel) cancelled_.insert(frame->call);
    return true;
  }

  Input& in_;
  Instant now_;
  GrpcClient client_;
  Session session_{{.calls_max = 100, .partial_bytes_max = 300, .congested_bytes = 200, .pause_bytes = 200}, now_};
  FrameReader frames_{api::frame_bytes_max({})};
  std::set<uint64_t> begun_, cancelled_;
  int32_t last_ = 1;
  bool has_bytes_ = false;  // one side has sent mere bytes, so the client and the session no longer agree
  bool is_over_ = false;
};

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  conclave::fuzz::Input in(data, size);
  conclave::fuzz::Run(in).go();
  return 0;
}
