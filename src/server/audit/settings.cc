#include "server/audit/settings.h"

#include <fmt/format.h>
#include <string_view>

#include "base/printing/printable.h"
#include "security/audit/record.h"
#include "server/literal_names.h"
#include "settings/ranges.h"

namespace conclave::server {

std::vector<settings::Setting> audit_section(AuditSettings& s) {
  using namespace settings;
  return {
      {"audit.enabled", "audit.enable", &s.enabled, "", "Write an audit log."},
      {"audit.file", "", &s.file, "path", "File to append the audit log to (empty means standard output)."},
      {"audit.journal", "", &s.journal, "",
       "Send the audit log to the systemd journal, under the identifier `conclave-audit`."},
      {"audit.format", "", &s.format, "", "Audit log format; JSON has more details.", 0, 0, {"text", "json"}},
      {"audit.operations", "", &s.operations, "operations",
       "Operations to audit (empty means all except reads; `*` includes reads)."},
      {"audit.subtrees", "", &s.subtrees, "paths", "Subtrees to audit node and key operations in (empty means all)."},
      {"audit.queue_bytes_max", "", &s.queue_bytes_max, "bytes",
       "Maximum size of the audit record queue. Records that overflow the queue are dropped and counted.", kMiB,
       4'096 * kMiB},
  };
}

Places places_of(const AuditSettings& audit) {
  if (!audit.enabled || audit.file.empty()) return {};
  return {{.kind = Place::Kind::file, .setting = "audit.file", .path = audit.file, .address = {}}};
}

// A misspelled operation would silently not be recorded.
void check(const AuditSettings& audit, settings::Report& report) {
  for (const std::string_view name : {"audit.file", "audit.journal", "audit.operations", "audit.subtrees"}) {
    if (audit.enabled || !report.given(name)) continue;
    report.warn(name, fmt::format("this setting has no effect unless {} is true", report.name("audit.enabled")));
  }
  for (const std::string& name : audit.operations) {
    if (name == "*" || conclave::audit::parse_operation(name)) continue;
    std::string known;
    for (size_t i = 0; i < conclave::audit::kOperations; ++i) {
      known += fmt::format("{}{}", i == 0 ? "" : ", ", to_string(static_cast<conclave::audit::Operation>(i)));
    }
    report.error("audit.operations", fmt::format("the operation \"{}\" is not one of {}", name, known));
  }
  for (const std::string& path : audit.subtrees) {
    if (!path.starts_with('/'))
      report.error("audit.subtrees", fmt::format("the subtree path \"{}\" does not begin with /", path));
    if (const std::string_view doubt = doubt_about_subtree(path); !doubt.empty()) {
      report.warn("audit.subtrees",
                  fmt::format("the subtree path \"{}\" probably matches no node; {}", printable(path), doubt));
    }
  }
  if (audit.journal && !audit.file.empty()) {
    report.error(report.given_of({"audit.file", "audit.journal"}),
                 "the audit log can go to the systemd journal or to a file, but not to both");
  }
}

}  // namespace conclave::server
