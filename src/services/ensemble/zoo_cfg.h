// Reads a zoo.cfg for `conclave migrate join`. Blocking.
#pragma once

#include <memory>
#include <string>

#include "server/configuration.h"
#include "services/ensemble/core/role.h"
#include "services/ensemble/server_login.h"
#include "settings/problems.h"

namespace conclave::cli {

struct JoinConfiguration {
  std::string file;
  server::Configuration server;
  ensemble::MemberSettings member;
  std::shared_ptr<const ServerLogins> logins;  // with the other servers, or null

  bool is_standalone() const { return server.cell.members.size() < 2; }
};

// `finishes`: the server was started with --finish. With errors among the problems, the result must not be used.
JoinConfiguration read_join_configuration(const std::string& file, bool finishes, settings::Problems* problems);

}  // namespace conclave::cli
