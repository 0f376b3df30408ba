// Passes the members that `conclave lock` has learned to the commands in its job, so that these also outlive the
// configured replica. The variable CONCLAVE_MEMBERS holds the cell's identity, the members and the configured servers.
#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

#include "base/codec/text.h"
#include "cli/options/addresses.h"
#include "client/chubby/options.h"

namespace conclave::cli {

// Returns NAME=VALUE.
inline std::string members_variable(const chubby::KnownMembers& members, const std::string& servers_text) {
  std::string list;
  for (const env::Address& address : members.addresses) list += (list.empty() ? "" : ",") + env::to_string(address);
  if (list.empty() || members.relayed) return "CONCLAVE_MEMBERS=";
  return "CONCLAVE_MEMBERS=" + std::to_string(members.cell_uid) + ' ' + list + ' ' + servers_text;
}

// A command that is given other servers inherits nothing.
inline chubby::KnownMembers inherited_members(std::string_view servers_text) {
  const char* const value = std::getenv("CONCLAVE_MEMBERS");
  std::string_view rest = value != nullptr ? value : "";
  const auto cell_uid = parse_number<uint64_t>(take_until(' ', &rest));
  const auto addresses = parse_servers(std::string(take_until(' ', &rest)));
  if (!cell_uid || !addresses || rest != servers_text) return {};
  return {.cell_uid = *cell_uid, .addresses = *addresses};
}

}  // namespace conclave::cli
