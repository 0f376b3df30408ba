// The network thread's end of a connection. It owns the socket and its TLS layer, carries out the messages of the
// LoopEnd, and reports what happens. Network thread only.
#pragma once

#include <atomic>
#include <memory>

#include "os/network/stream.h"
#include "os/threads/mailbox.h"
#include "os/threads/output_queue.h"
#include "os/threads/read_window.h"

namespace conclave::os::threads {

class SocketEnd final : private env::StreamHandler, private SendObserver {
 public:
  // The references outlive *this. `epoch` is that of ReadWindow.
  SocketEnd(Loop& loop, Mailbox& to_loop, const std::atomic<uint64_t>& epoch, StreamId id, Opening opening);

  void receive(const Message& message, Batch& batch);
  void prefetch_socket() const {
    if (socket_ != nullptr) prefetch(memory_of(*socket_));
  }

 private:
  void on_data(BytesView bytes) override;
  bool wants_little() const override { return window_.is_small(epoch_.load(std::memory_order_relaxed)); }
  bool on_data_end() override;
  void on_closed(const Error& reason) override;
  void on_bytes_sent() override;

  void write(Bytes bytes);
  void send_last_output();
  void end_output();
  void settle_reading();

  Loop& loop_;
  Mailbox& to_loop_;
  const std::atomic<uint64_t>& epoch_;
  const StreamId id_;
  std::unique_ptr<env::Stream> stream_;
  TcpStream* socket_ = nullptr;          // inside of stream_; null once that has closed
  std::unique_ptr<OutputQueue> output_;  // null: no output waits
  ReadWindow window_;
  size_t unreported_ = 0;   // the bytes that were written, and not reported as sent
  bool ends_data_ = false;  // once no output waits
  bool closes_ = false;     // likewise
  bool has_read_ = false;
  bool is_paused_ = false;  // by the loop
  bool is_reading_ = true;
};

}  // namespace conclave::os::threads
