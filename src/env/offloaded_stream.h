// A stream whose socket is served by another thread. Its handler is still called on the loop, but a layer such as TLS
// can run beside the socket, where it takes no time from the loop.
#pragma once

#include <memory>
#include <utility>

#include "env/executor.h"
#include "env/network.h"

namespace conclave::env {

class OffloadedStream : public Stream {
 public:
  // Wraps the socket's stream. It is called on the other thread, with that thread's executor.
  using Layer = std::move_only_function<std::unique_ptr<Stream>(Executor& executor, std::unique_ptr<Stream> socket)>;

  // Each layer wraps those that were added before it. REQUIRES: nothing else has been called on the stream.
  virtual void add_layer(Layer layer) = 0;
  // Names memory that the handler uses for all input. Input arrives in batches, so the stream can prefetch that memory
  // while other connections are handled. Only the first few calls count.
  virtual void prefetch_before_input(BytesView memory) = 0;
};

// Returns the stream with a layer on top, which runs on the stream's network thread if it has one.
inline std::unique_ptr<Stream> with_layer(Executor& loop, std::unique_ptr<Stream> stream,
                                          OffloadedStream::Layer layer) {
  auto* const offloaded = dynamic_cast<OffloadedStream*>(stream.get());
  if (offloaded == nullptr) return layer(loop, std::move(stream));
  offloaded->add_layer(std::move(layer));
  return stream;
}

}  // namespace conclave::env
