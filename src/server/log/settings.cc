#include "server/log/settings.h"

namespace conclave::server {

std::vector<settings::Setting> log_section(LogSettings& s) {
  using namespace settings;
  return {
      {"log.level", "", Choice(&s.level), "", "Lowest level to log.", 0, 0, {"debug", "info", "warning", "error"}},
      {"log.file", "", &s.file, "path", "File to append the log to (empty means standard error)."},
  };
}

Places places_of(const LogSettings& log) {
  if (log.file.empty()) return {};
  return {{.kind = Place::Kind::file, .setting = "log.file", .path = log.file, .address = {}}};
}

}  // namespace conclave::server
