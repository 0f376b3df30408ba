// The audit log of a server: takes records on the loop and writes them on a thread of its own. It never makes the loop
// wait: what finds no room is dropped and counted, and both logs say so.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "base/result.h"
#include "security/audit/filter.h"
#include "security/audit/log.h"
#include "server/audit/entry_text.h"
#include "server/audit/outlet.h"
#include "server/audit/settings.h"

namespace conclave::server {

struct AuditFigures {
  uint64_t written = 0;
  uint64_t dropped = 0;
};

class AuditLog final : public audit::Log {
 public:
  struct Options {
    audit::Filter filter = audit::Filter({}, {});
    AuditForm form = AuditForm::text;
    AuditWriter writer;
    size_t queue_bytes_max = 16 << 20;
    std::chrono::milliseconds flush_timeout{2'000};  // how long the destructor waits for the outlet
  };

  AuditLog(std::unique_ptr<Outlet> outlet, Options options);
  // Writes what is queued, for a while: an outlet that takes nothing does not keep the process from ending.
  ~AuditLog() override;
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // audit::Log
  bool wants(audit::Operation operation, std::string_view node) const override;
  bool wants_range(audit::Operation operation, std::string_view first, std::string_view end) const override;
  void add(audit::Record record) override;

  // What the server itself does.
  void add(audit::Operation operation, audit::Result result);
  // After a log rotation, soon.
  void reopen();
  AuditFigures figures() const;

 private:
  struct Shared;  // with the thread, which may outlive this
  static void run(Shared& shared);

  std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

// Null: none is wanted. REQUIRES: the configuration is validated without errors.
Result<std::unique_ptr<AuditLog>> open_audit_log(const AuditSettings& settings, int64_t replica);

}  // namespace conclave::server
