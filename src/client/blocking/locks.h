// Several locks at once: all of them or none (TP-11).
//
//   auto locks = Locks::acquire(client, {{"/accounts/7"}, {"/accounts/9"}, {"/rates", chubby::LockMode::shared}});
//   if (!locks) return complain(locks.error());
//   transfer(locks->sequencers());
//
// They are taken one after the other, by all clients in the same order, so clients that take several this way cannot
// deadlock, whatever order they name them in. A client that already holds a lock and takes more can: see gives_way.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/blocking/lock.h"

namespace conclave::blocking {

// As for Lock: the methods are safe from several threads; moving and destroying it is not.
class [[nodiscard("the locks are released when this object is destroyed")]] Locks {
 public:
  // Names may mean the same node, which is locked once, exclusively if one of them says so. `options` are for each
  // lock; on_lost is called once, when the first is lost. One deadline for all. If it fails nothing stays locked; the
  // message says at which name it did.
  [[nodiscard("the locks are held only as long as the returned object lives")]] static chubby::Outcome<Locks> acquire(
      const Client& client, const std::vector<chubby::LockName>& names, LockOptions options = {},
      const CallOptions& call = {});

  // Each node once, by their paths.
  const std::vector<Lock>& held() const { return held_; }
  // The same, as each shows that it is held (CH-37).
  std::vector<std::string> sequencers() const;
  // Is one of them lost, or released? The others are held until the object goes, or release().
  bool lost() const;
  // Releases all, and waits until they are free. The first error of those that there were.
  [[nodiscard]] chubby::Outcome<void> release(const CallOptions& call = {});

 private:
  Locks(std::shared_ptr<Core> core, std::vector<Lock> held) : core_(std::move(core)), held_(std::move(held)) {}

  std::shared_ptr<Core> core_;
  std::vector<Lock> held_;
};

}  // namespace conclave::blocking
