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

// A call that fails, a watch that ends and a connection that closes all give up.
class Link {
 public:
  using OnAnswer = std::function<void(BytesView message)>;

  virtual ~Link() = default;
  // `request` is in the format of the link. A watch has many answers. With JSON only one call may be under way.
  virtual void call(api::Method method, BytesView request, OnAnswer on_answer) = 0;
};

// Protobuf is sent by gRPC, JSON by HTTP/1.1.
std::unique_ptr<Link> make_link(api::Format format, env::Executor& executor, std::unique_ptr<env::Stream> stream);

}  // namespace conclave::measure::keys_load
