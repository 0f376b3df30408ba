// The identities of a client: the one place where names, passwords and certificates become the identities in access
// control lists, for both client protocols. Pure.
//
//   digest   "user:password", of the client's own choice: any is accepted
//   sasl     a user of the settings, who has proved a password or shown a ticket
//   x509     the client's TLS certificate
//   ip       the address
//   super    one of the first three, if the settings say so: it may do everything
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "state/txn/acl.h"

namespace conclave::login {

// The id of a digest identity: "user:" + base64(SHA-1("user:password")), for "user:password".
std::string digest_id(BytesView user_and_password);

// The address as an `ip` identity has it: IPv4-mapped IPv6 ("::ffff:10.0.0.1") becomes IPv4, a zone ("%eth0") is cut.
std::string ip_id(std::string_view host);

void add_once(state::Identity identity, state::Identities* identities);

// Adds the identity for "user:password", and `super` if its digest is `super_digest`.
void add_digest(BytesView user_and_password, std::string_view super_digest, state::Identities* identities);

// Adds the identity of an authenticated user, and `super` for one of `super_users`.
void add_user(const std::string& user, const std::vector<std::string>& super_users, state::Identities* identities);

// Adds the identity for a certificate's `subject`; an empty one adds nothing.
void add_certified(const std::string& subject, const std::string& super_subject, state::Identities* identities);

// May who has proved this ask for anything, if one of `schemes` must be proved? None named: everybody may.
bool is_let_in(const state::Identities& identities, const std::vector<std::string>& schemes);

}  // namespace conclave::login
