#include "os/socket_calls.h"

#include <cerrno>
#include <liburing.h>

#include "base/assert.h"
#include "os/error.h"

namespace conclave::os {
namespace {

constexpr int kSendFlags = MSG_NOSIGNAL | MSG_DONTWAIT;

// Linux 5.1 to 5.5 has io_uring without IORING_OP_RECV, and without the probe.
bool supports_socket_calls(io_uring* ring) {
  io_uring_probe* const probe = io_uring_get_probe_ring(ring);
  if (probe == nullptr) return false;
  const bool supported =
      io_uring_opcode_supported(probe, IORING_OP_SENDMSG) != 0 && io_uring_opcode_supported(probe, IORING_OP_RECV) != 0;
  io_uring_free_probe(probe);
  return supported;
}

}  // namespace

struct SocketCalls::Ring {
  io_uring ring;
  ~Ring() { io_uring_queue_exit(&ring); }
};

SocketCalls::SocketCalls() = default;
SocketCalls::~SocketCalls() = default;

std::span<const ssize_t> SocketCalls::run() {
  CONCLAVE_ASSERT(calls_.size() <= kMax);
  results_.resize(calls_.size());
  if (calls_.size() < kTogetherMin || !run_together()) run_one_by_one();
  calls_.clear();
  return results_;
}

void SocketCalls::run_one_by_one() {
  for (size_t i = 0; i < calls_.size(); ++i) {
    const Call& call = calls_[i];
    const ssize_t n = call.message != nullptr ? sendmsg(call.fd, call.message, kSendFlags)
                                              : recv(call.fd, call.into, call.room, MSG_DONTWAIT);
    results_[i] = n < 0 ? -errno : n;
  }
}

// False: nothing was done. Calls that do not wait are complete when the kernel has taken them.
bool SocketCalls::run_together() {
  if (ring_ == nullptr) {
    if (refused_) return false;
    io_uring ring;
    refused_ = io_uring_queue_init(kMax, &ring, 0) != 0;
    if (refused_) return false;
    ring_ = std::make_unique<Ring>(ring);
    if (!supports_socket_calls(&ring_->ring)) {
      refused_ = true;
      ring_.reset();
      return false;
    }
  }
  io_uring* const ring = &ring_->ring;
  for (size_t i = 0; i < calls_.size(); ++i) {
    const Call& call = calls_[i];
    io_uring_sqe* const entry = io_uring_get_sqe(ring);
    if (call.message != nullptr) {
      io_uring_prep_sendmsg(entry, call.fd, call.message, kSendFlags);
    } else {
      io_uring_prep_recv(entry, call.fd, call.into, call.room, MSG_DONTWAIT);
    }
    io_uring_sqe_set_data64(entry, i);
  }
  for (size_t done = 0; done < calls_.size();) {
    const int taken = io_uring_submit_and_wait(ring, 1);
    if (done == 0 && is_refused_call(-taken)) {  // though it let us have a ring
      refused_ = true;
      ring_.reset();
      return false;
    }
    CONCLAVE_ASSERT(taken >= 0 || taken == -EINTR || taken == -EAGAIN || taken == -EBUSY);
    io_uring_cqe* completion = nullptr;
    unsigned head = 0, seen = 0;
    io_uring_for_each_cqe(ring, head, completion) {
      results_[io_uring_cqe_get_data64(completion)] = completion->res;
      ++seen;
    }
    io_uring_cq_advance(ring, seen);
    done += seen;
  }
  return true;
}

}  // namespace conclave::os
