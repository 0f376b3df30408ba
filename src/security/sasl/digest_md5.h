// SASL DIGEST-MD5 (RFC 2831), as ZooKeeper's clients and servers use it: only for the login, without encryption. Pure:
// the caller provides an unpredictable nonce, and uses it once.
//
//   server   realm="zk-sasl-md5",nonce="...",charset=utf-8,algorithm=md5-sess
//   client   username="alice",realm="zk-sasl-md5",nonce="...",cnonce="...",nc=00000001,qop=auth,
//            digest-uri="zookeeper/zk-sasl-md5",response=...
//   server   rspauth=...
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "security/sasl/users.h"

namespace conclave::sasl {

inline constexpr size_t kResponseBytesMax = 4'096;  // RFC 2831, 2.1.2

std::string digest_md5_challenge(std::string_view nonce, std::string_view realm = kRealm);

struct Accepted {
  std::string user;
  std::string answer;  // shows the client that the server knows the password, too
};
// What a client says to the challenge with this nonce. Errors are for the operator: the client is not told why.
Result<Accepted> check_digest_md5(std::string_view response, std::string_view nonce, const Users& users);

// What a client says to a challenge, and what only a server that knows the password says to that.
struct Proof {
  std::string response, answer;
};
// REQUIRES: `self` is one user.
Result<Proof> answer_digest_md5(std::string_view challenge, std::string_view cnonce, const Users& self);

// What both sides compute from the password and from what they said (RFC 2831, 2.1.2.1).
struct Exchange {
  std::string_view nonce, cnonce, uri;
  std::string_view acts_as;  // authzid; empty: none was given
};
enum class Speaker { client, server };
std::string digest_md5_proof(const Md5& secret, const Exchange& exchange, Speaker speaker);

}  // namespace conclave::sasl
