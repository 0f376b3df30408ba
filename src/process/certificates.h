// TLS with certificates that renew by themselves: when one of the files changes, new connections use the new contents.
// Files that cannot be used are logged, and the previous certificate stays in effect. Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/world.h"
#include "process/expiry.h"
#include "process/watched_files.h"
#include "security/tls/network.h"

namespace conclave::process {

class Certificates {
 public:
  using ContextPtr = std::shared_ptr<const tls::Context>;
  struct Source {
    std::string_view others;  // the other side of the connections, for messages; a literal
    std::vector<std::string> paths;
    WatchedFiles<ContextPtr>::Read read;
    Duration handshake_timeout = tls::NetworkSettings().patience;
  };

  Certificates(Source source, env::World world);

  // Reads the files for the first time, and starts to watch them.
  Result<> load();

  // REQUIRES for these: load() has succeeded.
  void reload();
  const tls::Context& context() const { return *context_; }
  const std::string& problem() const { return files_.problem(); }
  env::Network& encrypted() { return *encrypted_; }
  // Also accepts connections that do not use TLS.
  env::Network& either() { return *either_; }

 private:
  void take(ContextPtr context, std::string_view what);
  void renew(Result<ContextPtr> read, std::string_view what);

  const std::string_view others_;
  const Duration handshake_timeout_;
  env::World world_;
  ContextPtr context_;
  Expiry expiry_{others_};
  std::unique_ptr<tls::Network> encrypted_, either_;
  WatchedFiles<ContextPtr> files_;
};

}  // namespace conclave::process
