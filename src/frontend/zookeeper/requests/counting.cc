// The part of the pipeline that counts and times requests for monitoring.
#include "frontend/zookeeper/requests/handling.h"
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {
namespace {

metrics::Labels opcode_labels() {
  using enum wire::OpCode;
  metrics::Labels labels("method", {{create_session, "connect"}});
  for (int32_t number = static_cast<int32_t>(create); number <= INT8_MAX; ++number) {
    if (const auto op = wire::opcode_from_wire(number)) labels.add({*op, to_string(*op)});
  }
  for (const auto op : {close_session, backup, follow, transfer, change_cell, finish}) labels.add({op, to_string(op)});
  return labels;
}

}  // namespace

metrics::CallTable new_call_table() {
  using enum wire::ErrorCode;
  static const metrics::Labels methods = opcode_labels();
  static const metrics::Labels results("code", {{ok, "OK"},
                                                {system_error, "SYSTEM_ERROR"},
                                                {runtime_inconsistency, "RUNTIME_INCONSISTENCY"},
                                                {data_inconsistency, "DATA_INCONSISTENCY"},
                                                {connection_loss, "CONNECTION_LOSS"},
                                                {marshalling_error, "MARSHALLING_ERROR"},
                                                {unimplemented, "UNIMPLEMENTED"},
                                                {operation_timeout, "OPERATION_TIMEOUT"},
                                                {bad_arguments, "BAD_ARGUMENTS"},
                                                {unknown_session, "UNKNOWN_SESSION"},
                                                {new_config_no_quorum, "NEW_CONFIG_NO_QUORUM"},
                                                {reconfig_in_progress, "RECONFIG_IN_PROGRESS"},
                                                {api_error, "API_ERROR"},
                                                {no_node, "NO_NODE"},
                                                {no_auth, "NO_AUTH"},
                                                {bad_version, "BAD_VERSION"},
                                                {no_children_for_ephemerals, "NO_CHILDREN_FOR_EPHEMERALS"},
                                                {node_exists, "NODE_EXISTS"},
                                                {not_empty, "NOT_EMPTY"},
                                                {session_expired, "SESSION_EXPIRED"},
                                                {invalid_callback, "INVALID_CALLBACK"},
                                                {invalid_acl, "INVALID_ACL"},
                                                {auth_failed, "AUTH_FAILED"},
                                                {session_moved, "SESSION_MOVED"},
                                                {not_read_only, "NOT_READ_ONLY"},
                                                {ephemeral_on_local_session, "EPHEMERAL_ON_LOCAL_SESSION"},
                                                {no_watcher, "NO_WATCHER"},
                                                {request_timeout, "REQUEST_TIMEOUT"},
                                                {reconfig_disabled, "RECONFIG_DISABLED"},
                                                {session_closed_require_sasl_auth, "SESSION_CLOSED_REQUIRE_SASL_AUTH"},
                                                {quota_exceeded, "QUOTA_EXCEEDED"},
                                                {throttled_op, "THROTTLED_OP"}});
  return {methods, results};
}

void Pipeline::replied(const PendingRequest& pending, wire::ErrorCode result, size_t frame_bytes) {
  const Instant now = hub_->clock.now();
  const Duration latency = now - pending.received;
  const OpcodeRow row = row_of(pending.op);
  hub_->calls.record(pending.op, result, latency);
  RequestTimes& times = hub_->request_times;
  (is_update(row.handling) ? times.updates : times.reads).add(latency, now);
  hub_->statistics.latencies.add(latency);
  hub_->statistics.responses.add(frame_bytes);
  ++hub_->statistics.sent;
  statistics_->latencies.add(latency);
  ++statistics_->sent;
  statistics_->last_operation = row.letters.empty() ? "NA" : row.letters.data();
  statistics_->last_xid = pending.xid;
  statistics_->last_zxid = zxid_sent_.value;
  statistics_->last_response_ms = now.us / 1000;
  statistics_->last_latency_ms = latency.ms();
}

void Pipeline::count_call(wire::OpCode op, wire::ErrorCode result, Instant received) {
  hub_->calls.record(op, result, hub_->clock.now() - received);
}

// Client libraries report a connection loss for these requests.
void Pipeline::count_unanswered() {
  const auto count = [this, now = hub_->clock.now()](const PendingRequest& request) {
    hub_->calls.record(request.op, wire::ErrorCode::connection_loss, now - request.received);
  };
  for (const PendingRequest& request : pending_.all()) count(request);
  if (reading_ != nullptr) count(reading_->request);
}

}  // namespace conclave::frontend::zookeeper
