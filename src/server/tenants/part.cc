#include "server/tenants/part.h"

#include <fmt/format.h>
#include <optional>
#include <string>

#include "base/log.h"
#include "server/tenants/file.h"

namespace conclave::server {

Result<TenantsPart::Content> TenantsPart::load(const std::string& path) {
  settings::Problems problems;
  Content content;
  content.definitions = read_tenants(path, &problems, &content.is_blank);
  if (content.definitions.empty() && !problems.has_errors()) return content;  // use() or renew() reports it
  std::string errors;
  for (const settings::Problem& problem : problems.sorted()) {
    if (problem.severity == settings::Problem::Severity::warning) {
      log::warning("tenants", to_string(problem));
    } else {
      errors += (errors.empty() ? "" : "; ") + to_string(problem);
    }
  }
  if (!errors.empty()) return fail(ErrorKind::invalid_argument, std::move(errors));
  return content;
}

TenantsPart::TenantsPart(const TenantsSettings& settings, os::World& world, ReplicaPart& replica,
                         std::shared_ptr<const WriteRefusals> refusals)
    : settings_(settings),
      replica_(replica),
      refusals_(std::move(refusals)),
      tenants_(settings.file.empty() ? nullptr : std::make_shared<tenants::Tenants>()),
      file_(world.loop(), world.env().snapshot_worker, {settings.file}, [path = settings.file] { return load(path); }) {
}

Result<> TenantsPart::start() {
  if (tenants_ == nullptr) return {};
  auto content = file_.read();
  if (!content) return std::unexpected(content.error());
  use(std::move(content->definitions));
  file_.watch([this](std::optional<Result<Content>> read) {
    if (read) renew(*std::move(read));
  });
  return {};
}

// An empty file is usually one that is being rewritten, or whose writer has failed.
void TenantsPart::renew(Result<Content> read) {
  if (read && read->is_blank && !tenants_->defined().empty()) {
    read = fail(ErrorKind::invalid_argument,
                settings_.file + " is empty; to remove all tenant limits, leave only a comment in the file");
  }
  if (read) return use(std::move(read->definitions));
  log::error("tenants", "cannot load the tenants file; keeping the previous limits",
             {{"reason", read.error().message}});
}

void TenantsPart::use(std::vector<tenants::Definition> definitions) {
  if (definitions.empty()) {
    log::warning("tenants", "no tenants are defined, so no limits apply", {{"file", settings_.file}});
  } else {
    log::info("tenants", "loaded the tenant limits", {{"file", settings_.file}, {"tenants", definitions.size()}});
  }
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
  add(gauge, "tenant_watches", "Watches and handles of the tenant at this replica",
      [](const Tenant& t) { return t.usage.watches; });
  add(gauge, "tenant_bytes", "Bytes stored in the tenant's subtrees",
      [this](const Tenant& t) { return replica_.replica().state().subtree_bytes(t.definition.name); });
  add(gauge, "tenant_key_bytes", "Bytes stored under the tenant's etcd key prefixes",
      [this](const Tenant& t) { return replica_.replica().state().key_prefix_bytes(t.definition.name); });
  add(counter, "tenant_operations", "Operations that the tenant requested on this replica",
      [](const Tenant& t) { return t.usage.operations; });
  add(counter, "tenant_traffic_bytes", "Bytes of the tenant's requests and responses",
      [](const Tenant& t) { return t.usage.traffic_bytes; });
  add(counter, "tenant_delayed", "Requests of the tenant that were delayed by a rate limit",
      [](const Tenant& t) { return t.usage.delayed; });
  add(counter, "tenant_refused", "Requests of the tenant that were refused by one of its limits",
      [this](const Tenant& t) { return t.usage.refused + refusals_->count(t.definition.name); });
  return all;
}

}  // namespace conclave::server
