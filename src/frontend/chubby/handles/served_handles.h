// All open handles of one master: by session and number, and by node. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "env/memory.h"
#include "frontend/chubby/handles/handle.h"

namespace conclave::frontend::chubby {

class ServedHandles {
 public:
  using Place =
      std::tuple<Zxid, SessionId, uint64_t>;  // of a handle among those on one name: instance, session, number

  explicit ServedHandles(env::Memory& memory) : memory_(memory, env::Use::watches) {}
  ~ServedHandles();
  ServedHandles(const ServedHandles&) = delete;
  ServedHandles& operator=(const ServedHandles&) = delete;

  // Null: not open. Valid until the next add or removal.
  Handle* find(SessionId session, uint64_t number);
  // The same for a call that needs this mode; else what that is answered.
  std::expected<Handle*, wire::Code> find_for(SessionId session, uint64_t number, wire::Mode mode);
  // REQUIRES: not open.
  void add(SessionId session, Handle handle);
  // Nothing: it was not open.
  std::optional<Handle> remove(SessionId session, uint64_t number);
  // Nothing: the session has none left.
  std::optional<Handle> remove_any(SessionId session);
  size_t count(SessionId session) const;
  size_t size() const { return handles_.size(); }

  // Does anybody have this very node open?
  bool is_open(std::string_view path, Zxid instance) const;
  bool has_any(std::string_view path) const { return by_path_.contains(path); }
  // Returns whether a handle on this name has asked for events.
  bool has_listener(std::string_view path) const;
  // Returns the handle on this name that follows `place`, or the first one, and moves `place` to it. Null: none is
  // left.
  Handle* next_on(std::string_view path, std::optional<Place>* place);
  uint64_t last_serial() const { return last_serial_; }

  template <class Disposal>
  void dispose(Disposal& disposal) {
    disposal.take(handles_);
    disposal.take(by_path_);
  }

 private:
  using Key = std::pair<SessionId, uint64_t>;
  using Handles = absl::btree_map<Key, Handle>;
  struct OnPath {
    absl::btree_set<Place> places;
    size_t listeners = 0;
    size_t size() const { return places.size(); }
  };

  static size_t bytes_of(const Handle& handle) { return 320 + 2 * handle.path.size(); }
  Handle take(Handles::iterator at);

  env::Reservation memory_;
  Handles handles_;
  absl::btree_map<std::string, OnPath, std::less<>> by_path_;
  absl::btree_map<SessionId, size_t> counts_;
  std::map<tenants::Tenant*, uint64_t> of_tenants_;  // how many handles count for each
  uint64_t last_serial_ = 0;
};

}  // namespace conclave::frontend::chubby
