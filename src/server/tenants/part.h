// The tenants of a server: read from their file at the start and when it changes, and given to the replica and to the
// front ends.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "os/world.h"
#include "process/watched_files.h"
#include "security/tenants/tenants.h"
#include "server/memory/refusals.h"
#include "server/part.h"
#include "server/replica/part.h"
#include "server/tenants/metrics.h"
#include "server/tenants/settings.h"

namespace conclave::server {

class TenantsPart final : public Part {
 public:
  // References outlive *this.
  TenantsPart(const TenantsSettings& settings, os::World& world, ReplicaPart& replica,
              std::shared_ptr<const WriteRefusals> refusals);

  Result<> start() override;
  void describe(wire::admin::ReplicaStatus* status) const override { status->note_unusable_file(file_.problem()); }
  // For /metrics; it may be null.
  std::shared_ptr<const std::string> metrics_text() { return metrics_ ? metrics_->text() : nullptr; }

  // For the front ends; null: the server has no file of tenants.
  std::shared_ptr<const tenants::Tenants> tenants() const { return tenants_; }

 private:
  struct Content {
    std::vector<tenants::Definition> definitions;
    bool is_blank = false;
  };
  static Result<Content> load(const std::string& path);
  void renew(Result<Content> read);
  void use(std::vector<tenants::Definition> definitions);

  const TenantsSettings& settings_;
  env::Executor& executor_;
  ReplicaPart& replica_;
  std::shared_ptr<const WriteRefusals> refusals_;
  std::shared_ptr<tenants::Tenants> tenants_;
  std::optional<TenantMetrics> metrics_;
  process::WatchedFiles<Content> file_;
};

}  // namespace conclave::server
