// What programs are shown that come to the gateway, and which certificates of theirs are good: the files as they are
// when a connection is made. Where they cannot be used those from before count.
#pragma once

#include <grpc/grpc_security.h>
#include <grpcpp/security/server_credentials.h>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "services/gateway/listening.h"

namespace conclave::cli {

class FileCredentials final : public grpc::ServerCredentials {
 public:
  // Errors: a file that cannot be read. `listening` names a certificate and its key. It must outlive the server.
  static Result<std::shared_ptr<FileCredentials>> open(const Listening& listening);
  ~FileCredentials() override;

  // In words, if gRPC cannot use the files; empty: nothing is known.
  std::string fault() const;

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>& /*processor*/) override {}

 private:
  struct Texts {
    std::string certificate, key, client_ca;
  };

  explicit FileCredentials(Listening listening);

  static grpc_ssl_certificate_config_reload_status fetch(void* self, grpc_ssl_server_certificate_config** config);
  Result<Texts> read() const;
  Result<> check(const Texts& texts) const;
  int AddPortToServer(const std::string& address, grpc_server* server) override;

  const Listening listening_;
  std::mutex mutex_;   // connections are made on several threads
  std::string stamp_;  // of the files as they were read; empty: never
  grpc_server_credentials* credentials_ = nullptr;
};

}  // namespace conclave::cli
