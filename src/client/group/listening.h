// A process that follows the order of a group without taking part (group/feed): it finds a parent, a member or another
// listener, and can be one itself. Its program gets each message once and in order. Where that is impossible it gets
// a new state instead. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "client/group/broadcast.h"
#include "client/group/context.h"
#include "client/group/state/donors.h"
#include "client/group/state/intake.h"
#include "client/group/state/transfer.h"
#include "group/feed/listener.h"

namespace conclave::group {

class Listening {
 public:
  // All outlive *this, and context.file.read() has begun. `broadcast` is null unless `options.datagrams` is set.
  Listening(Identity self, Context context, const feed::Options& options, Transfer& transfer, Broadcast* broadcast);
  ~Listening() { context_.executor.cancel(timer_); }
  Listening(const Listening&) = delete;
  Listening& operator=(const Listening&) = delete;

  void on_file(const View& there);
  void on_message(MemberId from, Message message);
  void on_connected(MemberId to);
  // That was told to all.
  void hear(MemberId from, Message message);
  void on_disconnected(MemberId to);
  // Nothing listens where this one was.
  void on_gone(MemberId who);
  void on_left(MemberId child);
  // The end of a turn; when the next one is due.
  Instant settle();
  bool has_parent() const { return is_heard_; }

 private:
  bool is_parent(MemberId id) const { return parent_ && parent_->id == id; }
  bool has_state() const { return intake_ && intake_->has_state(); }
  void after(Duration time, Task task);

  void look_for_parent();
  std::string why_no_parent() const;
  void try_next();
  void leave_parent();
  void reconnect();
  void replace_parent();
  void check_parent(Instant now);

  void take(const Full& full);
  void take(const Begins& begins);
  void drop_children();
  void forget_state();
  bool deliver(std::vector<std::variant<feed::Listener::Heard, View>> heard);

  const Identity self_;
  const Context context_;
  const feed::Options options_;
  Transfer& transfer_;
  Broadcast* const broadcast_;

  std::optional<View> file_;  // as it was read last
  Donors donors_;
  std::deque<Identity> candidates_;  // for a parent, the next one first
  std::optional<Identity> parent_;
  bool is_heard_ = false;               // the parent has answered,
  Instant heard_at_;                    // last
  std::optional<Instant> expelled_at_;  // when the file showed that the parent is no member any more
  bool is_behind_ = false;              // it has no parent until the program has handled its backlog
  bool was_redirected_ = false;         // in this round a full parent has named its children
  Instant due_;                         // when settle() should have been called at the latest
  env::TimerId timer_ = 0;

  // Datagrams may not come through: until one has, and for how long it has waited.
  bool hears_datagrams_ = false;
  bool by_datagrams_;
  Instant asked_at_;

  std::optional<feed::Listener> listener_;  // from the announcement of a state on,
  std::optional<Intake> intake_;            // both
  Instant part_at_;                         // of that announcement, or of the latest part
  View view_;                               // that the program knows
};

}  // namespace conclave::group
