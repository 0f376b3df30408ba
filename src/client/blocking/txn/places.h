// The databases of a recovery. Each is asked on a thread of its own, so that one that does not answer holds up no
// other: each question is waited for at most a second, and the database is left out until it has answered. After
// `patience`, it is reported as silent.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client/blocking/errand.h"
#include "client/blocking/txn/participant.h"

namespace conclave::txn {

class Places {
 public:
  // Something that is prepared.
  struct Sight {
    size_t place = 0;
    std::string name;
    std::optional<Branch> branch;  // nothing: it is none of a transaction of ours
    bool abandoned = false;        // Database::abandoned()
  };
  // Calls of Database::end(), and what came of them.
  struct Order {
    size_t place = 0;
    Branch branch;
    Decision decision = Decision::open;
    bool by_force = false;
    Result<bool> ended = false;
  };
  struct Silent {
    std::string database;  // empty: it has never told its name
    std::string why;
  };

  Places(std::shared_ptr<blocking::Core> core, std::vector<std::unique_ptr<Database>> databases, Duration patience);

  // Begins to ask what is prepared.
  void look();
  // What has been told since. Those that do not tell it are not there until the next look().
  std::vector<Sight> seen(std::vector<Silent>* silent);
  // Whether a database that is not yet overdue has never answered, or is still ending branches.
  bool is_awaiting() const;
  // Database::replication_risk(), by the name of the database.
  std::map<std::string, std::string> replication_risks() const;

  // Nothing: there is no such database, or it is not there.
  std::optional<size_t> find(std::string_view database) const;
  // The names that several places have, since one is a copy of the other.
  std::set<std::string> copied() const;
  // Every place has told its name at some time, or follows another one: so find() has not missed a copy.
  bool all_known() const;
  const std::string& name(size_t place) const { return places_[place].name; }
  // At all of them at once; at each in this order.
  void end(std::vector<Order>& orders);

 private:
  struct Told {
    std::string name;
    std::string run;
    std::string risk;
    std::vector<Sight> prepared;
  };
  // Its thread has the database as long as one of these is valid and not ready.
  struct Place {
    std::unique_ptr<Database> database;
    std::string name = {};
    std::string run = {};
    bool follows = false;  // another server
    bool there = false;
    bool is_new = true;        // It has neither answered nor timed out yet.
    std::string failure = {};  // of the last answer
    std::string risk = {};
    Instant asked = {};
    std::set<std::string> ended_late = {};  // branches, confirmed after their round had stopped waiting
    blocking::Errand<Result<Told>> told = {};
    blocking::Errand<std::vector<Order>> ended = {};
  };

  static Result<Told> ask(Database& database, size_t place);

  const std::shared_ptr<blocking::Core> core_;
  const Duration patience_;
  std::vector<Place> places_;
};

}  // namespace conclave::txn
