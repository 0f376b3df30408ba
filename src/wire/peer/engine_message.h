// Messages between engines. The header is the engine's own, and opaque here (docs/internals/protocols).
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "consensus/api/message.h"

namespace conclave::wire::peer {

Bytes encode_engine_message(const consensus::Message& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message).
Result<consensus::Message> decode_engine_message(BytesView frame);

}  // namespace conclave::wire::peer
