// Takes a lock away from its holders, at the request of an operator. Loop thread only.
//
// A holder is told that its handle is invalid, and normally stops its work and closes the handle. Otherwise the master
// releases the lock one lease and one lock-delay after the holder has acknowledged the event. By then every lease that
// the holder had without knowing of the eviction has ended. A holder that does not acknowledge loses its session.
//
// The operator's client repeats the call until the holders are gone, so a new master simply starts again. Meanwhile
// nobody joins a shared lock, so that its generation ends.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class Evictions final : private Parts {
 public:
  explicit Evictions(const Parts& parts) : Parts(parts) {}

  void evict(const AskedPtr& asked);
  // Forgets the evicted holders that no longer have this lock.
  void lock_changed(std::string_view path);
  bool is_evicting(std::string_view path) const { return deadlines_.contains(path); }
  // Releases the locks whose time is over. Call it regularly.
  void on_tick(Instant now);

 private:
  void answer(const Asked& asked);
  void notify(const Asked& asked, const std::string& path, state::LockHolder holder);

  // When the lock is taken from each holder; nothing until the holder has acknowledged.
  std::map<std::string, std::map<state::LockHolder, std::optional<Instant>>, std::less<>> deadlines_;
};

}  // namespace conclave::frontend::chubby
