// Scheduled backups: section backup of a configuration.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/time.h"
#include "server/places.h"
#include "server/replica/settings.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct BackupSettings {
  std::string directory;  // empty: this replica takes no backups
  Duration interval = Duration::seconds(86'400);
  size_t keep = 7;
  Duration archive_interval = Duration::seconds(10);
};

std::vector<settings::Setting> backup_section(BackupSettings& s);
Places places_of(const BackupSettings& backup);
void check(const BackupSettings& backup, const ReplicaSettings& replica, settings::Report& report);

}  // namespace conclave::server
