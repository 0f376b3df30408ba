// The loop's end of a connection whose socket is served by a network thread: an env::Stream that turns calls into
// messages, and messages into calls of its handler. Loop thread only.
//
// It differs from a TcpStream only in timing. unsent_bytes() falls when the thread's report arrives, input that was
// already read (ReadWindow) still arrives after pause_reading(), and encrypted() is known from the first input on.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/alive.h"
#include "env/offloaded_stream.h"
#include "os/network/newcomers.h"
#include "os/threads/network_thread.h"

namespace conclave::os::threads {

class LoopEnd;

// A network thread and the streams that it serves.
class Link final : private Receiver {
 public:
  Link(Loop& loop, const std::string& name) : loop_(loop), thread_(loop, *this, name) {}
  // Streams that still exist become closed, without a call of their handlers.
  ~Link() override;

  void run_on_thread(Task task) { thread_.post(std::move(task)); }
  size_t streams() const { return slots_.size() - free_slots_.size(); }

 private:
  friend class LoopEnd;
  struct Slot {
    LoopEnd* end = nullptr;
    uint32_t generation = 0;
  };

  StreamId add(LoopEnd* end);
  void remove(StreamId stream);
  void receive(const Message& message, Batch& batch) override;
  void look_ahead(std::span<const Message> following, const Batch& batch) const override;

  Loop& loop_;
  std::vector<Slot> slots_;
  std::vector<uint32_t> free_slots_;
  NetworkThread thread_;
};

class LoopEnd final : public env::OffloadedStream, private Newcomer {
 public:
  // It counts among `newcomers`, which may be null, until keep().
  LoopEnd(Link& link, Fd socket, env::Address peer, std::shared_ptr<Newcomers> newcomers);
  ~LoopEnd() override { release(); }

  void add_layer(Layer layer) override { opening_->layers.push_back(std::move(layer)); }
  void prefetch_before_input(BytesView memory) override;
  // REQUIRES: `handler` is not null.
  void set_handler(env::StreamHandler* handler) override;
  void write(Bytes bytes) override;
  size_t unsent_bytes() const override { return unsent_; }
  void pause_reading() override;
  void resume_reading() override;
  void end_data() override;
  void close_after_writes() override;
  void keep() override { newcomer_.leave(); }
  bool encrypted() const override { return is_encrypted_; }
  const env::Address& peer() const override { return peer_; }
  std::string certified_subject() const override { return subject_; }

 private:
  friend class Link;

  void make_room() override { send(Kind::poll); }
  void receive(const Message& message, Batch& batch);
  void on_data(BytesView bytes);
  void deliver_end_later();
  void close(const Error& reason);
  void release();
  void send(Kind kind, uint64_t number = 0);
  Mailbox& mailbox();

  // What every request needs comes first, to share two cache lines.
  Link* link_;  // null: it is closed
  env::StreamHandler* handler_ = nullptr;
  const StreamId id_;
  size_t unsent_ = 0;
  bool is_opened_ = false;  // on the thread
  bool is_paused_ = false;
  bool is_encrypted_ = false;
  bool has_ended_data_ = false;
  bool is_closing_ = false;
  bool is_end_pending_ = false;  // the handler has yet to hear of the end of the client's data
  uint64_t granted_epoch_ = ReadWindow::kNoEpoch;
  std::array<BytesView, 4> prefetched_;

  Loop& loop_;
  const env::Address peer_;
  std::unique_ptr<Opening> opening_;  // until the first message, so that a refused connection costs the thread nothing
  std::string subject_;
  NewcomerEntry newcomer_;
  Alive alive_;
};

}  // namespace conclave::os::threads
