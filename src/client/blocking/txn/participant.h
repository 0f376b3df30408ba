// What takes part in transactions: databases, seen by the program that changes something there (Participant), and by
// whoever ends what others have left (Database). postgres/ and mariadb/ have both; write your own for something else
// that can prepare: promise to commit later, and keep the promise through a crash.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/blocking/txn/names.h"

namespace conclave::txn {

// One branch of one transaction, on a connection that the program has opened and goes on using. All calls but
// interrupt() come one after the other.
class Participant {
 public:
  virtual ~Participant() = default;
  // From now on what is done on the connection belongs to the branch. Returns the database's name: the same on every
  // connection to it, and nothing else has it. Errors: what is to be set up.
  [[nodiscard]] virtual Result<std::string> begin(const Branch& branch) = 0;
  // After begin(): which run of which server it is, the same on every connection to it. A copy of a database has the
  // same name, and another run. Empty: nobody can tell.
  virtual std::string run() const { return {}; }
  // Promises to commit. On an error the branch may be prepared all the same.
  [[nodiscard]] virtual Result<> prepare() = 0;
  // Commits what is prepared, or rolls back the branch whatever became of it. An error: it may not have ended.
  [[nodiscard]] virtual Result<> end(Decision decision) = 0;
  // The branch has not ended, and others are to end it: nothing of this connection may stand in their way.
  virtual void let_go() = 0;
  // From another thread, while a call may be under way: it is to fail soon, and the connection may be lost by that.
  virtual void interrupt() = 0;
};

// Whether two databases of one name are not the same: one was made from the files of the other.
inline bool are_copies(const std::string& run, const std::string& other) {
  return !run.empty() && !other.empty() && run != other;
}

// A database as recovery sees it, by a connection of its own that is opened when it is needed.
class Database {
 public:
  virtual ~Database() = default;
  // As Participant::begin() tells it. An error that is `unsupported`: nothing can be prepared there but what another
  // server has prepared, which this one follows.
  [[nodiscard]] virtual Result<std::string> name() = 0;
  // As Participant::run(), after name().
  virtual std::string run() const { return {}; }
  // After name(): how a failover could lose prepared transactions. Empty if there is no such risk.
  virtual std::string replication_risk() { return {}; }
  // The names of all that is prepared there and that this connection may see, also of others.
  [[nodiscard]] virtual Result<std::vector<std::string>> prepared() = 0;
  // Whether the connection is gone that has prepared a branch which prepared() has just told: then its program cannot
  // end it. False also if that cannot be known.
  virtual bool abandoned(const Branch& /*branch*/) { return false; }
  // True: the branch is not prepared there any more, by this call or since before. False: somebody is at it, try again;
  // with `by_force` the connection that holds it is closed. REQUIRES: it was prepared there at some time, or is to be
  // rolled back.
  [[nodiscard]] virtual Result<bool> end(const Branch& branch, Decision decision, bool by_force) = 0;
};

}  // namespace conclave::txn
