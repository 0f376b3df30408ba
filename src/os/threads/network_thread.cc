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

void NetworkThread::look_ahead(std::span<const Message> following, const Batch& batch) const {
  const auto end_of = [&](size_t ahead) {
    const bool exists = ahead < following.size() && following[ahead].stream.slot < ends_.size();
    return exists ? ends_[following[ahead].stream.slot].get() : nullptr;
  };
  if (const SocketEnd* const later = end_of(3)) prefetch(memory_of(*later));
  if (const SocketEnd* const next = end_of(1); next != nullptr && following[1].kind == Kind::write) {
    next->prefetch_socket();
    prefetch(batch.bytes_of(following[1]));
  }
}

}  // namespace conclave::os::threads
