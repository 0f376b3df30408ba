// Ends transactions whose program was lost: looks at what is prepared at the databases and at the records in the cell,
// and has each end as decided. Any number of programs may do so at once, beside those whose transactions they are.
//
//   txn::Recovery recovery(client, std::move(databases));
//   for (;;) { auto report = recovery.round(); ... wait a little ... }
//
// `conclave txn recover` is this.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/blocking/client.h"
#include "client/blocking/txn/ledger.h"
#include "client/blocking/txn/participant.h"
#include "client/blocking/txn/places.h"

namespace conclave::txn {

struct RecoveryOptions {
  std::string directory = kDirectory;
  // The record of what was committed stays for so long after it has ended: its program may still ask. Wall clock.
  Duration kept = Duration::seconds(3'600);
  // A connection that holds a branch in the way of its end is closed after so long.
  Duration patience = Duration::seconds(3);
  // A database that has not answered after this time is reported. A round waits at most a second for it, and only once.
  Duration answer = Duration::seconds(1);
  uint64_t restore_leap = kRestoreLeap;
};

// What one round found. Texts are as the databases have them.
struct RecoveryReport {
  struct Branch {
    std::string transaction;
    std::string database;
    Decision decision = Decision::open;
    std::string why = {};  // it is left, if there is more to say than that somebody is at it
  };
  struct Foreign {
    std::string database;
    std::string name;
  };
  struct Trouble {
    std::string where;  // a database, or the name of a transaction
    std::string why;
  };
  std::vector<Branch> ended;      // by this round
  std::vector<Branch> left;       // decided; busy, or its database was not given or does not answer
  std::vector<std::string> open;  // transactions that their programs may still decide
  std::vector<Foreign> foreign;   // prepared by others, or for another cell
  std::vector<Trouble> troubles;
  std::vector<Trouble> warnings;  // Database::replication_risk()
  bool is_partial = false;        // A slow database has yet to answer, and its timeout has not passed.
};

class Recovery {
 public:
  // REQUIRES: the client outlives *this.
  Recovery(const blocking::Client& client, std::vector<std::unique_ptr<Database>> databases,
           RecoveryOptions options = {});

  // Errors: the cell does not answer. What goes wrong at a database stands in the report, and holds up no other one.
  [[nodiscard]] chubby::Outcome<RecoveryReport> round(const blocking::CallOptions& call = {});

 private:
  // A transaction that has a record or a branch.
  struct Case {
    std::string transaction;
    std::vector<Places::Sight> branches;  // that are prepared
    std::optional<Ledger::Entry> record;
    Decision decision = Decision::open;
    bool by_force = false;
    bool changed = false;  // the record, by this round
  };
  struct Sighting {
    Instant first;
    bool again = false;  // in this round
  };

  std::vector<Case> find(const Ledger::Names& names, const std::vector<std::string>& recorded, RecoveryReport* report);
  // Reads the record, after the branches were seen. False: there is nothing to do yet, or for people. What is still
  // open is to be aborted.
  chubby::Outcome<bool> judge(const Ledger::Names& names, Case& one, const blocking::CallOptions& call,
                              RecoveryReport* report);
  void end(const Ledger::Names& names, std::vector<Case>& cases, RecoveryReport* report);
  // Why a branch of this member that nobody sees may be prepared all the same. Empty: it has ended.
  std::string doubt(const Record& record, const Member& member) const;
  void let_go(const Ledger::Names& names, std::vector<Case>& cases, const blocking::CallOptions& call,
              RecoveryReport* report) const;
  // Whether the cell has come back from a backup since databases know it by this name. Then it has another one now.
  chubby::Outcome<bool> look_for_restore(const Ledger::Names& names, const blocking::CallOptions& call);

  const blocking::Client& client_;
  const std::shared_ptr<blocking::Core> core_;
  const Ledger ledger_;
  const RecoveryOptions options_;
  Places places_;
  std::map<std::string, Sighting> seen_;
  bool first_round_ = true;
  blocking::Handle mark_;
};

}  // namespace conclave::txn
