#include "services/gateway/file_credentials.h"

#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "security/tls/context.h"
#include "settings/load.h"

namespace conclave::cli {

FileCredentials::FileCredentials(Listening listening) : listening_(std::move(listening)) {
  const auto wanted = listening_.client_ca.empty() ? GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE
                                                   : GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY;
  credentials_ = grpc_ssl_server_credentials_create_with_options(
      grpc_ssl_server_credentials_create_options_using_config_fetcher(wanted, fetch, this));
}

FileCredentials::~FileCredentials() {
  grpc_server_credentials_release(credentials_);
}

Result<std::shared_ptr<FileCredentials>> FileCredentials::open(const Listening& listening) {
  std::shared_ptr<FileCredentials> made(new FileCredentials(listening));
  if (const auto texts = made->read(); !texts) return std::unexpected(texts.error());
  return made;
}

Result<FileCredentials::Texts> FileCredentials::read() const {
  Texts texts;
  for (const auto& [file, text] :
       {std::pair(&listening_.certificate, &texts.certificate), std::pair(&listening_.key, &texts.key),
        std::pair(&listening_.client_ca, &texts.client_ca)}) {
    if (file->empty()) continue;
    auto content = os::read_whole_file(*file);
    if (!content) return fail(content.error().kind, fmt::format("{}: {}", *file, content.error().message));
    *text = *std::move(content);
  }
  return texts;
}

Result<> FileCredentials::check(const Texts& texts) const {
  const auto file = [](const std::string& name, const std::string& content) {
    return tls::StoreFile{.name = name, .content = content, .password = {}};
  };
  tls::Credentials credentials;
  credentials.certificate = file(listening_.certificate, texts.certificate);
  credentials.key = file(listening_.key, texts.key);
  if (!listening_.client_ca.empty()) credentials.authorities = file(listening_.client_ca, texts.client_ca);
  const auto context = tls::Context::make(credentials);
  return context ? Result<>() : std::unexpected(context.error());
}

std::string FileCredentials::fault() const {
  const auto texts = read();
  const auto good = texts ? check(*texts) : std::unexpected(texts.error());
  return good ? std::string() : good.error().message;
}

// gRPC asks whenever a connection is made.
grpc_ssl_certificate_config_reload_status FileCredentials::fetch(void* self,
                                                                 grpc_ssl_server_certificate_config** config) {
  auto& files = *static_cast<FileCredentials*>(self);
  const Listening& listening = files.listening_;
  const std::lock_guard lock(files.mutex_);
  std::string stamp = os::stamp_of({listening.certificate, listening.key, listening.client_ca});
  if (stamp == files.stamp_) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
  const bool first = std::exchange(files.stamp_, std::move(stamp)).empty();
  const auto texts = files.read();
  const auto good = texts ? files.check(*texts) : std::unexpected(texts.error());
  if (!texts || (!good && !first)) {
    log::error("gateway", "cannot load the new certificates; keeping the old ones", {{"reason", good.error().message}});
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_FAIL;
  }
  if (!first) log::info("gateway", "reloaded the certificates; new connections use them");
  const grpc_ssl_pem_key_cert_pair pair{.private_key = texts->key.c_str(), .cert_chain = texts->certificate.c_str()};
  // gRPC aborts without root certificates, even if it does not ask clients for a certificate.
  const std::string& roots = listening.client_ca.empty() ? texts->certificate : texts->client_ca;
  *config = grpc_ssl_server_certificate_config_create(roots.c_str(), &pair, 1);
  return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
}

int FileCredentials::AddPortToServer(const std::string& address, grpc_server* server) {
  return grpc_server_add_http2_port(server, address.c_str(), credentials_);
}

}  // namespace conclave::cli
