// What a follower, a seed or a controller needs from its process: the cell, the loop, and a place for its output.
// admin/rollout/terminal.h implements it for real processes, and sim/rollout for simulated ones. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "client/chubby/lock_service.h"
#include "env/world.h"

namespace conclave::rollout {

enum class Ending { done, failed, misused, unreachable };

class Context {
 public:
  Context(const env::World& world, chubby::LockService& service) : world_(world), service_(service) {}
  virtual ~Context() = default;
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  chubby::LockService& service() const { return service_; }
  env::Executor& executor() const { return world_.executor; }
  env::Network& network() const { return world_.network; }
  env::Entropy& entropy() const { return world_.entropy; }
  Instant now() const { return world_.clock.now(); }

  // Prints an event. `version` may be empty.
  virtual void tell(std::string_view event, std::string_view version, std::string_view text) = 0;
  // Prints an error.
  virtual void complain(std::string_view text) = 0;
  virtual std::string describe(std::string_view node, const chubby::CallError& error) const = 0;
  // The cell has answered, so the timeout for the first contact no longer applies.
  virtual void reached() = 0;
  // Ends the process. Later calls do nothing.
  virtual void finish(Ending ending) = 0;
  virtual bool finished() const = 0;

  // Complains, unless that was the last problem of this subject. An empty text says that the problem is over.
  void problem(const std::string& subject, const std::string& text);
  // Empty: there is none.
  std::string_view problem_of(const std::string& subject) const;
  // Opens a new session whenever one has expired, and then calls `look`.
  void outlive_sessions(std::function<void()> look);

 private:
  const env::World world_;
  chubby::LockService& service_;
  std::map<std::string, std::string> problems_;
};

}  // namespace conclave::rollout
