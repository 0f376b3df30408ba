#include "frontend/etcd/watches/watch.h"

#include <algorithm>
#include <utility>

namespace conclave::frontend::etcd {
namespace {

bool lacks(const std::vector<api::WatchFilter>& filters, api::WatchFilter filter) {
  return std::ranges::find(filters, filter) == filters.end();
}

const keys::Version* replaced_by(const keys::Version& change) {
  return change.at({.revision = change.mod_revision - 1});
}

}  // namespace

Watch::Watch(Call& its_call, api::WatchCreate request, uint64_t its_number)
    : call(its_call),
      asked(std::move(request)),
      wants_puts(lacks(asked.filters, api::WatchFilter::no_put)),
      wants_deletions(lacks(asked.filters, api::WatchFilter::no_delete)) {
  span = keys::span_of(asked);
  number = its_number;
}

size_t Watch::bytes_of(const keys::Version& change) const {
  const auto size = [](const keys::Version& version) { return 48 + version.key->size + version.value_size; };
  const keys::Version* const before = asked.prev_kv ? replaced_by(change) : nullptr;
  return size(change) + (before == nullptr ? 0 : size(*before));
}

bool Watch::send(const Cell& cell, std::span<const uint64_t> changes, int64_t through) {
  const keys::Keyspace& keyspace = cell.keyspace();
  size_t bytes = 0;
  for (const uint64_t position : changes) bytes += bytes_of(keyspace.change(position));
  if (bytes > cell.settings().limits.answer_bytes_max) return false;

  api::WatchResponse response{.header = cell.header(through), .watch_id = asked.watch_id};
  bytes = 0;
  for (const uint64_t position : changes) {
    const keys::Version& change = keyspace.change(position);
    if (bytes += bytes_of(change); asked.fragment && bytes > api::kWriteBytesMax && !response.events.empty()) {
      response.fragment = true;
      call.send(response);
      response.events.clear();
      bytes = bytes_of(change);
    }
    api::Event& event = response.events.emplace_back();
    event.type = change.is_deletion() ? api::EventType::deletion : api::EventType::put;
    event.kv = change.entry().copy();
    // A watch that is level loses nothing to a compaction that came in the same turn.
    const bool knows_before = asked.prev_kv && (is_level || change.mod_revision > keyspace.compacted());
    if (const keys::Version* const before = knows_before ? replaced_by(change) : nullptr) {
      event.prev_kv = before->entry().copy();
    }
  }
  response.fragment = false;
  call.send(response);
  has_heard = true;
  return true;
}

}  // namespace conclave::frontend::etcd
