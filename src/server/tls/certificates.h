// The files that connections of clients within TLS go by: read at the start, and again when one of them changes, for
// connections made from then on. Files with secrets that others may read are refused. Loop thread only; reads on a
// worker once the loop runs.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/world.h"
#include "security/tls/network.h"
#include "server/tls/expiry.h"
#include "server/tls/settings.h"
#include "server/watched_files.h"

namespace conclave::server {

class Certificates {
 public:
  // `hosts`: by which clients come.
  Certificates(const TlsSettings& settings, std::vector<std::string> hosts, Duration patience, env::World world);

  // The first time, before any port is opened.
  Result<> load();
  // REQUIRES: loaded.
  env::Network& encrypted() { return *encrypted_; }
  // Clients that do not begin with TLS are served as well.
  env::Network& either() { return *either_; }

 private:
  using ContextPtr = std::shared_ptr<const tls::Context>;

  void take(ContextPtr context, std::string_view what);
  void renew(Result<ContextPtr> read);

  Duration patience_;
  env::World world_;
  ContextPtr context_;
  Expiry expiry_{"clients"};
  std::unique_ptr<tls::Network> encrypted_, either_;
  WatchedFiles<ContextPtr> files_;
};

// The names and addresses of this replica by which clients within TLS come, as far as the configuration knows them.
std::vector<std::string> client_hosts(const TlsSettings& tls, const settings::MemberSetting& self);
// All files that the settings name.
std::vector<std::string> paths_of(const TlsSettings& settings);
// What they hold. Errors name the file.
Result<tls::Credentials> read_credentials(const TlsSettings& settings);

}  // namespace conclave::server
