// One connection to a server of the etcd v3 API. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "env/executor.h"
#include "env/network.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"

namespace conclave::measure::keys_load {

namespace api = wire::etcd;

// Says why the run does not count, and ends the process with 1.
[[noreturn]] void give_up(const std::string& why);

// A watch that ends and a connection that closes give up. So does a call that fails, unless it has an OnFailure.
class Link {
 public:
  using OnAnswer = std::function<void(BytesView message)>;
  using OnFailure = std::function<void(const std::string& why)>;  // only with gRPC

  virtual ~Link() = default;
  // `request` is in the format of the link. A watch has many answers. With JSON only one call may be under way.
  virtual void call(api::Method method, BytesView request, OnAnswer on_answer, OnFailure on_failure) = 0;
};

// Protobuf is sent by gRPC, JSON by HTTP/1.1.
std::unique_ptr<Link> make_link(api::Format format, env::Executor& executor, std::unique_ptr<env::Stream> stream);

}  // namespace conclave::measure::keys_load
