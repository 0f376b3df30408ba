// A call in progress: its session and its message. Shared by everything that works on it.
#pragma once

#include <memory>
#include <optional>

#include "base/ids.h"
#include "env/memory.h"
#include "wire/chubby/message.h"

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

struct Asked {
  SessionId session;
  wire::Call call;
  // Calls are counted, but never keep a connection from being read: they may wait for its next KeepAlive.
  std::optional<env::Reservation> memory = std::nullopt;
};
using AskedPtr = std::shared_ptr<const Asked>;

}  // namespace conclave::frontend::chubby
