// An ordered queue of messages from one event loop to another. What the sender adds during a turn travels as one batch,
// so the lock and the wake-up cost once per batch. Construct and destroy it while the other thread is not running.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <span>
#include <vector>

#include "base/work/prefetch.h"
#include "os/loop.h"
#include "os/threads/batch.h"

namespace conclave::os::threads {

class Receiver {
 public:
  virtual ~Receiver() = default;
  virtual void receive(const Message& message, Batch& batch) = 0;
  // It is called before each message, with those that follow in the batch, so that the receiver can prefetch for them.
  virtual void look_ahead(std::span<const Message> following, const Batch& batch) const = 0;
};

class Mailbox final : private Watcher, private Flusher {
 public:
  static constexpr size_t kBatchBytes = 64 << 10;    // a batch of this size leaves before the turn ends
  static constexpr size_t kQueuedBytes = 256 << 10;  // the limit of wait_for_room()

  // With Priority::client, the messages share the time that a turn of `to` has for clients. Otherwise they go first.
  Mailbox(Loop& from, Loop& to, env::Priority priority, Receiver& receiver);
  ~Mailbox() override;

  // These are for the sender's thread.
  void send(StreamId stream, Kind kind, uint64_t number = 0);
  void send_bytes(StreamId stream, Kind kind, BytesView bytes);
  void send_attached(StreamId stream, Kind kind, Attachment attachment);
  // The message is not worth a wake-up. It leaves with the next batch, or after a millisecond.
  void send_lazily(StreamId stream, Kind kind, uint64_t number);
  void flush() override;
  // Blocks while the receiver is more than kQueuedBytes behind.
  void wait_for_room();

  // The receiver will take no more messages, so the sender must not wait for it.
  void abandon();

 private:
  void on_ready(uint32_t events) override;
  bool may_wait() const override { return priority_ == env::Priority::client; }
  void add(const Message& message);
  bool take_next_batch();
  void signal() const;

  Loop& from_;
  Loop& to_;
  const env::Priority priority_;
  Receiver& receiver_;
  const Fd event_;

  // The sender's state.
  alignas(kCacheLineBytes) Batch filling_;
  env::TimerId timer_ = 0;
  bool was_full_ = false;  // at the last flush

  // The receiver's state.
  alignas(kCacheLineBytes) Batch reading_;
  size_t next_ = 0;

  // The shared state.
  alignas(kCacheLineBytes) std::mutex mutex_;
  std::condition_variable room_;
  std::deque<Batch> queue_;
  std::vector<Batch> spares_;  // empty batches that keep their buffers
  size_t queued_bytes_ = 0;
  bool is_signaled_ = false;  // the receiver will look at the queue again without another wake-up
  bool is_abandoned_ = false;
};

}  // namespace conclave::os::threads
