// A mirror: keeps a subtree of one cell, the target, equal to a subtree of another one, the source (CH-84). It is a
// client of both, and runs on env/ alone. Loop thread only.
//
// Promises:
//   M1  The copy shows states that the source had, in their order; some may be passed over. While a change takes
//       several requests, the record says `partial`.
//   M2  A change is in the copy within two round trips to the source. While that is out of reach, the last state stays.
//   M3  One process writes a copy, whichever is paused or started twice.
//   M4  Nothing is deleted or overwritten because a read was empty, cut short or refused, or because the source went
//       back to an earlier state.
//
// It compares source and copy whenever it has not seen one of them for a time, or another client has changed the copy,
// and from then on passes on changes. Both are done in slices, while the source is paused.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "env/jobs.h"
#include "services/mirror/core/backlog.h"
#include "services/mirror/core/brake.h"
#include "services/mirror/core/options.h"
#include "services/mirror/core/source.h"
#include "services/mirror/core/target.h"

namespace conclave::mirror {

class Mirror {
 public:
  // Starts at once. `on_failure`: it cannot work with these options and has stopped; call stop().
  // REQUIRES: check_paths(options).
  Mirror(const World& world, Options options, std::function<void(Error)> on_failure);
  ~Mirror();
  Mirror(const Mirror&) = delete;
  Mirror& operator=(const Mirror&) = delete;

  // Ends both sessions, so that a standby takes over at once. Takes two seconds at most. Once.
  void stop(Task done);

  // Whether this process writes the copy, and is passing on the changes of the source.
  bool is_following() const {
    return following_ && source_ != nullptr && source_->trouble().kind == Trouble::Kind::none && target_.ready();
  }

 private:
  void tick();
  void advance();
  void on_state(Changed changed);
  void compare();
  env::Progress scan(Budget& budget);
  void on_compared();
  void end_scan();
  void stop_following();
  void write(Changes changes, Zxid zxid, bool always);
  void note_trouble();
  void fail(Error error);

  const World world_;
  const Options options_;
  const std::string source_name_;
  const std::function<void(Error)> on_failure_;
  Target target_;
  std::unique_ptr<Source> source_;  // null: another process writes
  Record position_;                 // of the source at the last comparison that succeeded
  size_t room_ = 0;                 // for changes in a transaction, beside that record
  std::optional<Copier> copier_;    // valid from a comparison until the next gap
  std::optional<Scan> scan_;        // of a state's changes if following_, otherwise a comparison
  std::optional<Brake> brake_;      // judges the result of that comparison
  Backlog backlog_;
  bool following_ = false;  // copy and backlog together are the source's last state
  Trouble trouble_;         // why the last comparison did not lead to that
  bool may_compare_ = true;
  bool source_changed_ = false;  // since the last comparison
  bool stopped_ = false;
  env::TimerId timer_ = 0;
  env::Job scanner_;
};

}  // namespace conclave::mirror
