// Authentication in ZooKeeper's protocol. A connection keeps its identities until it closes;
// security/login/identities.h derives them from the credentials. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/alive.h"
#include "base/bytes.h"
#include "base/result.h"
#include "env/entropy.h"
#include "frontend/zookeeper/settings.h"
#include "security/login/identities.h"
#include "security/sasl/gssapi.h"
#include "security/sasl/users.h"
#include "state/txn/acl.h"

namespace conclave::frontend::zookeeper {

using login::digest_id;
using login::ip_id;

// Proves an identity by an auth packet and adds it, once, to `identities`. digest: any "user:password" proves that it
// knows it; if its digest equals `super_digest`, the connection is super as well. ip and x509: proved from the start,
// if at all. Any other scheme is refused: false.
bool authenticate(std::string_view scheme, BytesView credentials, std::string_view super_digest,
                  state::Identities* identities);

// Adds what a certificate for `subject` proves; an empty one proves nothing.
void add_certified(const std::string& subject, const Login& login, state::Identities* identities);

// Adds what a login by SASL proves.
void add_user(const std::string& user, const Login& login, state::Identities* identities);

// Logins by SASL on one connection, one after the other.
class SaslLogin {
 public:
  using Answered = std::function<void(Result<sasl::Answer>)>;

  // Finds the answer to a token of the client: at once, or later where it belongs to a login by Kerberos, and never
  // once *this is gone. Neither a token in it nor a user: SASL is not offered, which a client takes for leave to go on
  // without. Errors are for the operator. REQUIRES: the token before it is answered.
  void step(BytesView token, const Login& login, env::Entropy& entropy, Answered answered);

 private:
  Result<sasl::Answer> step_digest_md5(BytesView token, const sasl::Users& users, env::Entropy& entropy);
  void step_kerberos(BytesView token, const Login& login, Answered answered);

  std::string nonce_;                            // of the challenge that was not answered yet; empty: there is none
  std::shared_ptr<sasl::GssapiLogin> kerberos_;  // null: none has begun
  Alive alive_;
};

// May who has proved this ask for anything? What is not asked for a proof is for everybody.
bool is_let_in(const state::Identities& identities, const Login& login);

// The name that whoAmI tells of an identity: for digest what stands before the colon, for super nothing.
std::string_view user_name(const state::Identity& identity);
// "sasl:alice": the first that is no address; empty: there is none.
std::string user_of(const state::Identities& identities);

}  // namespace conclave::frontend::zookeeper
