// For tests and fuzzers: a network whose connections to a master end in a pipe that the test holds. Needs no test
// framework.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "base/codec/frame.h"
#include "env/testing/fakes.h"

namespace conclave::proxy {

class DialledNetwork final : public env::Network {
 public:
  explicit DialledNetwork(env::Executor& executor) : executor_(executor) {}

  void connect(const env::Address& address, Duration, Connected done) override {
    dialled.push_back(address);
    pipe = std::make_shared<env::Pipe>();
    executor_.post([stream = std::make_unique<env::FakeStream>(pipe, address), done = std::move(done)]() mutable {
      done(std::move(stream));
    });
  }
  Result<std::unique_ptr<env::Listener>> listen(const env::Address&, Accept) override {
    return fail(ErrorKind::io, "this network only dials");
  }
  void resolve(const env::Address&, Duration, Resolved) override {}
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address&, Receive) override {
    return fail(ErrorKind::io, "this network only dials");
  }

  std::vector<env::Address> dialled;
  std::shared_ptr<env::Pipe> pipe;  // of the last connection

 private:
  env::Executor& executor_;
};

// The messages that were written to the pipe since the last call, without their lengths.
inline std::vector<Bytes> take_messages(env::Pipe& pipe) {
  std::vector<Bytes> out;
  (void)FrameReader(INT32_MAX).feed(std::exchange(pipe.received, {}), [&](BytesView message) {
    out.emplace_back(message);
    return true;
  });
  return out;
}

}  // namespace conclave::proxy
