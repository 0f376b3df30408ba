#include "admin/rollout/state_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"

namespace conclave::cli {
namespace {

std::string or_null(const std::string& text) {
  return text.empty() ? "null" : json_string(printable(text));
}

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : printable(text);
}

}  // namespace

std::string state_text(const rollout::Target& target, const std::vector<rollout::Report>& reports) {
  std::string text = target.version.empty() ? "nothing has been released\n" : target.version + " for all machines\n";
  if (target.is_under_way()) {
    text =
        fmt::format("{} for {} % of the machines, {} for the others\n", target.version, target.percent, target.former);
  }
  if (reports.empty()) return text;
  std::vector<std::vector<std::string>> rows = {{"MACHINE", "TARGET", "IN USE", "FETCHED", "ERROR"}};
  size_t on_target = 0;
  for (const rollout::Report& report : reports) {
    const std::string& wanted = version_for(target, report.machine);
    if (!wanted.empty() && report.version == wanted) ++on_target;
    rows.push_back({or_dash(report.machine), or_dash(wanted), or_dash(report.version),
                    or_dash(fmt::format("{}", fmt::join(report.ready, ","))), or_dash(report.error)});
  }
  return fmt::format("{}{} of {} followers report their target version\n\n{}", text, on_target, reports.size(),
                     columns_text(rows));
}

std::string state_json(const rollout::Target& target, const std::vector<rollout::Report>& reports) {
  std::vector<std::string> machines;
  machines.reserve(reports.size());
  for (const rollout::Report& report : reports) {
    machines.push_back(fmt::format(R"({{"name":{},"target":{},"version":{},"fetched":{},"error":{}}})",
                                   or_null(report.machine), or_null(version_for(target, report.machine)),
                                   or_null(report.version), json_strings(report.ready), or_null(report.error)));
  }
  return fmt::format(R"({{"version":{},"percent":{},"former":{},"machines":[{}]}})"
                     "\n",
                     or_null(target.version), target.percent, or_null(target.former), fmt::join(machines, ","));
}

}  // namespace conclave::cli
