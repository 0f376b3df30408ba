#include "server/tenants/part.h"

#include <fmt/format.h>
#include <optional>
#include <string>

#include "base/log.h"
#include "server/tenants/file.h"

namespace conclave::server {
namespace {

Result<std::vector<tenants::Definition>> load_tenants(const std::string& path) {
  settings::Problems problems;
  auto definitions = read_tenants(path, &problems);
  std::string errors;
  for (const settings::Problem& problem : problems.sorted()) {
    if (problem.severity == settings::Problem::Severity::warning) {
      log::warning("tenants", to_string(problem));
    } else {
      errors += (errors.empty() ? "" : "; ") + to_string(problem);
    }
  }
  if (!errors.empty()) return fail(ErrorKind::invalid_argument, std::move(errors));
  return definitions;
}

}  // namespace

TenantsPart::TenantsPart(const TenantsSettings& settings, os::World& world, ReplicaPart& replica,
                         std::shared_ptr<const WriteRefusals> refusals)
    : settings_(settings),
      replica_(replica),
      refusals_(std::move(refusals)),
      tenants_(settings.file.empty() ? nullptr : std::make_shared<tenants::Tenants>()),
      file_(world.loop(), world.env().snapshot_worker, {settings.file},
            [path = settings.file] { return load_tenants(path); }) {}

Result<> TenantsPart::start() {
  if (tenants_ == nullptr) return {};
  auto definitions = file_.read();
  if (!definitions) return std::unexpected(definitions.error());
  use(*std::move(definitions));
  file_.watch([this](std::optional<Result<Definitions>> read) {
    if (!read) return;
    if (*read) return use(**std::move(read));
    log::error("tenants", "the file of tenants cannot be used: the limits stay as they were",
               {{"reason", read->error().message}});
  });
  return {};
}

void TenantsPart::use(Definitions definitions) {
  log::info("tenants", "the limits of tenants are in force",
            {{"file", settings_.file}, {"tenants", definitions.size()}});
  tenants_->define(std::move(definitions));
  replica_.replica().limit_subtrees(tenants_->subtree_limits());
}

std::vector<PartFigures> TenantsPart::figures() const {
  if (tenants_ == nullptr) return {};
  std::vector<PartFigures> all;
  const auto add = [&](PartFigures::Kind kind, std::string_view name, std::string_view help, const auto& value_of) {
    for (const tenants::Tenant* const tenant : tenants_->defined()) {
      all.push_back({.kind = kind,
                     .help = help,
                     .figures = {{name, value_of(*tenant)}},
                     .in_mntr = false,
                     .labels = fmt::format("tenant=\"{}\"", tenant->definition.name)});
    }
  };
  using enum PartFigures::Kind;
  using tenants::Tenant;
  add(gauge, "tenant_sessions", "Sessions of the tenant at this replica",
      [](const Tenant& t) { return t.usage.sessions; });
  add(gauge, "tenant_watches", "Its watches and handles here", [](const Tenant& t) { return t.usage.watches; });
  add(gauge, "tenant_bytes", "Bytes stored in its subtrees",
      [this](const Tenant& t) { return replica_.replica().state().subtree_bytes(t.definition.name); });
  add(counter, "tenant_operations", "Its operations here", [](const Tenant& t) { return t.usage.operations; });
  add(counter, "tenant_traffic_bytes", "Bytes of its requests and answers",
      [](const Tenant& t) { return t.usage.traffic_bytes; });
  add(counter, "tenant_delayed", "Its requests that had to wait", [](const Tenant& t) { return t.usage.delayed; });
  add(counter, "tenant_refused", "Its requests that were refused for a limit of sessions, watches or bytes",
      [this](const Tenant& t) { return t.usage.refused + refusals_->count(t.definition.name); });
  return all;
}

}  // namespace conclave::server
