// How a process comes into a group: it reads the file of the cell, and then starts the group, or follows one of its
// members until a view has it. Loop thread only.
//
// A new process cannot tell whether the others are dead or only cut off from here. So it restarts a group only if all
// members have left, or if new processes have the addresses of all of them. An equal address proves that a member has
// ended only on the member's own machine (group/machine.h); otherwise its lock has to be gone too (member_lock.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/alive.h"
#include "client/group/context.h"
#include "client/group/member_lock.h"
#include "client/group/state/donors.h"
#include "client/group/state/intake.h"
#include "group/newcomer.h"

namespace conclave::group {

class Joining {
 public:
  // What earlier lives of the process have left in its program.
  enum class Past : uint8_t {
    none,
    loaded,  // a state, but it has never been a member
    member,
  };

  // The lock outlives *this, and context.file.read() has begun.
  Joining(Identity self, Past past, Context context, MemberLock& lock);
  ~Joining() { context_.executor.cancel(timer_); }
  Joining(const Joining&) = delete;
  Joining& operator=(const Joining&) = delete;

  // Asks no member for this long. REQUIRES: it follows none.
  void pause(Duration time, const std::string& why);

  void on_file(const View& there);
  void on_message(MemberId from, Message message);
  void on_connected(MemberId to);
  void on_disconnected(MemberId to);
  void on_gone(MemberId who, std::optional<MemberId> successor);
  void loaded() { is_loaded_ = true; }
  // The end of a turn.
  void settle();

  // The first view with this process: it is a member now.
  const std::optional<View>& joined() const { return joined_; }
  // What it followed is gone. It has to begin again, as another member.
  bool lost() const { return lost_; }
  // The file may name it any moment.
  bool begins_group() const { return begins_group_; }
  // The program was given a state.
  bool has_state() const { return intake_ && intake_->has_state(); }

 private:
  bool follows() const { return newcomer_.has_value(); }
  void after(Duration time, Task task);
  void read_after(Duration time);

  // --- joining.cc: whom to follow, and following
  void ask_next();
  void on_file_while_following(const View& there);
  void take(const Begins& begins);
  void take(const Began& began);
  void refused();
  void look();

  // --- restart.cc: there is no member to follow
  void wait_for_members();
  void restart_group();
  void on_probe(bool is_held);
  bool inherit(const View& empty);
  void write_first_view();

  const Identity self_;
  const Past past_;
  const Context context_;
  MemberLock& lock_;

  View view_;  // of the file; later that of the member that it follows
  Donors donors_;
  std::deque<Identity> candidates_;        // that it has not asked yet in this round
  std::map<MemberId, MemberId> replaced_;  // members, and the new processes at their addresses
  std::optional<MemberId> leader_;         // that is asked, or that it follows
  bool is_paused_ = false;
  std::optional<Instant> unlocked_since_;  // no member of view_ held the lock then, or since
  bool begins_group_ = false;

  std::optional<Newcomer> newcomer_;
  std::optional<Intake> intake_;
  Instant part_at_;  // when it began to follow, or got the latest part of the state
  bool is_loaded_ = false;
  bool saw_end_ = false;  // all members have left while it followed

  std::optional<View> joined_;
  bool lost_ = false;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::group
