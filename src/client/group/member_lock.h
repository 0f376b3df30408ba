// The lock of a group's file, which every member holds in shared mode. While it is held, a member still has a session
// with the cell. That is the only evidence about a member whose address means something else on this machine.
// Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/alive.h"
#include "client/chubby/lock_service.h"
#include "env/executor.h"

namespace conclave::group {

class MemberLock {
 public:
  // The service and the executor outlive *this.
  MemberLock(chubby::LockService& service, env::Executor& executor, std::string path)
      : service_(service), executor_(executor), path_(std::move(path)) {}
  ~MemberLock() { release(); }
  MemberLock(const MemberLock&) = delete;
  MemberLock& operator=(const MemberLock&) = delete;

  // Holds the lock until release(), and takes it again when it was lost. `on_expired` is called when the session has
  // expired, and has to restart it.
  void hold(std::function<void()> on_expired);
  // Tells whether any session holds the lock. Takes the place of an earlier hold() or probe().
  void probe(chubby::Completion<bool> done);
  void release();

 private:
  // `done` gets the outcome of the open or of the acquisition.
  void take(chubby::LockMode mode, chubby::Completion<void> done);
  void check_later();

  chubby::LockService& service_;
  env::Executor& executor_;
  const std::string path_;
  std::function<void()> on_expired_;
  chubby::HandleId handle_;  // 0: not open
  chubby::CallId opening_;   // 0: no open is in flight
  env::TimerId timer_ = 0;
  std::optional<Alive> attempt_;
};

}  // namespace conclave::group
