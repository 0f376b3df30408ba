// What replicas say about themselves in answer to `mntr`, `cell` and `srvr`, read back into figures, and the table made
// of several of them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

struct ReplicaReport {
  env::Address address;
  std::string problem;   // empty: it serves
  bool foreign = false;  // somebody is there who does not speak ZooKeeper's protocol with us
  std::string mode;      // leader, follower, observer, standalone, read-only if it serves; witness; or empty
  std::map<std::string, std::string, std::less<>> figures;  // keys without their prefix "zk_" or "conclave_"

  bool serves() const { return problem.empty(); }
  bool is_witness() const { return mode == "witness"; }
  // It serves, or it is a witness that follows a master.
  bool works() const { return serves() || (is_witness() && text("waits_for") == "nothing"); }
  bool leads() const { return serves() && (mode == "leader" || mode == "standalone"); }
  std::string_view text(std::string_view key) const;
  std::optional<int64_t> number(std::string_view key) const;
  // "spare", "learner" or nothing.
  std::string_view mark_of(int64_t member) const { return text("mark." + std::to_string(member)); }
};

// From the answer to mntr, or from what went wrong. `tls`: it was asked for within TLS.
ReplicaReport read_report(const env::Address& address, const Result<std::string>& mntr, bool tls = false);
// Does who gave this answer to mntr know the word cell? Replicas of the first release told its lines in mntr, and
// ZooKeeper has none of them.
bool knows_cell(std::string_view mntr);
// Is this answer to mntr that of a server that does not serve? The word cell may then give the reason.
bool is_not_serving(std::string_view mntr);
// Adds what only cell tells.
void add_cell(const Result<std::string>& cell, ReplicaReport* report);
// Adds what only srvr tells: the zxid.
void add_srvr(const Result<std::string>& srvr, ReplicaReport* report);

struct CellReport {
  std::vector<ReplicaReport> replicas;
  bool master_elsewhere = false;  // the cell has one, which is none of them
  bool named_are_out = false;     // none of the replicas that the user named works, whatever the others report

  struct Voters {
    int64_t up = 0;
    int64_t all = 0;
  };
  // Both are 0 unless exactly one replica is master.
  Voters voters() const;

  std::vector<const ReplicaReport*> leaders() const;
  // Returns true if the replicas report more than one cell identity.
  bool spans_cells() const;
  // One master, and it or we see a majority of the cell.
  bool healthy() const;
  // One sentence: who is master, or what is wrong.
  std::string verdict() const;
};

// Fits a screen; `wide`: with all columns.
std::string table_text(const CellReport& cell, bool wide);
std::string json_text(const CellReport& cell);

}  // namespace conclave::cli
