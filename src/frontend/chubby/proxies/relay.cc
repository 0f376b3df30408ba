#include "frontend/chubby/proxies/relay.h"

#include <string>
#include <utility>

#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {

// The proxy buffers for its client, and closes the connection of one that does not read: there is no backpressure here.
class Relay::Stream final : public env::Stream {
 public:
  Stream(Relay* relay, const wire::Accepted& accepted)
      : relay_(relay),
        client_(accepted.client()),
        peer_{.host = accepted.host(), .port = static_cast<uint16_t>(accepted.port())},
        subject_(accepted.subject()),
        encrypted_(accepted.encrypted()) {}
  ~Stream() override {
    if (relay_ == nullptr) return;
    if (!closing_) relay_->disconnect(client_);
    relay_->streams_.erase(client_);
  }

  void set_handler(env::StreamHandler* handler) override { handler_ = handler; }
  // REQUIRES: `bytes` is one whole frame.
  void write(Bytes bytes) override {
    if (relay_ != nullptr && !closing_) relay_->send(client_, std::move(bytes));
  }
  size_t unsent_bytes() const override { return 0; }
  void pause_reading() override {}
  void resume_reading() override {}
  void end_data() override { close_after_writes(); }
  void close_after_writes() override {
    if (relay_ == nullptr || std::exchange(closing_, true)) return;
    relay_->disconnect(client_);
    relay_->executor_.post(relay_->alive_.guard([relay = relay_, client = client_] { relay->end(client, "closed"); }));
  }
  bool encrypted() const override { return encrypted_; }
  const env::Address& peer() const override { return peer_; }
  std::string certified_subject() const override { return subject_; }

  void receive(BytesView bytes) {
    if (handler_ != nullptr && !closing_) handler_->on_data(bytes);
  }
  void leave_relay() { relay_ = nullptr; }
  void end(const char* reason) {
    leave_relay();
    if (handler_ != nullptr) handler_->on_closed({ErrorKind::closed, reason});
  }

 private:
  Relay* relay_;  // null: it has ended
  const uint64_t client_;
  const env::Address peer_;
  const std::string subject_;
  env::StreamHandler* handler_ = nullptr;
  const bool encrypted_;
  bool closing_ = false;
};

Relay::~Relay() {
  for (const auto& [client, stream] : streams_) stream->leave_relay();
}

Result<> Relay::take(BytesView message) {
  silent_ticks_ = 0;
  const auto told = wire::decode_from_proxy(message);
  if (!told) return std::unexpected(told.error());
  switch (told->body_case()) {
    case wire::FromProxy::kAccepted:
      return accept(told->accepted());
    case wire::FromProxy::kRelayed:
      // It may have crossed our Disconnected.
      if (const auto stream = streams_.find(told->relayed().client()); stream != streams_.end()) {
        stream->second->receive(told->relayed().frame());
      }
      break;
    case wire::FromProxy::kDisconnected:
      end(told->disconnected().client(), "the client disconnected from the proxy");
      break;
    case wire::FromProxy::kRenew:
      proxies_.renew(proxy_, told->renew().number(), {told->renew().clients().begin(), told->renew().clients().end()});
      break;
    case wire::FromProxy::kDropped:
      proxies_.dropped(proxy_, told->dropped().path());
      break;
    case wire::FromProxy::BODY_NOT_SET:
      break;
  }
  return {};
}

Result<> Relay::accept(const wire::Accepted& accepted) {
  if (accepted.client() <= last_client_)
    return fail(ErrorKind::invalid_argument, "protocol error: the proxy gave a new client an ID that was already used");
  last_client_ = accepted.client();
  auto stream = std::make_unique<Stream>(this, accepted);
  streams_.emplace(last_client_, stream.get());
  accept_(std::move(stream), {.proxy = proxy_, .client = last_client_});
  return {};
}

void Relay::send(uint64_t client, Bytes frame) {
  wire::FromMaster message;
  message.mutable_relayed()->set_client(client);
  message.mutable_relayed()->set_frame(std::move(frame));
  link_.send(wire::frame_of(message));
}

void Relay::disconnect(uint64_t client) {
  wire::FromMaster message;
  message.mutable_disconnected()->set_client(client);
  link_.send(wire::frame_of(message));
}

void Relay::end(uint64_t client, const char* reason) {
  if (const auto stream = streams_.extract(client); !stream.empty()) stream.mapped()->end(reason);
}

bool Relay::close(Budget& budget) {
  for (; !streams_.empty() && !budget.is_spent(); budget.spend(5 * cost::kUpdate)) {
    end(streams_.begin()->first, "the client's proxy has disconnected");
  }
  return streams_.empty();
}

}  // namespace conclave::frontend::chubby
