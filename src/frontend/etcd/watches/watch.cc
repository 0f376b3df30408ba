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
  const auto size = [](const keys::Version& version) { return 48 + version.key->size + version.value_size(); };
  const keys::Version* const before = asked.prev_kv ? replaced_by(change) : nullptr;
  return size(change) + (before == nullptr ? 0 : size(*before));
}

api::EventView Watch::event_of(const keys::Version& change, int64_t compacted) const {
  const keys::Version* const before = asked.prev_kv && change.mod_revision > compacted ? replaced_by(change) : nullptr;
  return {change.is_deletion() ? api::EventType::deletion : api::EventType::put, change.entry(),
          before == nullptr ? std::nullopt : std::optional(before->entry())};
}

void Watch::send(const Cell& cell, std::span<const uint64_t> changes, int64_t through) const {
  api::WatchResponse response{.header = cell.header(through), .watch_id = asked.watch_id};
  response.events.reserve(changes.size());
  for (const uint64_t position : changes) {
    const api::EventView event = event_of(cell.keyspace().change(position), 0);
    response.events.push_back({event.type, event.kv.copy(), event.prev_kv.transform(&keys::Entry::copy)});
  }
  call.send(response);
}

}  // namespace conclave::frontend::etcd
