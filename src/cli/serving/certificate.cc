#include "cli/serving/certificate.h"

#include <utility>

#include "client/blocking/tls/store_file.h"
#include "os/files/secret_file.h"

namespace conclave::cli {

Result<std::shared_ptr<const tls::Context>> context_for_clients(const ServingFiles& files) {
  tls::Credentials credentials;
  if (files.client_authorities.empty()) credentials.client_certificates = tls::ClientCertificates::none;
  for (const auto& [path, into] :
       {std::pair(&files.certificate, &credentials.certificate), std::pair(&files.key, &credentials.key),
        std::pair(&files.client_authorities, &credentials.authorities)}) {
    if (path->empty()) continue;
    auto file = blocking::read_store_file(*path, {});
    if (!file) return std::unexpected(file.error());
    *into = *std::move(file);
  }
  if (files.key.empty() && !tls::may_hold_key(credentials.certificate->content)) {
    return fail(ErrorKind::invalid_argument, files.certificate + " has no private key: give --tls-key");
  }
  const Result<> safe = os::check_secret(files.key.empty() ? files.certificate : files.key);
  if (!safe) return std::unexpected(safe.error());
  return tls::Context::make(credentials);
}

}  // namespace conclave::cli
