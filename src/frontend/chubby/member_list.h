// The list of members that lock service clients learn. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "env/clock.h"
#include "frontend/chubby/connection.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class MemberList {
 public:
  MemberList(const env::Clock& clock, const replica::ReplicaPort& replica) : clock_(clock), replica_(replica) {}

  // Returns the list for this client, and notes that the client has it.
  wire::Members tell(Connection& connection);
  // Returns the message to send if the client follows changes and has an outdated list.
  std::optional<wire::ServerMessage> update_for(Connection& connection);
  CellUid cell_uid() { return CellUid(current().cell_uid()); }
  // The next use reads the members again.
  void invalidate() { read_at_.reset(); }

 private:
  const wire::Members& current();

  const env::Clock& clock_;
  const replica::ReplicaPort& replica_;
  wire::Members members_;
  uint32_t version_ = 0;
  std::optional<Instant> read_at_;
};

}  // namespace conclave::frontend::chubby
