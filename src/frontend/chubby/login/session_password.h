// The password of a session, with which its client resumes it. If the client has authenticated as a user, the password
// proves that to every master of the cell: no slow hash is needed again, which matters when all clients reconnect to a
// new master at once. Pure.
//
// It is 8 unpredictable bytes and the beginning of an HMAC-SHA1 over these, the session and the user, with the cell's
// secret as the key. Without that secret it looks like 16 unpredictable bytes, as in any other session.
#pragma once

#include <string_view>

#include "base/bytes.h"
#include "base/ids.h"

namespace conclave::frontend::chubby {

// `user`: the name, and a mark that changes with the user's password. `random`: Password::kBytes bytes, which are the
// password if the cell is so old that it has no secret.
Bytes session_password_of(BytesView cell_secret, SessionId session, std::string_view user, BytesView random);
// Was it made for this user?
bool is_session_password_of(BytesView cell_secret, SessionId session, std::string_view user, BytesView password);

// The password also tells a new master that the session has no cache to wait for: its first 8 bytes are then an HMAC of
// the session ID. This needs no new field in the replicated state, and a master of an earlier release simply waits.
Bytes with_no_cache_mark(BytesView cell_secret, SessionId session, BytesView random);
bool has_no_cache_mark(BytesView cell_secret, SessionId session, BytesView password);

}  // namespace conclave::frontend::chubby
