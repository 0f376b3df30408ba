// The target of a mirror: gets the lock, reads the copy, and writes to it behind the fence. Whenever the outcome of a
// request is not the expected one, or another client changes the copy, it begins again with the lock. Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "client/zookeeper/client.h"
#include "env/jobs.h"
#include "services/mirror/core/lock.h"
#include "services/mirror/core/plan.h"
#include "services/mirror/core/record.h"

namespace conclave::mirror {

class Target {
 public:
  // None of these may destroy the target.
  struct Listener {
    std::function<void()> on_idle;          // or an operator has accepted
    std::function<void()> on_gap;           // the copy may be other than what was written; it will be read again
    std::function<void()> on_standby;       // another process has the lock
    std::function<void(Error)> on_failure;  // it has stopped for good
  };

  Target(const World& world, const Options& options, Listener listener);
  ~Target();
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;

  // Call it about once a second.
  void tick();
  // Gives up the lock, and reports nothing more. A mirror that has never copied anything leaves no record.
  void close(Task done);

  // It has the lock and knows the copy.
  bool ready() const;
  // And no write is under way.
  bool idle() const;

  // REQUIRES for these three: ready().
  const subtree::TreeNodes& nodes() const;  // with those above the copy
  const Record& record() const;
  const client::Acl& writers() const;
  // An operator is waiting for a held mirror to go on. True once for each time that they ask.
  bool take_acceptance();
  bool has_acceptance() const;

  // Makes the changes; afterwards the record is `record`. If there are none, only `always` writes it. on_idle or
  // on_gap follows in a later turn. REQUIRES: idle().
  void write(Changes changes, Record record, size_t room, bool always);

 private:
  struct Attempt;

  void open_session();
  void on_session(client::SessionState state);
  void begin();
  void take_lock();
  void on_lock(Result<Lock::Taken> taken);
  void follow();
  void on_changes(const client::Changes& changes);
  void on_foreign_change(const std::string& path);
  void read();
  void on_read();
  void watch_acceptance();
  env::Progress plan(Budget& budget);
  void send_next();
  void on_written();
  void send(Transaction transaction);
  void send(const AclChanges& changes);
  void on_refused(client::ErrorCode error, std::string_view path);
  void begin_again(Duration pause);

  const World world_;
  const Options& options_;
  const Listener listener_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<Attempt> attempt_;
  std::optional<Instant> lost_at_;  // nothing: it is connected
  bool has_complained_ = false;     // since then
  std::string other_writer_;        // as last logged
  size_t writes_lost_ = 0;          // in a row
  bool knows_follow_ = true;        // the target reports changes of the copy; early releases cannot
  bool needs_new_session_ = false;
  env::TimerId timer_ = 0;
  env::Job planner_;
  Alive alive_;
};

}  // namespace conclave::mirror
