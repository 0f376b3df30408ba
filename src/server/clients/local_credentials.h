// The super user's password for commands on this machine (clients.local_administration). It is new at each start, and
// whoever can read the data directory can read it.
#pragma once

#include <string>
#include <utility>

#include "base/codec/text.h"
#include "env/whole_file.h"
#include "env/world.h"
#include "security/login/identities.h"
#include "server/part.h"
#include "wire/admin/conditions.h"

namespace conclave::server {

class LocalCredentialsPart final : public Part {
 public:
  LocalCredentialsPart(const env::World& world, int64_t port)
      : files_(world.files), port_(port), credentials_("super:" + to_hex(world.entropy.bytes(kPasswordBytes))) {}

  std::string super_digest() const { return login::digest_id(credentials_); }
  Result<> start() override {
    return env::write_whole(files_, wire::admin::kCredentialsFile, std::to_string(port_) + " digest:" + credentials_);
  }

 private:
  static constexpr size_t kPasswordBytes = 20;

  env::Files& files_;
  const int64_t port_;
  const std::string credentials_;
};

}  // namespace conclave::server
