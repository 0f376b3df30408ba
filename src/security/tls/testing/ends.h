// For tests: both ends of TLS connections, on two hosts of the simulator.
#pragma once

#include <gtest/gtest.h>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "security/tls/network.h"
#include "security/tls/stream.h"
#include "security/tls/testing/authority.h"
#include "sim/world/world.h"

namespace conclave::tls {

// What one end hears.
class End final : public env::StreamHandler {
 public:
  void on_data(BytesView bytes) override {
    EXPECT_FALSE(in_call) << "never from inside a call";
    EXPECT_FALSE(closed) << "on_closed is the last call";
    text += bytes;
    if (on_text) on_text();
  }
  bool on_data_end() override {
    EXPECT_FALSE(in_call);
    data_ended = true;
    return answers;
  }
  void on_closed(const Error& reason) override {
    EXPECT_FALSE(in_call);
    EXPECT_FALSE(closed);
    closed = reason;
  }
  // Calls the stream; none of the above may come before it returns.
  template <class Call>
  void call(Call call) {
    in_call = true;
    call(*stream);
    in_call = false;
  }
  void write(Bytes bytes) {
    call([&](env::Stream& to) { to.write(std::move(bytes)); });
  }
  void take(std::unique_ptr<env::Stream> taken) {
    stream = std::move(taken);
    call([this](env::Stream& from) { from.set_handler(this); });
  }

  std::unique_ptr<env::Stream> stream;
  std::string text;
  bool answers = false;  // when the other side has said all
  bool data_ended = false;
  std::optional<Error> closed;
  std::function<void()> on_text;
  bool in_call = false;
};

class EndsTest : public testing::Test {
 protected:
  static constexpr uint16_t kPort = 2281;

  std::shared_ptr<const Context> context(const Credentials& credentials) {
    auto made = Context::make(credentials);
    EXPECT_TRUE(made) << (made ? "" : made.error().message);
    return made.value_or(nullptr);
  }
  // Those of a server that its clients find good, and of such a client.
  Credentials server_credentials() {
    return {.certificate = file_of(make_certificate({.subject = "server", .hosts = "DNS:host-1"}, &authority_)),
            .authorities = authorities_of(authority_, "clients.pem")};
  }
  Credentials client_credentials() {
    return {.certificate = file_of(make_certificate({.subject = "client", .hosts = ""}, &authority_)),
            .authorities = authorities_of(authority_, "servers.pem")};
  }

  env::World server_world() { return world_.host(1).env(); }
  env::World client_world() { return world_.client(1).env(); }

  void listen(const Credentials& credentials, NetworkSettings settings = {}) {
    const env::World env = server_world();
    network_ = std::make_unique<Network>(env.clock, env.executor, env.network, context(credentials), settings);
    auto listening = network_->listen({.host = "", .port = kPort},
                                      [this](std::unique_ptr<env::Stream> stream) { server_.take(std::move(stream)); });
    ASSERT_TRUE(listening);
    listener_ = std::move(*listening);
  }
  void connect(const Credentials& credentials) {
    const env::World env = client_world();
    Network network(env.clock, env.executor, env.network, context(credentials), {});
    connect_by(network);
  }
  // Without TLS.
  void connect_plainly() { connect_by(client_world().network); }
  void connect_by(env::Network& network) {
    network.connect(sim::World::address(1, kPort), Duration::seconds(2), [this](auto stream) {
      ASSERT_TRUE(stream) << stream.error().message;
      client_.take(std::move(*stream));
    });
    ASSERT_TRUE(world_.run_until([&] { return client_.stream && server_.stream; }, Duration::seconds(2)));
  }
  void run(Duration time = Duration::seconds(1)) { world_.run_for(time); }
  static std::string reason(const End& end) { return end.closed ? end.closed->message : "open"; }

  sim::World world_{1};
  Made authority_ = make_authority();
  End server_, client_;
  std::unique_ptr<Network> network_;
  std::unique_ptr<env::Listener> listener_;
};

}  // namespace conclave::tls
