// How clients of a server prove who they are, by passwords and by Kerberos.
#pragma once

#include <memory>
#include <string>

#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "os/worker.h"
#include "os/world.h"
#include "server/login/accounts_file.h"
#include "server/login/settings.h"
#include "server/login/users_file.h"
#include "server/part.h"

namespace conclave::server {

class LoginPart final : public Part {
 public:
  // `replays`: the file in which Kerberos notes the tickets that it was shown. References outlive *this.
  LoginPart(const LoginSettings& settings, std::string replays, os::World& world)
      : settings_(settings), replays_(std::move(replays)), world_(world) {}

  Result<> start() override;
  void describe(wire::admin::ReplicaStatus* status) const override;

  // Lets clients of a front end log in. REQUIRES: started; *this outlives the front end.
  void offer(frontend::zookeeper::Login* login);
  void offer(frontend::chubby::Login* login);

 private:
  Result<> read_users();
  Result<> read_lock_users();

  const LoginSettings& settings_;
  const std::string replays_;
  os::World& world_;
  std::unique_ptr<UsersFile> users_;             // null: SASL is not offered
  std::unique_ptr<os::Worker> ticket_worker_;    // reads tickets of Kerberos
  std::unique_ptr<os::Worker> password_worker_;  // hashes those of the lock service
  std::unique_ptr<AccountsFile> lock_users_;     // null: the lock service has no passwords
};

}  // namespace conclave::server
