#include "server/backup/settings.h"

#include <filesystem>
#include <fmt/format.h>
#include <string_view>

#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> backup_section(BackupSettings& s) {
  return {
      {"backup.directory", "", &s.directory, "path",
       "Existing directory for scheduled backups and log archives, which replicas may share (empty means no backups)."},
      {"backup.interval_ms", "", &s.interval, "ms", "Interval between full backups.", 1'000, 31 * settings::kDay},
      {"backup.keep", "", &s.keep, "backups", "Number of verified backups to keep, with the archives since the oldest.",
       1, 10'000},
      {"backup.archive_interval_ms", "", &s.archive_interval, "ms",
       "Interval at which new log entries are archived for point-in-time recovery.", 100, 300'000},
  };
}

// The directory is never created: if its file system is not mounted, the backups would go to the local disk.
Places places_of(const BackupSettings& backup) {
  if (backup.directory.empty()) return {};
  return {{.kind = Place::Kind::existing_directory,
           .setting = "backup.directory",
           .path = backup.directory,
           .address = {}}};
}

void check(const BackupSettings& backup, const ReplicaSettings& replica, settings::Report& report) {
  for (const std::string_view name : {"backup.interval_ms", "backup.keep", "backup.archive_interval_ms"}) {
    if (report.given("backup.directory") || !report.given(name)) continue;
    report.warn(name, fmt::format("this setting has no effect unless {} is set", report.name("backup.directory")));
  }
  const auto with_slash = [](const std::string& path) {
    return (std::filesystem::path(path) / "").lexically_normal().string();
  };
  if (backup.directory.empty() || replica.data_directory.empty()) return;
  if (with_slash(backup.directory).starts_with(with_slash(replica.data_directory))) {
    report.warn("backup.directory", "the backups are inside the data directory, and would be lost with it");
  }
}

}  // namespace conclave::server
