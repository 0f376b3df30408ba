// Which session may have cached which name, and which changes wait for that to end (CH-56 … CH-59). Pure.
//
// Invariants:
//   G1  A change of a name is admitted only when no session may have it cached.
//   G2  From the request for a change until it is applied or withdrawn, no session may start to cache the name, since
//       reads still return the old state.
//   G3  A change that was not admitted is ready once every session that may have cached one of its names has
//       acknowledged dropping it, or has ended.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/ids.h"
#include "base/work/budget.h"
#include "env/memory.h"

namespace conclave::frontend::chubby {

class CacheTable {
 public:
  using Ticket = uint64_t;
  struct Invalidation {
    SessionId session;
    std::string path;
  };

  explicit CacheTable(env::Memory& memory) : memory_(memory, env::Use::watches) {}

  // May a session begin to cache the name now? If so, tell `cached`.
  bool may_cache(std::string_view path) const {
    return passed_ == Zxid() && large_changes_.empty() && !rounds_.contains(path) && !changing_.contains(path);
  }
  void cached(std::string_view path, SessionId session);
  size_t cached_by(SessionId session) const;

  // May all of these names be changed now? If so the change is that of transaction `zxid`.
  bool admit(const std::vector<std::string_view>& paths, Zxid zxid);
  // Transaction `zxid` was admitted and nobody looked at what it changes: until it is applied nothing may be cached.
  void passed(Zxid zxid) { passed_ = zxid; }
  // If not, the change waits until the names are dropped. It is known by `ticket` from now on.
  void hold(const std::vector<std::string_view>& paths, Ticket ticket);
  // Returns the next name that a session must be told to drop, each once. Nothing: all are told.
  std::optional<Invalidation> take_invalidation();
  // The change also waits until this name is dropped, but does not keep it from being cached again.
  void wait_also_for(std::string_view path, Ticket ticket);
  // The change also waits until resume() is called for it.
  void suspend(Ticket ticket) { ++tickets_.at(ticket).not_ready; }
  void resume(Ticket ticket) { one_less(ticket); }
  // Additionally waits for `open()`: what a new master's clients cached is not known (CH-77, step 6).
  void hold_until_open(Ticket ticket);
  void open();

  void acknowledged(SessionId session, std::string_view path);
  // Returns whether all names of the session are dropped. If not, call it again.
  bool session_ended(SessionId session, Budget& budget);
  void applied(Zxid zxid);
  // Those of the held changes that became ready since the last call, in that order. Then `forget` each, when it has
  // asked again.
  std::vector<Ticket> take_ready() { return std::exchange(ready_, {}); }
  void forget(Ticket ticket);

  // Returns the first name after `path` that some session may have cached or is just dropping; null if there is none.
  const std::string* next_name(std::string_view path) const;
  // Names that are not cacheable now.
  size_t closed() const { return rounds_.size() + changing_.size(); }
  size_t held() const { return tickets_.size(); }
  size_t names() const { return cachers_.size(); }

  template <class Disposal>
  void dispose(Disposal& disposal) {
    disposal.take(cachers_);
    disposal.take(cached_by_);
    disposal.take(rounds_);
    disposal.take(tickets_);
  }

 private:
  // Recording more names of one change would take too long. Instead, no name can be cached until it is applied.
  static constexpr size_t kRecordedNamesMax = 1000;

  using Sessions = absl::btree_set<SessionId>;
  using Paths = absl::btree_set<std::string, std::less<>>;
  struct Round {
    Sessions waiting;
    std::optional<SessionId> last_told;  // they are told in the order of their ids
    absl::btree_set<Ticket> tickets;
    std::vector<Ticket> others;  // of wait_also_for()
  };
  struct Held {
    std::vector<std::string> paths;
    size_t not_ready = 0;  // rounds that wait, and one more until open()
    bool until_open = false;
  };

  // For one session that caches the name.
  static size_t bytes_of(std::string_view path) { return 200 + 2 * path.size(); }
  bool has_copies(std::string_view path) const;
  Round& begin_round(std::string_view path);
  void one_less(Ticket ticket);

  env::Reservation memory_;
  absl::btree_map<std::string, Sessions, std::less<>> cachers_;
  absl::btree_map<SessionId, Paths> cached_by_;  // with the names that they are dropping
  absl::btree_map<std::string, Round, std::less<>> rounds_;
  std::deque<std::string> untold_;  // names whose rounds may have sessions that are not told yet
  absl::btree_map<Ticket, Held> tickets_;
  absl::btree_set<Ticket> large_changes_;  // those of tickets_ that have more than kRecordedNamesMax names
  absl::btree_map<std::string, Zxid, std::less<>> changing_;  // admitted and not applied: the last such transaction
  std::deque<std::pair<Zxid, std::string>> admitted_;         // in order
  Zxid passed_;                                               // the last one, if it is not applied yet
  std::vector<Ticket> ready_;
};

}  // namespace conclave::frontend::chubby
