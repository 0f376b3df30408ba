#include "server/command/diagnose.h"

#include <ctime>
#include <utility>

#include "admin/doctor/checks.h"

namespace conclave::cli {

std::vector<server::DoctorFinding> diagnose_words(const std::vector<server::ReplicaWords>& replicas, bool has_master) {
  doctor::Observations seen{.cell = {}, .master_a_second_later = {}, .now_s = std::time(nullptr)};
  for (const server::ReplicaWords& words : replicas) {
    Result<std::string> mntr = words.mntr;
    if (words.mntr.empty()) mntr = fail(ErrorKind::unavailable, "it has no connection to this replica");
    add_cell(words.cell, &seen.cell.replicas.emplace_back(read_report(words.address, mntr)));
  }
  seen.cell.master_elsewhere = has_master && seen.cell.leaders().empty();
  std::vector<server::DoctorFinding> findings;
  for (doctor::Finding& one : doctor::diagnose(seen)) {
    findings.push_back({std::string(one.check), one.is_critical, std::move(one.problem), std::move(one.fix)});
  }
  return findings;
}

}  // namespace conclave::cli
