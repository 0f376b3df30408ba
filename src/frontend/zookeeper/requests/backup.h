// A copy of the state for one client (opcode `backup`): taken at the first request, then sent in parts as the client
// asks for them. Only for a super user, since it includes the passwords of sessions and ignores access lists. Loop
// thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "base/alive.h"
#include "base/bytes.h"
#include "replica/replica_port.h"
#include "security/audit/log.h"
#include "state/txn/acl.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

class Backup {
 public:
  static constexpr int64_t kPartBytesMax = 1 << 20;

  Backup(replica::ReplicaPort& replica, audit::Log* log) : replica_(replica), log_(log) {}

  // `body`: of a request of `who`. `done` gets the body of the reply, or why there is none; it may be called at once.
  // Errors: no_auth; marshalling_error; bad_arguments: nothing was begun, or it has been read to its end, or there is
  // no such part; throttled_op: too many are being read at this replica, or by this client; system_error.
  void answer(const state::Identities& who, BytesView body, std::move_only_function<void(wire::ErrorCode, Bytes)> done);

 private:
  void begin();

  replica::ReplicaPort& replica_;
  audit::Log* const log_;
  wire::ErrorCode refused_ = wire::ErrorCode::bad_arguments;  // ok: there is a copy, or it is being taken
  std::unique_ptr<replica::StateCopy> copy_;
  uint64_t number_ = 0;  // copies that were given up meanwhile have another one
  bool reading_ = false;
  Alive alive_;
};

}  // namespace conclave::frontend::zookeeper
