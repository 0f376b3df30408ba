// Finds the master (CH-14, CH-15): asks one replica after the other, with pauses, until one answers Hello, and starts
// again when that connection is lost. One attempt at a time: late answers to a former one are dropped. Loop thread
// only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "base/random.h"
#include "client/chubby/options.h"
#include "client/chubby/session/link.h"
#include "client/chubby/session/locator.h"
#include "client/chubby/session/timer.h"
#include "client/chubby/types.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::chubby {

class DiallingUser : public LinkUser {
 public:
  // Asked before anything is done: it may stop the dialling.
  virtual void check_time() = 0;
  // There is a link: time for Hello.
  virtual void on_connected() = 0;
  // A client that holds a lock bypasses a failed proxy. Others wait for it, so that they do not overload the master.
  virtual bool holds_lock() const { return false; }

 protected:
  ~DiallingUser() = default;
};

class Dialling {
 public:
  Dialling(const env::Clock& clock, env::Executor& executor, env::Network& network, const Options& options,
           Random& random, DiallingUser& user, Figures& figures);
  ~Dialling() { stop(); }
  Dialling(const Dialling&) = delete;
  Dialling& operator=(const Dialling&) = delete;

  void start();
  // The connection, or the attempt at one, is over; the next one follows. `refusal`: of the one who took it.
  void go_on(const std::string& reason, Refusal refusal = Refusal::none);
  void stop();
  // Hello was answered, by the master. A short `lease` shortens the timeouts of the next search.
  void welcomed(Duration lease);
  // A proxy has asked for Hello again on this connection, and may take long to answer.
  void wait_again(Duration most);

  // Null between connections.
  Link* link() const { return link_.get(); }
  // Determines which replica to ask next.
  Locator& locator() { return locator_; }
  // The replica connected to, or tried last.
  const env::Address& replica() const { return locator_.last(); }
  void note_failure(const std::string& reason);
  const std::string& last_failure() const { return last_failure_; }
  // Whether all replicas refused the last attempt, and how.
  Refusal refusal() const;
  // Returns whether nothing has listened at any address so far.
  bool finds_no_listener() const { return failures_ > 0 && failures_ == no_listeners_; }
  // Somebody took our Hello and neither answered nor hung up: a replica that has much to do.
  bool met_silence() const { return patience_ > options_.connect_timeout; }

 private:
  void connect();
  void connect_to_candidate();
  void on_timeout(bool was_brief);
  void on_stream(Result<std::unique_ptr<env::Stream>> stream);
  void drop_link();

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Network& network_;
  const Options& options_;
  Random& random_;
  DiallingUser& user_;
  Figures& figures_;
  Locator locator_;
  uint64_t attempt_ = 0;
  std::vector<env::Address> candidates_;  // of the attempt: addresses not tried yet
  std::shared_ptr<Link> link_;
  Duration patience_;  // with the answer to Hello: longer each time, until there is one
  // A balancer sends connections to a dead replica until its checks notice. So a session is resumed with short
  // attempts.
  std::optional<Duration> balancer_patience_;
  Instant attempt_began_;
  Timer timer_;  // the pause before an attempt, or the end of our patience with one
  std::string last_failure_;
  size_t refused_ = 0;           // in a row
  size_t refused_for_good_ = 0;  // likewise
  int timeouts_ = 0;             // since the last Welcome
  uint64_t failures_ = 0;
  uint64_t no_listeners_ = 0;
  Alive alive_;
};

}  // namespace conclave::chubby
