#include "storage/reserve.h"

#include <algorithm>

namespace conclave::storage {
namespace {

constexpr const char* kReserveName = "RESERVE";
constexpr uint64_t kReserveSteps = 64;
constexpr uint64_t kReserveBytesMin = 64 << 10;

// Returns the size that the file has reached if the space has run out before `goal`.
std::optional<uint64_t> grow_reserve(env::File& file, uint64_t size, uint64_t goal) {
  while (size < goal) {
    const uint64_t next = std::min(goal, size + goal / kReserveSteps);
    if (const auto grown = file.resize(next); !grown) {
      return grown.error().kind == ErrorKind::no_space ? std::optional(size) : std::nullopt;
    }
    size = next;
  }
  return std::nullopt;
}

}  // namespace

Result<FreeSpace> adjust_reserve(env::Files& files, const ReserveRequest& request) {
  auto file = files.open(kReserveName, env::Files::Open::read_write);
  const uint64_t size = file ? (*file)->size().value_or(0) : 0;
  const auto reported = files.free_bytes();
  if (!reported) return std::unexpected(reported.error());
  FreeSpace space{.bytes = *reported + size};
  uint64_t goal = std::min(std::max(request.bytes, request.trial_bytes), space.bytes / 2);
  if (goal < kReserveBytesMin) goal = 0;
  if (!file && goal > 0) file = files.open(kReserveName, env::Files::Open::create_new);
  if (!file) {
    if (file.error().kind == ErrorKind::no_space) space.quota_left = 0;
    return space;
  }
  space.quota_left = grow_reserve(**file, size, goal);
  const uint64_t kept = space.quota_left ? 0 : std::min(request.bytes, goal);
  if (kept < std::max(size, goal)) (void)(*file)->resize(kept);  // Otherwise the next call does it.
  return space;
}

void release_reserve(env::Files& files) {
  if (const auto file = files.open(kReserveName, env::Files::Open::read_write)) (void)(*file)->resize(0);
}

}  // namespace conclave::storage
