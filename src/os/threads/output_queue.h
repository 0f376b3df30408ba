// The output of one connection that waits for its share of a network thread. The loop can produce responses faster than
// a thread encrypts and sends them, so connections with much output take turns, and the short responses of others do
// not wait for them. Network thread only.
#pragma once

#include <deque>

#include "env/jobs.h"
#include "env/network.h"

namespace conclave::os::threads {

class OutputQueue {
 public:
  // What a connection may write before it has to take turns, and then in each turn. It is a multiple of a TLS record.
  static constexpr size_t kShareBytes = 32 << 10;

  // `on_empty` is called when everything has been written to the stream, and should destroy *this, which must not be
  // used again. Only `socket` decides whether there is room: a layer above it may hold the output of one call for long,
  // while that of others flows.
  OutputQueue(env::Executor& executor, env::Stream& stream, const env::Stream& socket, Task on_empty);

  void add(Bytes bytes);
  size_t bytes() const { return bytes_; }
  // The stream has sent something, and may have room again.
  void on_sent() { job_.wake(); }
  // From now on it does not wait for room. A closing stream must have all output before its timeout can start.
  void drain();
  // Writes the next share now, and returns its cost.
  size_t write_share();

 private:
  env::Progress work(Budget& budget);

  env::Stream& stream_;
  const env::Stream& socket_;
  const bool is_encrypted_;
  Task on_empty_;
  std::deque<Bytes> writes_;
  size_t written_ = 0;          // of the first one
  std::deque<size_t> records_;  // with TLS, the sizes of the original writes, which must not share a record
  size_t bytes_ = 0;
  bool is_draining_ = false;
  env::Job job_;
};

}  // namespace conclave::os::threads
