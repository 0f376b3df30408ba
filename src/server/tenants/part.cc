#include "server/tenants/part.h"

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
      executor_(world.loop()),
      replica_(replica),
      refusals_(std::move(refusals)),
      tenants_(settings.file.empty() ? nullptr : std::make_shared<tenants::Tenants>()),
      file_(world.loop(), world.env().snapshot_worker, {settings.file}, [path = settings.file] { return load(path); }) {
}

Result<> TenantsPart::start() {
  if (tenants_ == nullptr) return {};
  auto content = file_.read();
  if (!content) return std::unexpected(content.error());
  metrics_.emplace(executor_, *tenants_, replica_.replica().state(), *refusals_);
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
  metrics_->restart();
}

}  // namespace conclave::server
