#include "frontend/etcd/connections/connection.h"

#include <utility>

#include "base/codec/text.h"
#include "env/offloaded_stream.h"
#include "frontend/etcd/connections/json_over_http.h"
#include "frontend/etcd/connections/relayed.h"
#include "frontend/etcd/core/common_name.h"
#include "wire/http/server.h"
#include "wire/http2/layer.h"

namespace conclave::frontend::etcd {
namespace {

bool may_become(BytesView bytes, std::string_view preface) {
  return bytes.size() < preface.size() && preface.starts_with(bytes);
}

std::unique_ptr<env::Stream> with_http2(const Cell& cell, std::unique_ptr<env::Stream> stream) {
  const Limits& own = cell.settings().limits;
  const http2::Limits limits{.calls_max = Relayed::kCallsMax,
                             .partial_bytes_max = Relayed::kPartialBytesMax,
                             .congested_bytes = own.congested_bytes,
                             .pause_bytes = own.congested_bytes,
                             .request_sizes = own.request_sizes};
  return env::with_layer(cell.context().executor, std::move(stream),
                         [&clock = cell.context().clock, limits](env::Executor& executor, auto under) {
                           return std::make_unique<http2::Layer>(clock, executor, std::move(under), limits);
                         });
}

}  // namespace

Connection::Connection(Calls& calls, std::unique_ptr<env::Stream> stream, std::function<void()> closed)
    : calls_(calls),
      stream_(calls.cell().buffers().track(with_http2(calls.cell(), std::move(stream)), *this)),
      closed_(std::move(closed)),
      began_(calls.cell().context().clock.now()),
      address_(stream_->peer().host) {
  stream_->set_handler(this);
}

void Connection::on_data(BytesView bytes) {
  if (is_closing_) return;
  if (protocol_ != nullptr) return protocol_->on_data(bytes);
  BytesView in = first_bytes_.append(bytes);
  if (!take_proxy_line(&in) || may_become(in, api::kRelayPreface)) return;
  if (in.starts_with('\x16')) return close();  // the handshake of TLS
  stream_->keep();
  // The certificate of a relay or a proxy says nothing about its clients.
  const bool names_user = calls_.cell().settings().certificate_users && !is_proxied_;
  Origin origin{.address = address_, .user = names_user ? common_name_in(stream_->certified_subject()) : ""};
  if (in.starts_with(api::kRelayPreface)) {
    in.remove_prefix(api::kRelayPreface.size());
    protocol_ = std::make_unique<Relayed>(calls_, *stream_, std::move(origin));
  } else {
    protocol_ = std::make_unique<JsonOverHttp>(calls_, *stream_, std::move(origin));
  }
  protocol_->on_data(in);
  Bytes().swap(first_bytes_);
}

// Only a proxy on this machine is believed: the address counts for the audit log, and for guesses of passwords.
bool Connection::take_proxy_line(BytesView* in) {
  if (!in->starts_with(api::kProxyPreface)) return !may_become(*in, api::kProxyPreface);
  const bool is_whole = in->substr(0, api::kProxyLineBytesMax).contains('\n');
  if (!is_whole && in->size() < api::kProxyLineBytesMax) return false;
  const auto client = is_whole ? api::client_of_proxy_line(take_line(in)) : std::nullopt;
  if (!client) {
    close();
    return false;
  }
  is_proxied_ = true;
  if (!client->empty() && http::is_loopback(stream_->peer().host)) address_ = *client;
  return true;
}

void Connection::close() {
  if (!std::exchange(is_closing_, true)) stream_->close_after_writes();
}

void Connection::end(const api::Status& status) {
  visit_calls([&](Call& call) { call.finish(status); });
  close();
}

bool Connection::on_tick(Instant now) {
  if (protocol_ == nullptr) return now - began_ < calls_.cell().settings().limits.patience;
  stream_->recount();
  return protocol_->on_tick(now);
}

}  // namespace conclave::frontend::etcd
