// The login with which servers of an ensemble begin a connection to each other where quorum.auth.* asks for it: SASL
// DIGEST-MD5. On the quorum port it comes first, on the election port behind the greeting of who connects.
//
//   who connects   an empty token; the answer to the challenge
//   who accepts    the challenge; the proof that the password is known here, too
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/network.h"
#include "os/peers/peer_guard.h"
#include "security/sasl/users.h"
#include "settings/problems.h"
#include "settings/properties.h"

namespace conclave::cli {

struct ServerLogins {
  sasl::Users self;    // one, as whom we log in
  sasl::Users others;  // who may
};

// As the JAAS file `users` has them; null: `properties`, of the zoo.cfg `file`, ask for no logins.
std::shared_ptr<const ServerLogins> read_server_logins(const std::string& users,
                                                       const std::vector<settings::Property>& properties,
                                                       const std::string& file, settings::Problems* problems);

enum class LoginSide : uint8_t { connects, accepts };

// The stream behind the login. What is written meanwhile waits. `nonce`: that nobody can guess.
std::unique_ptr<env::Stream> behind_login(std::unique_ptr<env::Stream> stream, LoginSide side,
                                          std::shared_ptr<const ServerLogins> logins, std::string nonce,
                                          os::PeerGuard::Refused refused);

}  // namespace conclave::cli
