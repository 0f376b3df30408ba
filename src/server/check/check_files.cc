#include "server/check/check_files.h"

#include "replica/members/founding.h"
#include "server/login/check_files.h"
#include "server/login/users_file.h"
#include "server/replica/foreign_data.h"
#include "server/tenants/file.h"
#include "server/tls/check_files.h"

namespace conclave::server {

void check_files(const Configuration& c, const std::string& file, int64_t now_s, settings::Problems* problems) {
  const settings::SourceLine where{file, 0};
  check_files(c.tls, c.self(), where, now_s, problems);
  check_files(c.peer_tls, c.tls, peer_hosts(c.cell.members, c.replica.id), where, now_s, problems);
  if (const std::string cause = cause_of_foreign_data(c.cell, c.replica); !cause.empty()) problems->error(where, cause);
  if (const std::string cause = cause_of_wrong_engine(c.replica); !cause.empty()) problems->error(where, cause);
  if (const std::string cause = cause_of_outdated_data(c.replica); !cause.empty()) problems->error(where, cause);
  if (const std::string lone = warning_of_lone_cell(c.cell, c.replica); !lone.empty()) problems->warn(where, lone);
  if (lacks_restored_data(c.cell, c.replica)) {
    const bool can_join = c.cell.members.size() > 1;
    can_join ? problems->warn(where, replica::kRestoredWithoutData)
             : problems->error(where, replica::kRestoredWithoutData);
  }
  check_files(c.login, replays_file(c.replica.data_directory), where, problems);
  if (!c.tenants.file.empty()) read_tenants(c.tenants.file, problems);
}

}  // namespace conclave::server
