#include "services/mirror/core/backlog.h"

#include <utility>

namespace conclave::mirror {
namespace {

// Returns the bytes that were replaced.
size_t merge(Backlog::State later, Backlog::State* earlier) {
  size_t replaced = 0;
  for (auto& [path, copy] : later.changes) {
    const auto [at, is_new] = earlier->changes.try_emplace(path);
    if (!is_new) replaced += request_bytes(path, at->second);
    at->second = std::move(copy);
  }
  earlier->bytes += later.bytes - replaced;
  earlier->zxid = later.zxid;
  return replaced;
}

}  // namespace

void Backlog::add(Changes changes, Zxid zxid, size_t room) {
  State state{.changes = std::move(changes), .zxid = zxid};
  for (const auto& [path, copy] : state.changes) state.bytes += request_bytes(path, copy);
  bytes_ += state.bytes;
  if (!states_.empty() && states_.back().bytes + state.bytes <= room) {
    bytes_ -= merge(std::move(state), &states_.back());
  } else {
    states_.push_back(std::move(state));
  }
  if (bytes_ <= kBytesMax) return;
  for (size_t i = 1; i < states_.size(); ++i) bytes_ -= merge(std::move(states_[i]), &states_.front());
  states_.resize(1);
}

Backlog::State Backlog::take() {
  State state = std::move(states_.front());
  states_.pop_front();
  bytes_ -= state.bytes;
  return state;
}

}  // namespace conclave::mirror
