// For tests and fuzzers: the front end over a fake replica, and clients that speak as a relay does. Needs no test
// framework.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/codec/frame.h"
#include "env/jobs.h"
#include "env/testing/fakes.h"
#include "frontend/etcd/server.h"
#include "replica/testing/fake_replica.h"
#include "security/audit/testing/kept_log.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd::testing {

namespace api = wire::etcd;

class World final : env::Worker {
 public:
  explicit World(Settings settings = {}, bool serves = true, bool audits = true) {
    replica.is_serving = serves;
    settings.listen = {{"127.0.0.1", 2379}};
    settings.url = "http://a:2379";
    server = std::make_unique<Server>(Context{clock,
                                              executor,
                                              entropy,
                                              replica,
                                              this,
                                              {.log_n = 1, .r = 1, .p = 1},
                                              audits ? &audit_log : nullptr,
                                              [this] { return state_bytes_max; },
                                              [this](ReplicaId to) -> Result<> {
                                                transfers.push_back(to);
                                                return {};
                                              },
                                              nullptr,
                                              [] { return std::string(); },
                                              &tenants},
                                      std::move(settings));
    static_cast<void>(server->listen(network));
    replica.begin_mastership(Epoch(2));
    replica.start_epoch();  // with the secret of the cell
    executor.advance(Duration::seconds(2));
  }

  // As if a client of another replica had asked. Nothing that is posted runs.
  void elsewhere(keys::Request::Body body) {
    replica.apply(state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})});
  }
  void feed(env::Pipe& pipe, BytesView bytes) {
    if (!pipe.closed) pipe.handler->on_data(bytes);
    executor.advance({});
  }

  uint64_t state_bytes_max = UINT64_MAX;
  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  env::FakeEntropy entropy;
  env::FakeNetwork network;
  replica::FakeReplica replica{&executor};
  audit::KeptLog audit_log;
  tenants::Tenants tenants;
  std::vector<ReplicaId> transfers;  // the targets of the leadership transfers that were started
  std::unique_ptr<Server> server;

 private:
  void submit(Task work, Task done) override {
    work();
    executor.post(std::move(done));
  }
};

class Client {
 public:
  explicit Client(World& world, bool accepts_parts = true, std::string subject = {}, std::string proxy_line = {})
      : pipe(world.network.connect({"10.0.0.9", 999})), world_(world) {
    pipe->subject = std::move(subject);
    world.feed(*pipe, proxy_line.append(api::kRelayPreface));
    if (accepts_parts) write(api::kAcceptParts);
  }

  uint64_t begin(api::Method method) {
    write({.kind = api::RelayFrame::Kind::begin,
           .call = ++last_,
           .bytes = grpc_path(method),
           .token = token,
           .needs_leader = needs_leader});
    return last_;
  }
  template <class Message>
  void send(uint64_t call, const Message& message) {
    write({.call = call, .bytes = api::encode(api::Format::protobuf, message)});
  }
  void write(const api::RelayFrame& frame) {
    Bytes bytes;
    write_frame(frame, &bytes);
    world_.feed(*pipe, bytes);
  }
  template <class Message>
  uint64_t call(api::Method method, const Message& message) {
    send(begin(method), message);
    return last_;
  }

  // Those that have come since the last time.
  template <class Message>
  std::vector<Message> responses(uint64_t call) {
    read();
    std::vector<Message> all;
    for (const Bytes& bytes : std::exchange(messages_[call], {}))
      all.push_back(api::read_protobuf<Message>(bytes).value());
    return all;
  }
  // Its text; "open" if it has not ended.
  std::string status(uint64_t call) {
    read();
    return statuses_.contains(call) ? statuses_[call] : "open";
  }

  const std::shared_ptr<env::Pipe> pipe;
  std::string token;
  bool needs_leader = false;
  size_t parts = 0;  // frames of that kind so far

 private:
  void read() {
    static_cast<void>(FrameReader(INT32_MAX).feed(std::exchange(pipe->received, {}), [this](BytesView bytes) {
      const api::RelayFrame frame = api::read_frame(bytes).value();
      if (frame.kind == api::RelayFrame::Kind::status) {
        statuses_[frame.call] = frame.bytes;
        return true;
      }
      parts += frame.kind == api::RelayFrame::Kind::part ? 1 : 0;
      partial_[frame.call] += frame.bytes;
      if (frame.left == 0) messages_[frame.call].push_back(std::exchange(partial_[frame.call], {}));
      return true;
    }));
  }

  World& world_;
  uint64_t last_ = 0;
  std::map<uint64_t, std::vector<Bytes>> messages_;
  std::map<uint64_t, Bytes> partial_;
  std::map<uint64_t, std::string> statuses_;
};

}  // namespace conclave::frontend::etcd::testing
