// setWatches, as ZooKeeper's DataTree.setWatches: what happened to a path after the client's zxid fires now; where
// nothing did, the watch is set. Each path is judged by itself, so the state may change between slices.
#include <array>

#include "base/plant.h"
#include "frontend/zookeeper/requests/long_read.h"
#include "wire/zookeeper/requests.h"

namespace conclave::frontend::zookeeper {
namespace {

// setWatches does not report the change of a node that the client may not read.
constexpr bool missed_events_need_read(const wire::Release& release) {
  return release >= wire::Release{3, 9, 6};
}

class SetWatches final : public LongRead {
 public:
  // It checks the whole request first, and keeps where each list begins.
  SetWatches(wire::OpCode op, BytesView body) : LongRead(body) {
    wire::Reader in(body_);
    seen_ = in.get<Zxid>();
    for (size_t kind = 0; kind < (op == wire::OpCode::set_watches ? kPersistent : kKinds); ++kind) {
      const auto count = in.get<int32_t>();
      if (count < -1) in.fault();
      lists_[kind] = {.paths = in.rest(), .count = count};
      for (int32_t i = 0; i < count && in.ok(); ++i) in.get<BytesView>();
    }
    if (!in.ok()) fail(wire::ErrorCode::marshalling_error);
  }

  env::Progress prepare(const ReadContext& reader, Budget& budget, bool) override {
    for (size_t kind = 0; kind < kKinds && code() == wire::ErrorCode::ok; ++kind) {
      for (List& list = lists_[kind]; list.count > 0; --list.count) {
        if (budget.is_spent()) return env::Progress::more;
        wire::Reader in(list.paths);
        const auto path = in.get<BytesView>();
        list.paths = in.rest();
        if (!restore(static_cast<Kind>(kind), path, reader)) return fail(wire::ErrorCode::quota_exceeded);
        budget.spend(2 * cost::kUpdate + path.size() * cost::kByte);
      }
    }
    return env::Progress::done;
  }

  Left write(size_t, Budget&, Bytes*) override { return Left::nothing; }

 private:
  enum Kind : uint8_t { kData, kExists, kChildren, kPersistent, kRecursive, kKinds };  // in the order of the request
  struct List {
    BytesView paths;
    int32_t count = 0;
  };

  // Returns false if there is no room for the watch.
  bool restore(Kind kind, BytesView path, const ReadContext& reader) const {
    WatchPort& watches = reader.watches;
    if (kind == kPersistent) return watches.watch_persistent(path, PersistentMode::persistent);
    if (kind == kRecursive) return watches.watch_persistent(path, PersistentMode::recursive);
    const std::optional<WatchEvent> event = missed_event(kind, reader.state.stat(path, reader.who));
    if (!event) return watches.watch(path, kind == kChildren ? WatchTable::children : WatchTable::data);
    const bool is_hidden =
        event != WatchEvent::deleted && missed_events_need_read(reader.release) && !reader.state.get(path, reader.who);
    if (!is_hidden) watches.notify(*event, path);
    return true;
  }

  std::optional<WatchEvent> missed_event(Kind kind, const std::expected<state::Stat, state::Code>& stat) const {
    if (kind == kExists) return stat ? std::optional(WatchEvent::created) : std::nullopt;
    if (!stat) return WatchEvent::deleted;
    if (kind == kChildren && stat->pzxid > seen_) return WatchEvent::children_changed;
    if (kind == kData && stat->mzxid > seen_ && !CONCLAVE_PLANT(missed_event_not_told)) return WatchEvent::data_changed;
    return std::nullopt;
  }

  Zxid seen_;
  std::array<List, kKinds> lists_;
};

}  // namespace

std::unique_ptr<LongRead> begin_set_watches(wire::OpCode op, BytesView body) {
  return std::make_unique<SetWatches>(op, body);
}

}  // namespace conclave::frontend::zookeeper
