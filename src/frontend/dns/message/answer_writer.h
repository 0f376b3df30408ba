// Encodes an answer, and chooses the records to send if not all of them fit (RFC 1035 4.1, RFC 2181 9). Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "frontend/dns/message/message.h"

namespace conclave::frontend::dns {

// Says whether the flag TC marks a message that has only some of the records. One that has none is always marked.
enum class Subset : uint8_t { marked, unmarked };

struct Written {
  Bytes message;
  size_t records = 0;      // in the answer section
  bool truncated = false;  // whether records of the answer section were omitted
};

// Returns a message of at most `limit` bytes. If the whole answer section fits, the other sections fill the rest.
// Otherwise the message has as many of the first records as fit together with the addresses of their targets.
// REQUIRES: `limit` is at least the size of the query.
Written write_answer(const Query& query, const Answer& answer, size_t limit, Subset subset = Subset::marked);

// Returns the size of a record whose owner is the name in the question.
size_t record_bytes(const Rdata& rdata);

}  // namespace conclave::frontend::dns
