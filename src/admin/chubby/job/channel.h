// The messages between `conclave lock` and the supervisor of its job, over a SOCK_SEQPACKET socket.
#pragma once

#include <cerrno>
#include <cstdint>
#include <string>
#include <sys/socket.h>

#include "base/codec/codec.h"
#include "os/fd.h"

namespace conclave::cli {

enum class JobOrder : uint8_t {
  closed,           // The wrapper has died.
  variable,         // `text` is NAME=VALUE, for the job's environment.
  run_until,        // The job may run until the instant `value`. The first of these starts it.
  signal,           // `value` is a signal to forward.
  terminal_signal,  // The same, but the terminal has already sent it to the wrapper's process group.
  end,              // The lock is lost: send SIGTERM now, and SIGKILL at the instant `value`.
  detach,           // Exit, and leave the remaining processes running.
};

enum class JobReport : uint8_t {
  closed,       // The supervisor has died.
  not_started,  // `value` is an ErrorKind, and `text` its message.
  paused,       // The time of `run_until` has passed.
  resumed,      // It was extended after that.
  abandoned,    // That time has passed while the wrapper was suspended, and the job has been signalled to end.
  denied,       // The process `value` cannot be signalled.
  exited,       // `value` is the wait status of the command itself.
  empty,        // No process is left.
};

template <class Kind>
struct JobMessage {
  Kind kind = Kind::closed;
  int64_t value = 0;
  std::string text = {};
};

template <class Kind>
bool send_job_message(const os::Fd& socket, Kind kind, int64_t value = 0, std::string_view text = {}) {
  Bytes packet;
  Encoder out(&packet);
  out.u8(static_cast<uint8_t>(kind));
  out.fixed(value);
  out.bytes(text);
  return ::send(socket.get(), packet.data(), packet.size(), MSG_NOSIGNAL) > 0;
}

// REQUIRES: the socket is readable.
template <class Kind>
JobMessage<Kind> receive_job_message(const os::Fd& socket) {
  const auto next_size = [&] { return ::recv(socket.get(), nullptr, 0, MSG_PEEK | MSG_TRUNC); };
  ssize_t size = next_size();
  // A peer that exits with unread input causes one ECONNRESET, ahead of its last messages.
  if (size < 0 && errno == ECONNRESET) size = next_size();
  if (size <= 0) return {};
  Bytes packet(static_cast<size_t>(size), '\0');
  while (::recv(socket.get(), packet.data(), packet.size(), 0) < 0 && errno == ECONNRESET) {
  }
  Decoder in(packet);
  return {.kind = static_cast<Kind>(in.u8()), .value = in.fixed<int64_t>(), .text = in.string()};
}

}  // namespace conclave::cli
