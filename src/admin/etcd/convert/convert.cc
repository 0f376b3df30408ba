#include "admin/etcd/convert/convert.h"

#include <filesystem>
#include <fmt/format.h>
#include <utility>

#include "admin/etcd/convert/parts.h"
#include "base/printing/printable.h"
#include "server/configuration.h"

namespace conclave::cli::etcd_convert {
namespace {

// etcd's directory is the way back, and tools such as `kubeadm reset` delete everything in it.
void choose_directory(Conversion& c, std::string directory, bool starts_empty, const OwnMember& self) {
  if (directory.empty()) {
    directory =
        self.place_on_host == 0 ? "/var/lib/conclave" : fmt::format("/var/lib/conclave-{}", self.place_on_host + 1);
  }
  const auto normal = [](const std::string& path) {
    return std::filesystem::path(path + "/").lexically_normal().string();
  };
  for (const char* const name : {"data-dir", "wal-dir"}) {
    if (c.peek(name).empty() || !normal(directory).starts_with(normal(c.peek(name)))) continue;
    c.error(name, "the replica's data must be outside this directory: choose another one with --data-directory");
  }
  c.set_text("replica.data_directory", directory);
  if (starts_empty) return c.warn("data-dir", fmt::format("the cell starts in {} without keys or users", directory));
  c.warn("data-dir",
         fmt::format("the cell starts in {}, and refuses clients until `conclave etcd import` has run", directory));
}

void use_directories(Conversion& c, const std::string& data, const Placement& placement) {
  for (const char* const name : {"data-dir", "wal-dir", "force-new-cluster"}) c.text(name);
  c.set_text("replica.data_directory", data);
  if (!placement.journal_directory.empty()) c.set_text("replica.journal_directory", placement.journal_directory);
  if (c.boolean("enable-v2"))
    c.require_consent("enable-v2", "the cell has no v2 API, and the v2 keys are not carried over");
}

// Applies the server's own checks, except those of files and ports, which may belong to another machine.
void check_result(const std::string& toml, const settings::FileReader& read, settings::Problems* problems) {
  const std::string name = "the converted configuration";
  settings::Problems found;
  server::load_toml(
      name, [&](const std::string& path) { return path == name ? Result<std::string>(toml) : read(path); }, &found);
  for (const settings::Problem& problem : found.sorted()) problems->add({problem.severity, {}, problem.reason});
}

std::string toml_of(const Options& options, const settings::FileReader& read, settings::Problems* problems) {
  GivenSettings given = read_sources(options.sources, read, problems);
  if (problems->has_errors()) return {};
  if (given.empty() && !options.placement) {
    problems->error({},
                    "no etcd setting was found: give --config-file, --env-file, ETCD_* variables, or flags after --. "
                    "For etcd's defaults, add -- --name=default");
    return {};
  }
  Conversion c(std::move(given), options.ignored, options.placement.has_value(), problems);
  if (c.text("proxy", "off") != "off") c.error("proxy", "this is the configuration of a v2 proxy, not of a member");
  const OwnMember self = options.placement ? place_members(c, *options.placement) : convert_members(c, options.members);
  options.placement ? use_directories(c, options.data_directory, *options.placement)
                    : choose_directory(c, options.data_directory, options.starts_empty, self);
  convert_security(c, convert_listeners(c, self), self);
  if (!options.placement && !options.starts_empty) c.set_toml("etcd.await_import", "true");
  convert_tuning(c);
  c.report_unused();
  if (!problems->has_errors()) check_result(c.toml(), read, problems);
  return c.toml();
}

}  // namespace

Result<MemberSettings> read_member_settings(const Sources& sources, const settings::FileReader& read) {
  settings::Problems problems;
  Conversion c(read_sources(sources, read, &problems), {}, /*is_for_server=*/true, &problems);
  MemberSettings member{.name = c.text("name", "default"), .wal_dir = c.text("wal-dir")};
  member.data_dir = c.text("data-dir", member.name + ".etcd");
  for (const Url& url : c.urls("advertise-client-urls", "http://localhost:2379")) {
    member.client_urls += (member.client_urls.empty() ? "" : ",") + url.text();
  }
  member.forces_new_cluster = c.boolean("force-new-cluster");
  constexpr uint64_t kDefaultQuota = uint64_t{2} << 30;
  const int64_t quota = c.number("quota-backend-bytes");
  member.quota_bytes = quota < 0 ? UINT64_MAX : quota == 0 ? kDefaultQuota : static_cast<uint64_t>(quota);
  read_initial_cluster(c, &member);
  std::string errors;
  for (const settings::Problem& problem : problems.sorted()) {
    if (problem.severity == settings::Problem::Severity::error) errors += printable(to_string(problem)) + '\n';
  }
  if (errors.empty()) return member;
  errors.pop_back();
  return fail(ErrorKind::invalid_argument, errors);
}

Converted convert(const Options& options, const settings::FileReader& read) {
  settings::Problems problems;
  const std::string toml = toml_of(options, read, &problems);
  Converted result;
  for (const settings::Problem& problem : problems.sorted()) {
    if (problems.has_errors() && problem.severity == settings::Problem::Severity::warning) continue;
    result.lines.push_back(printable(to_string(problem)));
  }
  if (problems.has_errors()) return result;
  result.toml = "# Written by `conclave etcd convert`.\n";
  for (const std::string& line : result.lines) result.toml += fmt::format("# {}\n", line);
  result.toml += toml;
  return result;
}

}  // namespace conclave::cli::etcd_convert
