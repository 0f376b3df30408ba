#include "server/audit/part.h"

#include <utility>

namespace conclave::server {

Result<> AuditPart::start() {
  auto log = open_audit_log(settings_, replica_);
  if (!log) return std::unexpected(log.error());
  log_ = *std::move(log);
  return {};
}

void AuditPart::reload() {
  if (log_ != nullptr) log_->reopen();
}

void AuditPart::leave(const std::function<void()>& done) {
  record(audit::Operation::server_stop, audit::Result::invoked);
  done();
}

void AuditPart::abandon(bool started) {
  record(started ? audit::Operation::server_stop : audit::Operation::server_start, audit::Result::failure);
}

std::vector<PartFigures> AuditPart::figures() const {
  if (log_ == nullptr) return {};
  const AuditFigures figures = log_->figures();
  return {{.kind = PartFigures::Kind::counter,
           .help = "Audit records written",
           .figures = {{"audit_written", figures.written}},
           .in_mntr = false},
          {.kind = PartFigures::Kind::counter,
           .help = "Audit records dropped",
           .figures = {{"audit_dropped", figures.dropped}},
           .in_mntr = false}};
}

void AuditPart::record(audit::Operation operation, audit::Result result) {
  if (log_ != nullptr) log_->add(operation, result);
}

}  // namespace conclave::server
