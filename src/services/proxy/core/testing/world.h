// For tests: a proxy between a scripted master and scripted clients, over fakes.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/proxy/core/proxy.h"
#include "services/proxy/core/testing/network.h"

namespace conclave::proxy {

inline constexpr uint64_t kEpoch = 7;
inline constexpr uint64_t kInstance = 99;
inline constexpr Duration kLease = Duration::seconds(12);
inline constexpr char kPassword[] = "0123456789abcdef";

class ProxyTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;
  struct Peer {
    std::shared_ptr<env::Pipe> pipe;
    ClientId id = 0;
    uint64_t keep_alives = 0;
    uint64_t acted_on = 0;
    uint64_t calls = 0;
    wire::KeepAliveReply lease = {};  // the last one
  };

  void start(Settings settings = {}) {
    settings.listen = {{"0.0.0.0", 7000}};
    settings.replicas = {{"one", 2190}};
    proxy.emplace(Proxy::Surroundings{clock, executor, cell, entropy}, std::move(settings));
    ASSERT_TRUE(proxy->listen(network));
    executor.advance(Duration());
  }
  void give(env::Pipe& pipe, const google::protobuf::MessageLite& message) {
    if (pipe.handler != nullptr) pipe.handler->on_data(wire::frame_of(message));
    executor.run();
  }
  void hang_up(env::Pipe& pipe) {
    pipe.handler->on_closed({ErrorKind::closed, "end of stream"});
    executor.advance(Duration());
  }

  // --- the master
  void link(Settings settings = {}) {
    if (!proxy) start(std::move(settings));
    cell.pipe->received.clear();
    wire::ServerMessage message;
    message.mutable_welcome()->set_epoch(epoch);
    message.mutable_welcome()->set_lease_ms(static_cast<uint32_t>(kLease.ms()));
    give(*cell.pipe, message);
    ASSERT_TRUE(proxy->linked());
  }
  void tell(const Peer& peer, const wire::ServerMessage& message) {
    wire::FromMaster envelope;
    envelope.mutable_relayed()->set_client(peer.id);
    envelope.mutable_relayed()->set_frame(wire::frame_of(message));
    give(*cell.pipe, envelope);
  }
  void drop(const std::string& path) {
    wire::FromMaster message;
    message.mutable_drop()->set_path(path);
    give(*cell.pipe, message);
  }
  void release(const Peer& peer) {
    wire::FromMaster message;
    message.mutable_released()->set_client(peer.id);
    give(*cell.pipe, message);
  }
  // What the master has heard since the last call. Renews are kept for renew().
  Texts heard() {
    Texts out;
    for (const Bytes& bytes : take_messages(*cell.pipe)) {
      const wire::FromProxy message = wire::decode_from_proxy(bytes).value();
      if (message.has_renew()) renews.push_back(message.renew());
      if (message.has_dropped()) out.push_back("dropped " + message.dropped().path());
      if (message.has_disconnected()) out.push_back(fmt::format("{} disconnected", message.disconnected().client()));
      if (message.has_accepted()) out.push_back("accepted " + message.accepted().host());
      if (!message.has_relayed()) continue;
      const auto inner = wire::decode_client_message(message.relayed().frame().substr(kFrameLengthBytes)).value();
      std::string what = inner.has_hello() ? "hello" : fmt::format("call {}", inner.call().number());
      if (inner.has_keep_alive()) what = fmt::format("acknowledges {}", inner.keep_alive().acknowledged());
      out.push_back(fmt::format("{} {}", message.relayed().client(), what));
    }
    return out;
  }
  // Answers all Renews; gives the number of clients in each that had some.
  std::vector<int> renew(ClientId refused = 0) {
    heard();
    std::vector<int> sizes;
    for (const wire::Renew& asked : std::exchange(renews, {})) {
      if (asked.clients_size() > 0) sizes.push_back(asked.clients_size());
      wire::FromMaster message;
      message.mutable_renewed()->set_number(asked.number());
      if (refused != 0) message.mutable_renewed()->add_refused(refused);
      give(*cell.pipe, message);
    }
    return sizes;
  }
  // The answer to the client's last call, a read of /f, which the proxy may cache.
  void answer_read(const Peer& peer, const std::string& contents, const std::string& reader = "") {
    wire::FromMaster cacheable;
    cacheable.mutable_cacheable()->set_client(peer.id);
    cacheable.mutable_cacheable()->set_call(peer.calls);
    cacheable.mutable_cacheable()->set_path("/f");
    cacheable.mutable_cacheable()->set_reader(reader);
    give(*cell.pipe, cacheable);
    wire::ServerMessage message;
    message.mutable_reply()->set_number(peer.calls);
    message.mutable_reply()->set_cacheable(true);
    message.mutable_reply()->mutable_contents()->set_contents(contents);
    message.mutable_reply()->mutable_contents()->mutable_stat()->set_instance(kInstance);
    tell(peer, message);
  }

