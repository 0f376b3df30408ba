// Agents find each other through a cell: one of its files has the addresses of some, one a line. Who is alone reads it
// and writes itself in front. Nobody depends on the cell afterwards. Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "base/random.h"
#include "client/chubby/lock_service.h"
#include "env/executor.h"
#include "registry/agent.h"

namespace conclave::cli {

class Meeting {
 public:
  static constexpr size_t kAddressesMax = 16;

  // Looks at once. REQUIRES: all outlive *this.
  Meeting(chubby::LockService& service, env::Executor& executor, registry::Agent& agent, std::string file);
  ~Meeting() {
    executor_.cancel(timer_);
    executor_.cancel(turn_timer_);
  }
  Meeting(const Meeting&) = delete;
  Meeting& operator=(const Meeting&) = delete;

 private:
  void take_turn();
  void look();
  void read(chubby::HandleId handle);
  void write(chubby::HandleId handle, std::vector<std::string> lines, uint64_t generation);
  void tell(std::string_view what, const chubby::CallError& error);

  chubby::LockService& service_;
  env::Executor& executor_;
  registry::Agent& agent_;
  const std::string file_;
  Random random_;
  bool is_waiting_ = false;  // The last attempt to read the file has not succeeded yet.
  env::TimerId timer_ = 0;
  env::TimerId turn_timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::cli
