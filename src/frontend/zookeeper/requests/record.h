// Audit records of the front end itself. Changes are recorded on their way to the replica; these operations never get
// there. Each function does nothing if `log` is null or filters the operation out.
#pragma once

#include "base/bytes.h"
#include "security/audit/log.h"
#include "state/service/service.h"
#include "wire/zookeeper/protocol.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

// The client in a record.
struct Recorded {
  SessionId session;
  const state::Identities& who;
};

void record(audit::Log* log, audit::Operation operation, const Recorded& client, wire::ErrorCode code,
            std::string_view node = {});

// A request that was refused before anybody else saw it.
void record_refusal(audit::Log* log, wire::OpCode op, const Recorded& client, wire::ErrorCode code);

// `body`: of the request, which was answered with this code. A multi-read records its operations itself.
void record_read(audit::Log* log, wire::OpCode op, const Recorded& client, wire::ErrorCode code, BytesView body);

}  // namespace conclave::frontend::zookeeper
