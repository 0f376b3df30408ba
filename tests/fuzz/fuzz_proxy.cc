// A real proxy before a real master, with clients that do ordinary things, while messages of every kind and with any
// numbers are put between the two, in both directions. Nothing crashes, all that either says is well-formed, and when
// every connection and session has ended the master keeps nothing.
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "frontend/chubby/server.h"
#include "input.h"
#include "replica/testing/fake_replica.h"
#include "secrets.h"
#include "services/proxy/core/proxy.h"
#include "services/proxy/core/testing/network.h"

namespace conclave::fuzz {
namespace {

namespace fc = frontend::chubby;
namespace wc = wire::chubby;

constexpr std::array kPaths = {"/a", "/b", "/c", ""};

struct Peer {
  std::shared_ptr<env::Pipe> pipe;
  wc::Welcome welcome;
  uint64_t told = 0;
  uint64_t calls = 0;
};

class World {
 public:
  World() {
    fc::Settings settings{.listen = {{"0.0.0.0", 7000}}, .proxies = {"ip:10.0.0.9"}};
    settings.limits.cached_max = 2;
    server_ = std::make_unique<fc::Server>(clock_, executor_, secrets_, replica_, std::move(settings));
    require(server_->listen(cell_).has_value(), "the fake network lets it listen");
    lead();
    proxy_ = std::make_unique<proxy::Proxy>(
        proxy::Proxy::Surroundings{clock_, executor_, dialled_, secrets_},
        proxy::Settings{.listen = {{"0.0.0.0", 7001}}, .replicas = {{"one", 7000}}, .cache_bytes_max = 1'200});
    require(proxy_->listen(clients_).has_value(), "the fake network lets it listen");
    pass(Duration());
  }

  void run(Input& in) {
    for (int steps = 0; steps < 60 && !in.empty(); ++steps) {
      step(in);
      pass(Duration());
    }
    proxy_.reset();
    hang_up(at_master_);
    for (const state::SessionView& session : replica_.state().sessions()) expire(session.id);
    const fc::ServerFigures left = server_->figures();
    require(left.connections == 0 && left.master.relayed == 0 && left.master.proxies == 0, "no connection is left");
    require(left.master.cached_names == 0 && left.master.held_changes == 0, "no cache is waited for");
  }

 private:
  void lead() {
    replica_.begin_mastership(Epoch(++epoch_));
    replica_.start_epoch();
    executor_.run();
  }
  void expire(SessionId session) {
    replica_.apply(state::CloseSessionRequest{.expired = true}, session);
    executor_.run();
  }
  void give(const std::shared_ptr<env::Pipe>& pipe, BytesView bytes) {
    if (pipe != nullptr && pipe->handler != nullptr) pipe->handler->on_data(bytes);
    executor_.run();
  }
  void hang_up(const std::shared_ptr<env::Pipe>& pipe) {
    if (pipe != nullptr && pipe->handler != nullptr) pipe->handler->on_closed({ErrorKind::closed, "end of stream"});
    executor_.run();
  }

  // Time passes, and what has been written arrives.
  void pass(Duration time) {
    executor_.advance(time);
    if (at_proxy_ != dialled_.pipe) {
      hang_up(at_master_);
      at_proxy_ = dialled_.pipe;
      at_master_ = cell_.connect({"10.0.0.9", 1});
    }
    while (!at_proxy_->received.empty() || !at_master_->received.empty()) {
      give(at_master_, std::exchange(at_proxy_->received, {}));
      give(at_proxy_, std::exchange(at_master_->received, {}));
    }
    if (at_master_->closed) hang_up(at_proxy_);
    if (at_proxy_->closed) hang_up(at_master_);
    for (Peer& peer : peers_) read(peer);
  }
  static void read(Peer& peer) {
    if (peer.pipe == nullptr) return;
    for (const Bytes& bytes : proxy::take_messages(*peer.pipe)) {
      const auto message = wc::decode_server_message(bytes);
      require(message.has_value(), "what a client is told is well-formed");
      if (message->has_welcome() && message->welcome().epoch() != peer.welcome.epoch()) peer.told = 0;
      if (message->has_welcome()) peer.welcome = message->welcome();
      if (message->has_session_over()) peer.welcome.Clear();
      for (const wc::Notice& notice : message->keep_alive().notices()) peer.told = notice.sequence();
    }
  }

  void step(Input& in) {
    const uint8_t what = in.byte();
    Peer& peer = peers_[what % peers_.size()];
    switch (what / peers_.size() % 16) {
      case 0:
      case 1:
        return hello(peer);
      case 2:
        return give(at_master_, what < 128 ? wc::frame_of(from_proxy(peer, in)) : Bytes(in.bytes()));
      case 3:
        return give(at_proxy_, what < 128 ? wc::frame_of(from_master(peer, in)) : Bytes(in.bytes()));
      case 4:
        return happen(peer, in);
      default:
        return give(peer.pipe, wc::frame_of(from_client(peer, in)));
    }
  }

  void hello(Peer& peer) {
    hang_up(peer.pipe);
    peer.pipe = clients_.connect({"10.0.0.1", 1});
    wc::ClientMessage message;
    message.mutable_hello()->set_protocol(wc::kProtocol);
    message.mutable_hello()->set_session(peer.welcome.session());
    message.mutable_hello()->set_password(peer.welcome.password());
    give(peer.pipe, wc::frame_of(message));
  }

  void happen(Peer& peer, Input& in) {
    switch (in.below(7)) {
      case 0:
        replica_.end_mastership();
        return lead();
      case 1:
        return expire(SessionId(peer.welcome.session()));
      case 2:
        return hang_up(in.flag() ? peer.pipe : at_proxy_);
      case 3:
        return clients_.receive({"10.0.0.1", 1}, in.bytes());
      case 4:
        return give(peer.pipe, in.bytes());
      default:
        return pass(Duration::millis(static_cast<int64_t>(in.byte()) * 20));
    }
  }

  static std::string path(Input& in) { return kPaths[in.below(kPaths.size())]; }

  static wc::ClientMessage from_client(Peer& peer, Input& in) {
    wc::ClientMessage message;
    const uint8_t what = in.byte();
    const bool odd = what >= 224;
    if (what % 8 >= 6) {
      message.mutable_keep_alive()->set_epoch(peer.welcome.epoch());
      message.mutable_keep_alive()->set_acknowledged(odd ? in.number() : peer.told);
      return message;
    }
    wc::Call& call = *message.mutable_call();
    call.set_number(odd ? in.number() : ++peer.calls);
    call.set_epoch(peer.welcome.epoch());
    const uint64_t handle = 1 + what / 8 % 2;
    if (what % 8 == 0) {
      call.mutable_open()->set_handle(handle);
      call.mutable_open()->set_path(path(in));
      call.mutable_open()->set_mode(wc::MODE_READ | wc::MODE_WRITE);
      call.mutable_open()->set_events(wc::EVENT_CONTENT_CHANGED);
      call.mutable_open()->set_creation(wc::Open::IF_MISSING);
    }
    if (what % 8 == 1) call.mutable_get_contents()->set_handle(handle);
    if (what % 8 == 2) call.mutable_get_stat()->set_handle(handle);
    if (what % 8 == 3) call.mutable_set_contents()->set_handle(handle);
    if (what % 8 == 4) call.mutable_close()->set_handle(handle);
    if (what % 8 == 5) call.mutable_delete_()->set_handle(handle);
    return message;
  }

  static wc::FromProxy from_proxy(Peer& peer, Input& in) {
    wc::FromProxy message;
    const size_t kind = in.below(5);
    const uint64_t client = in.number();
    if (kind == 0) message.mutable_accepted()->set_client(client);
    if (kind == 1) message.mutable_disconnected()->set_client(client);
    if (kind == 2) message.mutable_renew()->add_clients(client);
    if (kind == 3) message.mutable_dropped()->set_path(path(in));
    if (kind == 4) {
      message.mutable_relayed()->set_client(client);
      message.mutable_relayed()->set_frame(in.flag() ? wc::frame_of(from_client(peer, in)) : Bytes(in.bytes()));
    }
    return message;
  }

  static wc::FromMaster from_master(const Peer& peer, Input& in) {
    wc::FromMaster message;
    const size_t kind = in.below(10);
    const uint64_t client = in.number();
    wc::ServerMessage inner;
    if (kind == 0) message.mutable_disconnected()->set_client(client);
    if (kind == 1) message.mutable_identified()->set_client(client);
    if (kind == 2) message.mutable_renewed()->set_number(client);
    if (kind == 3) message.mutable_drop()->set_path(path(in));
    if (kind == 4) message.mutable_released()->set_client(client);
    if (kind == 5) {
      message.mutable_cacheable()->set_client(client);
      message.mutable_cacheable()->set_call(peer.calls);
      message.mutable_cacheable()->set_path(path(in));
    }
    if (kind == 6) inner.mutable_welcome()->set_lease_ms(1'000 + static_cast<uint32_t>(in.number() % 100'000));
    if (kind == 7) inner.mutable_keep_alive()->add_notices()->set_sequence(in.number());
    if (kind == 8) {
      inner.mutable_reply()->set_number(peer.calls);
      inner.mutable_reply()->set_cacheable(true);
      inner.mutable_reply()->mutable_contents();
    }
    if (kind >= 6) {
      message.mutable_relayed()->set_client(client);
      message.mutable_relayed()->set_frame(kind == 9 ? Bytes(in.bytes()) : wc::frame_of(inner));
    }
    return message;
  }

  env::FakeClock clock_;
  env::FakeExecutor executor_{&clock_};
  Secrets secrets_;
  env::FakeNetwork cell_;
  env::FakeNetwork clients_;
  proxy::DialledNetwork dialled_{executor_};
  replica::FakeReplica replica_{&executor_};
  std::unique_ptr<fc::Server> server_;
  std::unique_ptr<proxy::Proxy> proxy_;
  std::shared_ptr<env::Pipe> at_proxy_;  // the two ends of the link
  std::shared_ptr<env::Pipe> at_master_;
  std::array<Peer, 2> peers_;
  uint32_t epoch_ = 1;
};

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  conclave::fuzz::Input in(data, size);
  conclave::fuzz::World().run(in);
  return 0;
}
