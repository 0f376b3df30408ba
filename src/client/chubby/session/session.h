// The session with the cell (CH-65 ... CH-73): its states, and the order in which calls are sent until they are
// answered. Dialling finds the master, KeepAlives keep the lease. Loop thread only, on env/ alone.
//
// Invariants:
//   S1  A connection has one epoch. A message with another one ends it, and the next connection begins with Hello.
//   S2  safe only while a granted lease runs by our own clock (lease.h), which is asked before anything else is done.
//   S3  In a new epoch only KeepAlives are sent until all handles are presented and answered (CH-77).
//   S4  Calls are first sent in the order submitted, and no new one is sent while an earlier one is postponed; so an
//       outage loses a suffix of them (CH-73).
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "client/chubby/options.h"
#include "client/chubby/session/dialling.h"
#include "client/chubby/session/keep_alives.h"
#include "client/chubby/session/timer.h"
#include "client/chubby/session/unanswered_calls.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::chubby {

// Has handles, cache and callbacks. Called from inside the session: answers must not reach the program at once.
class SessionUser {
 public:
  virtual void on_jeopardy() = 0;
  virtual void on_safe() = 0;
  // expired, or none: ended as it was asked for, or not opened. All handles of it are dead.
  virtual void on_gone(SessionState state) = 0;
  // Another master than before: nothing cached is good any more.
  virtual void on_new_epoch() = 0;
  virtual std::vector<wire::Handle> handles_to_present() = 0;
  virtual void on_presented(uint64_t handle, wire::Code code) = 0;
  // The node changes, or may have.
  virtual void on_invalidation(const std::string& path) = 0;
  virtual void on_event(const wire::Event& event) = 0;
  virtual void on_fail_over() = 0;
  virtual bool has_open_handles() const = 0;
  virtual bool holds_lock() const { return false; }

 protected:
  ~SessionUser() = default;
};

class Session final : DiallingUser, KeepAlivesUser {
 public:
  struct Surroundings {
    const env::Clock& clock;
    env::Executor& executor;
    env::Network& network;
    env::Entropy& entropy;
  };

  Session(const Surroundings& around, const Options& options, SessionUser& user, Figures& figures);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Opens a session if there is none. `call.done` may be called from inside.
  void submit(Call call);
  // Calls that `which` holds for fail with `why`, and the master is told. Returns how many.
  size_t give_up(const std::function<bool(const Call&)>& which, const CallError& why);
  // Ends it when all calls before are answered, or after `patience`. `done` may be called from inside.
  void end(Duration patience, Task done);
  void restart();
  // The program did something: it is not idle.
  void touch() { touched_ = clock_.now(); }

  // By the clock of now.
  SessionState state();
  bool safe() { return state() == SessionState::safe; }
  // As it was noticed last.
  SessionState state_now() const { return state_; }
  const UnansweredCalls& calls() const { return calls_; }
  SessionId id() const { return session_; }
  uint64_t epoch() const { return epoch_; }
  const std::string& cell() const { return cell_; }
  Instant lease_end() const { return keep_alives_.lease().end(); }
  Duration ttl() const { return keep_alives_.length(); }
  bool finds_no_listener() const { return dialling_.finds_no_listener(); }
  const env::Address& replica() const { return dialling_.replica(); }
  const std::string& last_failure() const { return dialling_.last_failure(); }
  bool was_refused() const { return was_refused_; }
  Refusal refusal() const { return dialling_.refusal(); }

 private:
  // An end that was asked for, until the master knows of it.
  struct Ending {
    std::vector<Task> done;
    std::deque<Call> after;  // submitted meanwhile: for the next session
  };

  // --- the parts tell
  void check_time() override;
  void on_connected() override;
  void on_message(const wire::ServerMessage& message, const wire::LongDirectory& directory) override;
  void on_lost(const std::string& reason, bool broken_protocol) override;
  void on_overdue() override;
  bool holds_lock() const override { return user_.holds_lock(); }
  void on_lease() override;
  void on_notice(const wire::Notice& notice) override;

  void on_elsewhere(const wire::Elsewhere& message);
  void on_welcome(const wire::Welcome& message);
  void on_again(const wire::Again& message);
  void on_session_over(const wire::SessionOver& message);
  void on_keep_alive(const wire::KeepAliveReply& message);
  void on_reply(const wire::Reply& message, const wire::LongDirectory& directory);
  void on_presented(const Call& call, const wire::Reply& reply);

  void open();
  void check_opening(Instant now);
  // No replica listens at the addresses.
  bool met_nobody() const { return !met_ && dialling_.link() == nullptr && !dialling_.met_silence(); }
  void begin_epoch(uint64_t epoch);
  void lose_connection(const std::string& reason, Refusal refusal = Refusal::none);
  void violated(const std::string& what);
  void forget_connection();
  void finish(SessionState state, const CallError& why, bool is_refusal = false);
  void arm_state_timer();
  void arm_idle_timer();
  void on_idle_timer();

  bool welcomed() const { return keep_alives_.running(); }
  void pump() override;
  void put_off();
  void send_cancel(uint64_t number);

  const env::Clock& clock_;
  const Options& options_;
  SessionUser& user_;
  Figures& figures_;
  Random random_;

  SessionState state_ = SessionState::none;
  Timer state_timer_;  // for when it changes if nothing is heard
  Instant opening_since_{0};
  bool met_ = false;       // a replica has answered, at any time: the addresses are good
  bool answered_ = false;  // this connection
  SessionId session_;
  Bytes password_;
  std::string cell_;
  uint64_t epoch_ = 0;
  bool was_refused_ = false;
  Dialling dialling_;
  KeepAlives keep_alives_;

  UnansweredCalls calls_;
  Timer retry_timer_;  // calls were put off until then
  int retries_ = 0;    // in a row

  Instant touched_{0};
  Timer idle_timer_;
  std::optional<Ending> ending_;
  Timer end_timer_;
};

}  // namespace conclave::chubby
