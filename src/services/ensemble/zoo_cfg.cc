#include "services/ensemble/zoo_cfg.h"

#include "admin/migrate/zoo_properties.h"
#include "os/read_file.h"
#include "services/ensemble/ensemble_file.h"
#include "services/ensemble/servers_file.h"
#include "settings/load.h"

namespace conclave::cli {

JoinConfiguration read_join_configuration(const std::string& file, bool finishes, settings::Problems* problems) {
  settings::Problems found;
  JoinConfiguration read{
      .file = file, .server = server::load_zoo_cfg(file, os::read_whole_file, &found), .member = {}, .logins = {}};
  for (const settings::Problem& problem : found.sorted()) {
    if (finishes || !problem.is_only_for_cells) problems->add(problem);
  }
  if (!problems->has_errors() && read.is_standalone() && !finishes) {
    problems->error({.file = file, .line = 0},
                    "the configuration file lists no ensemble servers: add lines of the form server.N=host:port:port, "
                    "or migrate a standalone server with --finish");
  }
  if (problems->has_errors() || read.is_standalone()) return read;
  const auto properties = zoo_properties(file);
  read.member = member_settings(read.server, properties, file, finishes, problems);
  read.member.keep_servers = ServersFile(file, read.member.self);
  read.logins = read_server_logins(read.server.login.users, properties, file, problems);
  return read;
}

}  // namespace conclave::cli
