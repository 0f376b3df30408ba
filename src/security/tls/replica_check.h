// Is an incoming connection from another replica? A valid signature is not enough, since the same CA may sign the
// certificates of clients. So the certificate must also allow use as a server, if it restricts its use, and match the
// host of a replica. The connecting side checks the host that it connected to, as usual.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "security/tls/context.h"

namespace conclave::tls {

struct ReplicaCheck {
  bool hosts_count = true;         // false: the authority signs for replicas alone
  std::vector<std::string> hosts;  // names and literal addresses
};

// X509_V_OK, or the reason why `certificate` is not a replica's. Does not check its signature or dates.
int judge_replica(X509* certificate, const ReplicaCheck& check);

// As Context::make. Each handshake in which it accepts goes by what `check` says then.
Result<std::shared_ptr<const Context>> make_replica_context(const Credentials& credentials,
                                                            std::shared_ptr<const ReplicaCheck> check);

}  // namespace conclave::tls
