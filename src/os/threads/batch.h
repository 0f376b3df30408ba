// The messages between the loop and a network thread, and the batches in which they travel.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "env/offloaded_stream.h"
#include "os/fd.h"

namespace conclave::os::threads {

enum class Kind : uint8_t {
  // From the loop to the thread.
  open,         // attachment: Opening
  start,        // the stream has a handler
  write,        // bytes
  write_large,  // attachment: Bytes
  pause,
  resume,
  grant,  // answers `ask`; number: the epoch of ReadWindow::grant()
  end_data,
  close,
  poll,     // read now, and answer `polled`
  release,  // the stream was destroyed
  stop,     // ends the thread

  // From the thread to the loop.
  encrypted,  // bytes: the subject of the client's certificate
  data,       // bytes
  ask,        // for permission to read more
  sent,       // number: the bytes that have left since the last report
  data_end,
  polled,
  closed,  // attachment: Error
};

// Slots are reused, so the generation tells whether a message is for a stream that is already gone.
struct StreamId {
  uint32_t slot = 0;
  uint32_t generation = 0;
};

struct Opening {
  Fd socket;
  env::Address peer;
  std::vector<env::OffloadedStream::Layer> layers = {};
};
using Attachment = std::variant<Bytes, Opening, Error>;

struct Message {
  StreamId stream;
  Kind kind = Kind::stop;
  uint32_t size = 0;    // of its bytes
  uint64_t number = 0;  // with bytes or an attachment: their position in the batch
};

// Short payloads are copied into one buffer, so that each thread frees only what it has allocated.
struct Batch {
  std::vector<Message> messages;
  Bytes bytes;
  std::vector<Attachment> attachments;

  BytesView bytes_of(const Message& message) const { return {bytes.data() + message.number, message.size}; }
  template <class T>
  T take(const Message& message) {
    return std::get<T>(std::move(attachments[message.number]));
  }
  // Its memory, without that of attachments.
  size_t weight() const { return sizeof(Batch) + messages.size() * sizeof(Message) + bytes.size(); }
};

}  // namespace conclave::os::threads
