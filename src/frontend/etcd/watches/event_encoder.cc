#include "frontend/etcd/watches/event_encoder.h"

#include <algorithm>

namespace conclave::frontend::etcd {

Bytes EventEncoder::encode(const Cell& cell, const Watch& watch, std::span<const uint64_t> changes, int64_t through) {
  const bool is_json = watch.call.start().format == api::Format::json;
  const api::WatchResponse response{.header = cell.header(through), .watch_id = watch.asked.watch_id};
  // No enclosing field has a length that depends on the events, so the gap only needs to be non-empty.
  api::Gap gap{.field = &response.events, .bytes = 1};
  Bytes message = is_json ? api::json_with_gaps(response, {&gap, 1}) : api::protobuf_with_gaps(response, {&gap, 1});

  Encoded& last = last_[is_json][watch.asked.prev_kv];
  if (!std::ranges::equal(last.changes, changes)) {
    last.changes.assign(changes.begin(), changes.end());
    last.events.clear();
    EventReader events(cell.keyspace(), keys::Need::value);
    Budget work(0);
    for (const uint64_t position : changes) {
      const keys::Version& change = cell.keyspace().change(position);
      const api::EventView event = events.read(change, watch.previous_of(change, 0), work);
      is_json ? api::write_json_item(event, last.events.empty(), /*measures=*/false, &last.events)
              : api::write_protobuf_item(event, gap.number, /*measures=*/false, &last.events);
    }
    if (work.left() < 0) cell.context().executor.jobs().charge(static_cast<size_t>(-work.left()));
  }
  message.insert(gap.offset, last.events);
  return message;
}

}  // namespace conclave::frontend::etcd
