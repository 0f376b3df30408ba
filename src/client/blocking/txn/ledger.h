// The records of transactions: files of a directory of the cell, and there the file `cell` with the name by which
// databases know this cell. Calls wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/blocking/client.h"
#include "client/blocking/txn/names.h"

namespace conclave::txn {

// A cell that is restored from a backup skips 2^22 epochs, which are the upper halves of its generations. An election
// takes up to 256. So generations that differ by this much have a restore between them.
inline constexpr uint64_t kRestoreLeap = uint64_t{1} << 53;

class Ledger {
 public:
  // A record as it was read.
  struct Entry {
    blocking::Handle file;
    Record record;
    uint64_t generation = 0;
    int64_t modified_ms = 0;  // wall clock of a master
  };
  // What databases call this cell. It gets another name when it comes back from a backup: what it decided since then is
  // forgotten, so what was prepared under a former name is left to people, unless its record says `committed`.
  struct Names {
    std::string now;
    std::vector<std::string> former;
    uint64_t generation = 0;  // of the file
  };

  // REQUIRES: the client outlives *this.
  explicit Ledger(const blocking::Client& client, std::string directory = kDirectory)
      : client_(client), directory_(std::move(directory)) {}

  // Drawn when they are first asked for in the whole cell.
  [[nodiscard]] chubby::Outcome<Names> names(const blocking::CallOptions& call = {}) const;
  // Returns nothing if no transaction or recovery has used the directory.
  [[nodiscard]] chubby::Outcome<std::optional<Names>> find_names(const blocking::CallOptions& call = {}) const;
  [[nodiscard]] chubby::Outcome<std::string> cell(const blocking::CallOptions& call = {}) const;
  // Writes the names anew, with another one for now if `restored`, unless somebody else did since they were read.
  [[nodiscard]] chubby::Outcome<void> renew(const Names& read, bool restored,
                                            const blocking::CallOptions& call = {}) const;
  // A file that is there as long as its handle is open in this session.
  [[nodiscard]] chubby::Outcome<blocking::Handle> mark(const blocking::CallOptions& call = {}) const;

  // Fails if there is one of this name. It can be decided and forgotten, and not be read: what a lost program may have
  // in its cache, nobody can change before its session has ended.
  [[nodiscard]] chubby::Outcome<Entry> create(std::string_view transaction, const Record& record,
                                              const blocking::CallOptions& call = {}) const;
  // Nothing: there is none. A file that is no record fails with bad_argument.
  [[nodiscard]] chubby::Outcome<std::optional<Entry>> find(std::string_view transaction,
                                                           const blocking::CallOptions& call = {}) const;
  // Names of transactions.
  [[nodiscard]] chubby::Outcome<std::vector<std::string>> list(const blocking::CallOptions& call = {}) const;
  // Writes `decision` unless there is one: the first one counts. Returns what the record says. If the record is
  // gone, returns recall().
  [[nodiscard]] chubby::Outcome<Decision> decide(std::string_view transaction, Entry& entry, Decision decision,
                                                 const blocking::CallOptions& call = {}) const;
  // The outcome of a transaction whose record was found missing. Returns `open` if it cannot be known.
  [[nodiscard]] chubby::Outcome<Decision> recall(std::string_view transaction,
                                                 const blocking::CallOptions& call = {}) const;
  // Writes what the record of this entry is by now. Fails if somebody else did.
  [[nodiscard]] chubby::Outcome<void> write(const Entry& entry, const blocking::CallOptions& call = {}) const;
  // The same without waiting; what fails is done by the next who comes.
  void save(Entry entry) const;
  // Removes it, without waiting.
  void forget(Entry entry) const;

 private:
  std::string path(std::string_view name) const { return directory_ + '/' + std::string(name); }
  chubby::Outcome<blocking::Handle> open(std::string_view name, const chubby::OpenOptions& options,
                                         const blocking::CallOptions& call) const;
  chubby::Outcome<Names> read_names(const blocking::Handle& file, const blocking::CallOptions& call) const;

  const blocking::Client& client_;
  const std::string directory_;
};

// As many lower-case hexadecimal digits, drawn by the system, or by what the core is given to draw from.
std::string random_digits(size_t count);
std::string random_digits(const blocking::Core& core, size_t count);
// For a person.
std::string words(const chubby::CallError& error);

}  // namespace conclave::txn
