// One network thread: an event loop of its own that serves sockets, and a mailbox in each direction. The public
// functions are for the main loop's thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "os/threads/mailbox.h"
#include "os/threads/socket_end.h"

namespace conclave::os::threads {

class NetworkThread final : private Receiver {
 public:
  // `receiver` gets the thread's messages on `main`. Throws std::system_error if the thread cannot be started.
  NetworkThread(Loop& main, Receiver& receiver, const std::string& name);
  // Carries out the messages that were sent, closes all sockets and joins the thread.
  ~NetworkThread() override;

  Mailbox& mailbox() { return from_main_; }
  void post(Task task) { loop_.post(std::move(task)); }
  // See ReadWindow.
  uint64_t epoch() const { return epoch_.load(std::memory_order_relaxed); }
  void begin_epoch() { epoch_.fetch_add(1, std::memory_order_relaxed); }

 private:
  void run();
  void receive(const Message& message, Batch& batch) override;
  void look_ahead(std::span<const Message> following, const Batch& batch) const override;

  Loop loop_;
  std::vector<std::unique_ptr<SocketEnd>> ends_;  // by slot
  Mailbox from_main_;
  Mailbox to_main_;
  std::atomic<uint64_t> epoch_{ReadWindow::kNoEpoch + 1};
  std::thread thread_;
};

}  // namespace conclave::os::threads
