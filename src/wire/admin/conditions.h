// The conditions that a replica reports about itself and its peers. Their numbers are part of the protocol, so a new
// one goes at the end, before `other`. A reader takes any number that it does not know as `other`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace conclave::wire::admin {

// The four-letter word `cell` with this argument asks for the typed status (status.h). Each further line of the request
// has credentials. The last line of the answer begins with kStatusLabel; older releases ignore the argument.
inline constexpr std::string_view kStatusArgument = " status";
// With this argument, a replica whose port is only for its own machine passes on what its peers have reported.
inline constexpr std::string_view kPeersArgument = " peers";
// Such a replica has these two lines in its answer to `cell`. The second names a file that contains its client port and
// the super user's credentials.
inline constexpr std::string_view kRelaysFact = "relays_peers", kCredentialsFact = "credentials_file";
inline constexpr std::string_view kCredentialsFile = "admin-credentials";
inline constexpr std::string_view kStatusLabel = "conclave_status\t";

// Why a replica does not take part in its cell, or cannot be elected.
enum class Wait : uint8_t {
  nothing,
  bootstrap,   // The voters of a new cell have not all connected.
  membership,  // The cell does not list this replica.
  lost_disk,   // The cell lists it with another disk.
  wrong_role,  // It is a witness and is listed as a full replica, or the reverse.
  voter,       // It belongs to a cell, and no replica that knows the members has connected.
  foreign,     // Its peers have the data of another cell.
  log_gap,     // A full replica lacks entries that the witness has discarded.
  other,
};

struct Waiting {
  Wait cause = Wait::nothing;
  std::string text = {};  // The explanation is shown to people, and never parsed.

  explicit operator bool() const { return cause != Wait::nothing; }
  friend bool operator==(const Waiting&, const Waiting&) = default;
};

// Why a running replica makes no progress, or soon will not.
enum class Ailment : uint8_t { none, disk_stalled, disk_full, not_applying, disk_error, files_missing, other };

// The link to a peer, as seen from one end.
enum class Link : uint8_t {
  up,
  down,     // There is no connection, or nothing arrives on it.
  too_old,  // The peer was refused because its release cannot read the cell's data.
  foreign,  // The peer was refused because it has the data of another cell.
  other,
};

// The state of the master's last membership change.
enum class Change : uint8_t { none, running, failed, other };

struct MemberChange {
  Change state = Change::none;
  std::string text = {};  // It is empty unless a master has reported it.
  friend bool operator==(const MemberChange&, const MemberChange&) = default;
};

}  // namespace conclave::wire::admin