  // --- clients
  Peer greeting() {
    Peer peer{.pipe = network.connect({"10.0.0.1", 40'000})};
    say_hello(peer);
    return peer;
  }
  void say_hello(const Peer& peer) {
    wire::ClientMessage message;
    message.mutable_hello()->set_protocol(wire::kProtocol);
    message.mutable_hello()->set_stays(clients_stay);
    give(*peer.pipe, message);
  }
  Peer welcomed(const std::string& identity = "ip:10.0.0.1") {
    Peer peer = greeting();
    welcome(peer, identity);
    return peer;
  }
  void welcome(Peer& peer, const std::string& identity = "ip:10.0.0.1") {
    peer.id = ++last_id;
    wire::ServerMessage message;
    message.mutable_welcome()->set_session(static_cast<int64_t>(peer.id));
    message.mutable_welcome()->set_password(kPassword);
    message.mutable_welcome()->set_lease_ms(static_cast<uint32_t>(lease_of_clients.ms()));
    tell(peer, message);
    wire::FromMaster identified;
    identified.mutable_identified()->set_client(peer.id);
    identified.mutable_identified()->add_identities(identity);
    give(*cell.pipe, identified);
    told(peer);
  }
  // It has a lease, a KeepAlive that waits, and /f open as handle 1.
  Peer client(const std::string& identity = "ip:10.0.0.1", uint64_t instance = kInstance) {
    Peer peer = welcomed(identity);
    keep_alive(peer);
    renew();
    wire::Call open;
    open.mutable_open()->set_handle(1);
    call(peer, open);
    wire::ServerMessage message;
    message.mutable_reply()->set_number(peer.calls);
    wire::Handle& handle = *message.mutable_reply()->mutable_opened()->mutable_handle();
    handle.set_path("/f");
    handle.set_instance(instance);
    handle.set_mode(wire::MODE_READ);
    tell(peer, message);
    told(peer);
    keep_alive(peer);
    heard();
    return peer;
  }
  std::vector<Peer> clients(size_t count) {
    std::vector<Peer> peers(count);
    for (Peer& peer : peers) peer = client();
    return peers;
  }
  // The clients answer Again, and then the proxy finds a master with this epoch.
  void return_to_next_link(const std::vector<Peer>& peers, uint64_t next_epoch) {
    for (const Peer& peer : peers) say_hello(peer);
    last_id = 0;
    epoch = next_epoch;
    link();
  }
  // As client(), with /f in its cache and in the proxy's.
  Peer caching_client() {
    Peer peer = client();
    read(peer);
    if (!heard().empty()) answer_read(peer, "one");
    EXPECT_THAT(told(peer), testing::ElementsAre("one"));
    return peer;
  }
  void keep_alive(Peer& peer, bool strict = false) {
    wire::ClientMessage message;
    message.mutable_keep_alive()->set_strict(strict);
    message.mutable_keep_alive()->set_number(++peer.keep_alives);
    message.mutable_keep_alive()->set_epoch(epoch);
    message.mutable_keep_alive()->set_acknowledged(peer.acted_on);
    give(*peer.pipe, message);
  }
  void call(Peer& peer, const wire::Call& body) {
    wire::ClientMessage message;
    *message.mutable_call() = body;
    message.mutable_call()->set_number(++peer.calls);
    message.mutable_call()->set_epoch(epoch);
    give(*peer.pipe, message);
  }
  void read(Peer& peer) {
    wire::Call body;
    body.mutable_get_contents()->set_handle(1);
    call(peer, body);
  }
  // What the client was told since the last call; it acts on the notices.
  static Texts told(Peer& peer) {
    Texts out;
    for (const Bytes& bytes : take_messages(*peer.pipe)) {
      const wire::ServerMessage message = wire::decode_server_message(bytes).value();
      if (message.has_again()) out.emplace_back("again");
      if (message.has_reply()) out.push_back(message.reply().contents().contents());
      if (const wire::Elsewhere& to = message.elsewhere(); message.has_elsewhere()) {
        out.push_back(fmt::format("elsewhere '{}': {}", to.master_host(), to.reason()));
      }
      if (!message.has_keep_alive()) continue;
      peer.lease = message.keep_alive();
      out.emplace_back("lease");
      for (const wire::Notice& notice : peer.lease.notices()) {
        peer.acted_on = notice.sequence();
        out.push_back(fmt::format("{} {}", notice.sequence(),
                                  notice.has_fail_over() ? "fail-over" : notice.invalidation().path()));
      }
    }
    return out;
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  env::FakeEntropy entropy;
  env::FakeNetwork network;
  DialledNetwork cell{executor};
  std::optional<Proxy> proxy;
  std::vector<wire::Renew> renews;
  ClientId last_id = 0;
  uint64_t epoch = kEpoch;
  Duration lease_of_clients = kLease;
  bool clients_stay = false;
};

}  // namespace conclave::proxy
