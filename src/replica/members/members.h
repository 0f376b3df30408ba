// The members of the cell and their addresses, as far as this replica has applied the log: the founding members, then
// those in the state (ADR 15). Loop thread only.
#pragma once

#include <vector>

#include "consensus/api/entry.h"
#include "replica/cell_members.h"
#include "state/service/service.h"

namespace conclave::replica {

class Members {
 public:
  // `founders`: empty, if it is not known who founded the cell. `configured`: addresses of those of whom the log says
  // none. `service` holds every membership but the founding one, and is kept up to date here.
  Members(const std::vector<consensus::Member>& founders, MemberAddresses configured, state::Service& service);

  const consensus::Membership& current() const { return current_.membership; }
  const CellMembers& all() const { return current_; }
  // Applies an entry of kind membership. False: it cannot follow the one in force, and every replica passes it over.
  // REQUIRES: its payload can be read.
  bool apply(const consensus::Entry& entry);
  // The whole state was replaced by a snapshot.
  void restored();
  // It is known now who founded the cell.
  void founded(const std::vector<consensus::Member>& founders);

 private:
  void add_configured_addresses();

  consensus::Membership founding_;
  const MemberAddresses configured_;
  state::Service& service_;
  CellMembers current_;
};

// The membership that the state holds; version 0: the founding one. Error: corrupt.
Result<CellMembers> membership_of(const state::Service& service);

}  // namespace conclave::replica
