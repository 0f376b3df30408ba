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

const keys::Version* Watch::previous_of(const keys::Version& change, int64_t compacted) const {
  return asked.prev_kv && change.mod_revision > compacted ? replaced_by(change) : nullptr;
}

api::EventView EventReader::read(const keys::Version& change, const keys::Version* previous, Budget& budget) {
  api::EventView event{change.is_deletion() ? api::EventType::deletion : api::EventType::put,
                       keyspace_.entry_of(change, &value_, budget, need_), std::nullopt};
  if (previous != nullptr) event.prev_kv = keyspace_.entry_of(*previous, &previous_value_, budget, need_);
  return event;
}

}  // namespace conclave::frontend::etcd
