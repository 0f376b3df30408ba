// Makes the response to a transaction from a replica's own keyspace. Responses are not in the log: each range, and what
// each write has replaced, is read at its place within the revision. Pure.
#pragma once

#include <cstddef>
#include <expected>

#include "state/keys/keyspace.h"
#include "state/keys/operations.h"
#include "state/keys/request.h"

namespace conclave::keys {

// Of a transaction that only reads, as of now. REQUIRES: check_form() is ok.
Verdict judge_read(const Keyspace& keyspace, const TxnRequest& txn, const Caller& caller);

// `bytes_max`: of the keys and values in it. Errors: answer_too_large; too_much_work; compacted, if the transaction
// has changed nothing and its revisions were compacted since the verdict; malformed, if the verdict is not its own.
// REQUIRES: the verdict is ok, and applied here; if it has changed the keyspace, nothing was applied since.
std::expected<TxnResponse, Code> respond(const Keyspace& keyspace, const TxnRequest& txn, const Verdict& verdict,
                                         size_t bytes_max);

}  // namespace conclave::keys
