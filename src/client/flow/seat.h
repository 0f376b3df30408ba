// What a process of a flow has in the cell: the lock of its name, the record of the flow, and answers to who holds the
// locks of others. On the loop of the lock service.
//
// The lock's file says in which directory its holder runs. A process that is killed comes back there before the cell
// knows that its session is over. Nobody else can have that directory, which is locked; so the new process removes the
// file, and with it the lock, and makes another one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/alive.h"
#include "base/result.h"
#include "client/chubby/lock_service.h"
#include "client/recipes/register.h"
#include "flow/state.h"

namespace conclave::flow {

class Seat {
 public:
  struct Taker {
    std::string flow;    // the file of the record
    Name name;           // of this process
    uint64_t place = 0;  // its directory: Owner::place
    std::string where;   // it runs, for people
    // Equal for processes that share a loopback interface: one boot of a machine, one network namespace. Empty:
    // unknown.
    std::string network = {};
  };
  struct Hear {
    // Once, what became of take(): the generation of the lock. Errors: unavailable: the name has another process.
    std::move_only_function<void(Result<uint64_t>)> taken;
    // The lock was taken away. Of the end of the session others tell.
    std::function<void()> lost;
    std::function<void(const chubby::Outcome<chubby::Contents>&)> record;
  };

  // REQUIRES: the service outlives *this.
  Seat(chubby::LockService& service, Taker taker, Hear hear);
  // Gives the lock back.
  ~Seat();
  Seat(const Seat&) = delete;
  Seat& operator=(const Seat&) = delete;

  void take();
  void read() { record_.read(); }
  void write(Bytes record, uint64_t over) { record_.write(std::move(record), over); }
  void check(std::string_view sequencer, std::move_only_function<void(bool)> done);
  // Calls back with Taker::network of that life of a process; empty if it does not hold its lock, or does not say.
  void network_of(const Name& name, uint64_t life, std::move_only_function<void(std::string)> done);

 private:
  void open();
  void try_lock();
  void look_who_has_it();
  void told(const chubby::CallError& error);
  void told(Result<uint64_t> life);
  std::string mark() const;

  chubby::LockService& service_;
  const Taker taker_;
  Hear hear_;
  chubby::HandleId lock_;
  int tries_ = 0;
  bool is_held_ = false;
  chubby::Register record_;
  Alive alive_;
};

}  // namespace conclave::flow
