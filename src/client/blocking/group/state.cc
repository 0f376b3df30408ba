#include "client/blocking/group/state.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>

#include "base/assert.h"
#include "base/codec/codec.h"

namespace conclave::group {
namespace {

constexpr size_t kBlockBytesMax = size_t{32} << 20;
constexpr size_t kLargeFromBytes = size_t{4} << 20;

// The program delivers nothing while it saves its state, and most of that time would go into page faults: on a virtual
// machine 300 ms for 100 MiB in small pages, and 55 ms in large ones.
void ask_for_large_pages(Bytes& block) {
  if (block.capacity() < kLargeFromBytes) return;
  const auto page = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  const size_t before = (page - reinterpret_cast<uintptr_t>(block.data()) % page) % page;
  madvise(block.data() + before, (block.capacity() - before) / page * page, MADV_HUGEPAGE);  // goes on without
}

}  // namespace

void Sink::write(BytesView piece) {
  CONCLAVE_ASSERT(piece.size() <= UINT32_MAX);
  std::array<char, sizeof(uint32_t)> length;
  put_fixed(length.data(), static_cast<uint32_t>(piece.size()));
  append({length.data(), length.size()});
  append(piece);
}

void Sink::append(BytesView bytes) {
  while (!bytes.empty()) {
    if (blocks_.empty() || blocks_.back().size() == blocks_.back().capacity()) {
      blocks_.emplace_back().reserve(std::clamp(bytes_, kPartBytes, kBlockBytesMax));
      ask_for_large_pages(blocks_.back());
    }
    Bytes& block = blocks_.back();
    const size_t room = std::min(block.capacity() - block.size(), bytes.size());
    block.append(bytes.substr(0, room));
    bytes.remove_prefix(room);
    bytes_ += room;
  }
}

std::deque<Blob> Sink::take() {
  std::deque<Blob> parts;
  for (Bytes& full : blocks_) {
    const auto block = std::make_shared<const Bytes>(std::move(full));
    for (size_t begin = 0; begin < block->size(); begin += kPartBytes) {
      parts.emplace_back(block, BytesView(*block).substr(begin, kPartBytes));
    }
  }
  blocks_.clear();
  return parts;
}

std::optional<Bytes> Source::read() {
  uint32_t length = 0;
  std::array<char, sizeof(length)> raw;
  if (!take(raw.data(), raw.size())) return std::nullopt;
  std::memcpy(&length, raw.data(), sizeof(length));
  Bytes piece(length, '\0');
  if (!take(piece.data(), piece.size())) return std::nullopt;
  return piece;
}

bool Source::take(char* to, size_t bytes) {
  while (bytes > 0) {
    if (parts_.empty()) return false;
    const BytesView rest = parts_.front().view().substr(taken_);
    const size_t n = rest.copy(to, bytes);
    to += n;
    bytes -= n;
    taken_ += n;
    if (taken_ < parts_.front().size()) continue;
    parts_.pop_front();
    taken_ = 0;
  }
  return true;
}

}  // namespace conclave::group
