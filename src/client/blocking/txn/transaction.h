// A transaction over several databases: all commit or none does, whatever stops meanwhile, this program included. The
// decision lies in a cell, so it is there as long as a majority of replicas is, and no lost coordinator blocks anybody.
//
//   txn::Transaction transfer(client);
//   if (auto in = transfer.enlist(txn::postgres(alice)); !in) return complain(in.error().message);
//   if (auto in = transfer.enlist(txn::mariadb(bob)); !in) return complain(in.error().message);
//   ... SQL on both connections ...
//   if (transfer.commit().outcome == txn::Outcome::committed) ...
//
// What this program leaves unfinished `conclave txn recover` ends: let it run somewhere (recovery.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/blocking/client.h"
#include "client/blocking/txn/ledger.h"
#include "client/blocking/txn/participant.h"

namespace conclave::txn {

class History;

struct Options {
  // From the beginning of commit(). Then the transaction is aborted if it is not decided, by whoever asks first. For so
  // long a machine that is lost in between keeps rows locked.
  Duration timeout = Duration::seconds(3);
  std::string directory = kDirectory;  // of the records
};

enum class Outcome {
  committed,
  aborted,
  undecided,  // not known here, since the cell did not answer: settle() tells, as soon as it does
  unknown,    // only from settle(): the cell no longer has the evidence, so check the databases
};
std::string_view to_string(Outcome outcome);

struct Ended {
  Outcome outcome = Outcome::undecided;
  // Each database has said so. Otherwise some still hold locks, until recovery has been there.
  bool everywhere = false;
  std::string why = {};  // it was not committed, or not everywhere; for a person
};

// For one thread at a time. Connections are the program's: they are used in enlist(), commit() and roll_back(), each by
// one thread, and must live until then.
class Transaction {
 public:
  // REQUIRES: the client outlives *this.
  [[nodiscard("an uncommitted transaction is rolled back when this object is destroyed")]] explicit Transaction(
      const blocking::Client& client, Options options = {});
  // Rolls back what was not committed.
  ~Transaction();
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // By which settle() and `conclave txn show` know it. Before the first enlist(), this call asks the cell for its
  // name. If the cell does not answer then, every enlist() fails.
  const std::string& name() const;
  // What is done on the connection from now on belongs to the transaction. Errors: the cell does not answer, or the
  // database is not set up for this; then the connection is as it was. Or it is a copy of another one in the
  // transaction; then what the connection had begun is rolled back.
  [[nodiscard]] Result<> enlist(std::unique_ptr<Participant> participant);
  // Waits until the databases have answered, for at most twice the time-out. After commit() or roll_back(), it returns
  // the earlier result.
  [[nodiscard("check the result: the transaction may have been aborted")]] Ended commit();
  void roll_back();

 private:
  struct Part {
    std::unique_ptr<Participant> participant;
    bool ended = false;
  };
  using Use = Result<> (*)(Part&, Decision decision);

  Result<> draw_name() const;
  Ended run_protocol();
  bool make_record();
  bool prepare(std::optional<History>* history);
  Decision decide();  // open: nobody knows
  bool end(Decision decision, const std::function<void()>& meanwhile = {});
  bool each(Use use, Decision decision, Duration at_most, const std::function<void()>& meanwhile);
  void leave_record(Decision decision, bool is_needed);
  void let_go();
  Duration rest() const;

  const blocking::Client& client_;
  const Ledger ledger_;
  const Options options_;
  const std::shared_ptr<blocking::Core> core_;
  mutable std::string name_;  // empty until it is needed
  mutable Result<std::string> cell_;
  std::vector<Part> parts_;
  std::vector<std::string> databases_;  // their names
  std::optional<Ledger::Entry> entry_;
  Instant deadline_;
  std::string why_;
  std::optional<Ended> result_;
};

// Returns the outcome of a transaction, for example after commit() said `undecided` or its program crashed. A
// transaction that is not yet decided is aborted by this call. More than an hour after the transaction began, or after
// the cell was restored from a backup, the outcome may be `unknown`.
[[nodiscard]] chubby::Outcome<Outcome> settle(const blocking::Client& client, std::string_view name,
                                              const Options& options = {}, const blocking::CallOptions& call = {});

}  // namespace conclave::txn
