#include "server/audit/recording_replica.h"

#include <string>
#include <utility>

#include "server/audit/request_record.h"

namespace conclave::server {

RecordingReplica::RecordingReplica(replica::ReplicaPort& replica, audit::Log& log) : replica_(replica), log_(log) {
  replica_.add_observer(this);
}

RecordingReplica::~RecordingReplica() {
  replica_.remove_observer(this);
}

void RecordingReplica::submit_with_timeout(state::Request request, Duration master_timeout, replica::Completion done) {
  RequestRecord record(request, log_);
  if (record.empty()) return replica_.submit_with_timeout(std::move(request), master_timeout, std::move(done));
  replica_.submit_with_timeout(
      std::move(request), master_timeout,
      [&log = log_, record = std::move(record), done = std::move(done)](replica::Reply reply) mutable {
        record.finish(reply, log);
        done(std::move(reply));
      });
}

void RecordingReplica::on_applied(const state::Applied& applied) {
  // A session with many ephemeral nodes loses most of them in transactions of the cell itself, before it is closed.
  if (applied.closed_sessions.empty() && applied.session != SessionId()) return;
  for (const state::NodeEvent& event : applied.events) {
    if (event.kind != state::NodeEventKind::deleted || event.owner == SessionId()) continue;
    if (!log_.wants(audit::Operation::end_ephemeral, event.path)) continue;
    log_.add({.operation = audit::Operation::end_ephemeral,
              .session = event.owner,
              .node = std::string(event.path),
              .zxid = applied.zxid});
  }
}

}  // namespace conclave::server
