// A stream whose socket is served by another thread. Its handler is still called on the loop, but a layer such as TLS
// can run beside the socket, where it takes no time from the loop.
#pragma once

#include <memory>

#include "env/executor.h"
#include "env/network.h"

namespace conclave::env {

class OffloadedStream : public Stream {
 public:
  // Wraps the socket's stream. It is called on the other thread, with that thread's executor.
  using Layer = std::move_only_function<std::unique_ptr<Stream>(Executor& executor, std::unique_ptr<Stream> socket)>;

  // REQUIRES: this is the first call on the stream.
  virtual void set_layer(Layer layer) = 0;
  // Names memory that the handler uses for all input. Input arrives in batches, so the stream can prefetch that memory
  // while other connections are handled. Only the first few calls count.
  virtual void prefetch_before_input(BytesView memory) = 0;
};

}  // namespace conclave::env
