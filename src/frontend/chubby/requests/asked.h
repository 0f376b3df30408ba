// A call in progress: its session and its message. Shared by everything that works on it.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/ids.h"
#include "env/memory.h"
#include "wire/chubby/message.h"

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

// The part of one call in the memory of all calls.
class CallMemory {
 public:
  CallMemory(std::shared_ptr<env::Reservation> all, size_t bytes) : all_(std::move(all)), bytes_(bytes) {
    all_->add(bytes_);
  }
  ~CallMemory() { all_->remove(bytes_); }
  CallMemory(const CallMemory&) = delete;
  CallMemory& operator=(const CallMemory&) = delete;

 private:
  const std::shared_ptr<env::Reservation> all_;
  const size_t bytes_;
};

struct Asked {
  SessionId session;
  wire::Call call;
  std::optional<CallMemory> memory = std::nullopt;
};
using AskedPtr = std::shared_ptr<const Asked>;

}  // namespace conclave::frontend::chubby
