#include "os/threads/network_thread.h"

#include <pthread.h>

namespace conclave::os::threads {

NetworkThread::NetworkThread(Loop& main, Receiver& receiver, const std::string& name)
    : from_main_(main, loop_, env::Priority::normal, *this),
      to_main_(loop_, main, env::Priority::client, receiver),
      thread_([this] { run(); }) {
  pthread_setname_np(thread_.native_handle(), name.c_str());
}

NetworkThread::~NetworkThread() {
  to_main_.abandon();
  from_main_.send({}, Kind::stop);
  from_main_.flush();
  thread_.join();
}

void NetworkThread::run() {
  loop_.run();
  ends_.clear();
}

void NetworkThread::receive(const Message& message, Batch& batch) {
  if (message.kind == Kind::stop) return loop_.stop();
  const size_t slot = message.stream.slot;
  if (message.kind == Kind::open) {
    if (slot >= ends_.size()) ends_.resize(slot + 1);
    ends_[slot] = std::make_unique<SocketEnd>(loop_, to_main_, epoch_, message.stream, batch.take<Opening>(message));
    return;
  }
  ends_[slot]->receive(message, batch);
  if (message.kind == Kind::release) ends_[slot].reset();
}

void NetworkThread::prefetch(StreamId stream) const {
  if (stream.slot < ends_.size()) __builtin_prefetch(ends_[stream.slot].get());
}

}  // namespace conclave::os::threads
