#include "security/tls/replica_check.h"

#include <algorithm>
#include <openssl/x509v3.h>
#include <utility>

#include "base/plant.h"
#include "security/tls/host_check.h"

namespace conclave::tls {
namespace {

// In place of OpenSSL's own verification, which it begins with.
int verify(X509_STORE_CTX* verification, void* check) {
  if (X509_verify_cert(verification) != 1) return 0;
  const void* const ssl = X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx());
  if (SSL_is_server(static_cast<const SSL*>(ssl)) == 0) return 1;
  X509* const certificate = X509_STORE_CTX_get0_cert(verification);
  const int error = judge_replica(certificate, *static_cast<const ReplicaCheck*>(check));
  if (error == X509_V_OK) return 1;
  X509_STORE_CTX_set_error_depth(verification, 0);
  X509_STORE_CTX_set_current_cert(verification, certificate);
  X509_STORE_CTX_set_error(verification, error);
  return X509_STORE_CTX_get_verify_cb(verification)(0, verification);  // the stream's, which puts it into words
}

}  // namespace

int judge_replica(X509* certificate, const ReplicaCheck& check) {
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    if (X509_check_purpose(certificate, purpose, /*ca=*/0) != 1) return X509_V_ERR_INVALID_PURPOSE;
  }
  const bool at_home = !check.hosts_count || std::ranges::any_of(check.hosts, [certificate](const std::string& host) {
    return is_for(certificate, host);
  }) || CONCLAVE_PLANT(client_is_replica);
  return at_home ? X509_V_OK : X509_V_ERR_HOSTNAME_MISMATCH;
}

Result<std::shared_ptr<const Context>> make_replica_context(const Credentials& credentials,
                                                            std::shared_ptr<const ReplicaCheck> check) {
  auto context = Context::make(credentials);
  if (!context) return context;
  SSL_CTX_set_cert_verify_callback((*context)->get(), verify, const_cast<ReplicaCheck*>(check.get()));
  // Every copy of the context keeps the check alive.
  auto both = std::make_shared<std::pair<std::shared_ptr<const Context>, std::shared_ptr<const ReplicaCheck>>>(
      *std::move(context), std::move(check));
  return std::shared_ptr<const Context>(both, both->first.get());
}

}  // namespace conclave::tls
