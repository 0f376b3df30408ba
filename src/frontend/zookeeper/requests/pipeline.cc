#include "frontend/zookeeper/requests/pipeline.h"

#include <algorithm>

#include "base/codec/frame.h"
#include "base/log.h"
#include "base/plant.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/requests/administration.h"
#include "frontend/zookeeper/requests/handling.h"
#include "frontend/zookeeper/requests/pipeline_link.h"
#include "frontend/zookeeper/requests/record.h"
#include "frontend/zookeeper/watches/event_frame.h"
#include "security/tenants/tenancy.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"

namespace conclave::frontend::zookeeper {
namespace {

using state::kConfigPath;
using wire::ErrorCode;
using wire::OpCode;

OpcodeRow row_in(const wire::Release& release, OpCode op) {
  const bool known = wire::opcode_from_wire(static_cast<int32_t>(op)).has_value();
  const bool needs_multi = op == OpCode::check && wire::check_needs_multi(release);
  return known && !needs_multi ? row_of(op) : OpcodeRow{};
}

// ClickHouse sends the opcodes of its Keeper, 500 and above, if it finds Keeper's system nodes in a copied tree.
std::string_view refusal_of_opcode(OpCode op) {
  const bool of_keeper = static_cast<int32_t>(op) / 100 == 5;
  return of_keeper ? "refused an opcode of ClickHouse Keeper that Conclave does not support: delete "
                     "/keeper/feature_flags and /keeper/api_version so that ClickHouse sends only ZooKeeper requests"
                   : "refused an unsupported opcode";
}

void avoid_quota_error(state::Outcome* outcome) {
  if (outcome->code != state::Code::quota_exceeded) return;
  outcome->code = state::Code::system_error;
  for (state::OpOutcome& op : outcome->ops) {
    if (op.code == state::Code::quota_exceeded) op.code = state::Code::system_error;
  }
}

std::string_view no_room_for_watch(WatchLimit limit) {
  switch (limit) {
    case WatchLimit::bytes:
      return "cannot add a watch: the total size of watches has reached the limit clients.watch_bytes_max";
    case WatchLimit::memory:
      return "cannot add a watch: the memory limit for watches, which is a fraction of memory.bytes, has been reached";
    case WatchLimit::tenant:
      return "cannot add a watch: the client's tenant has reached its limit of watches";
    case WatchLimit::watches_per_watcher:
      break;
  }
  return "cannot add a watch: the client has reached the limit clients.watches_per_connection_max";
}

}  // namespace

Pipeline::Pipeline(Hub* hub, Client* client, ConnectionStatistics* statistics, PipelineHost* host)
    : hub_(hub),
      client_(client),
      statistics_(statistics),
      host_(host),
      link_(new Link{.pipeline = this}),
      backup_(hub->replica, hub->settings.audit_log) {}

Pipeline::~Pipeline() {
  hub_->statistics.outstanding -= outstanding();
  hub_->identity_memory.remove(identity_bytes_);
  count_unanswered();
  take_reading();
  take_decoding();
  // The replica still holds the writes of a client that did not wait for their replies.
  link_->when_released =
      hub_->alive.guard([hub = hub_, bytes = pending_.memory()] { hub->buffers.remove_in_flight(bytes); });
  link_->pipeline = nullptr;
  LinkRef::release(link_);
}

bool Pipeline::full() const {
  const Limits& limits = hub_->settings.limits;
  if (outstanding() == 0) return logging_in_ || is_reading();
  return logging_in_ || decoding_ != nullptr || outstanding() >= limits.outstanding_requests_max ||
         queued_bytes() >= limits.outstanding_bytes_max || pending_.long_reads_weight() >= kLongReadWeightMax ||
         hub_->buffers.in_flight() >= hub_->buffers.request_bytes_max();
}

// --- requests

void Pipeline::on_request(BytesView message, Instant received, ErrorCode refused) {
  if (closing_ || closed_) return;
  wire::Reader in(message);
  const auto header = in.get<wire::RequestHeader>();
  if (!in.ok()) {
    closed_ = true;
    return host_->drop("the request header is truncated");
  }
  // It began when the cell had more members, and would not outlive a restart of this last one.
  if (client_->local && !client_->read_only && hub_->replica.alone()) upgrade_session();
  const BytesView body = in.rest();
  const OpcodeRow row = row_in(hub_->settings.release, header.op);
  if (row.handling == Handling::auth) return authenticate_now(header.xid, &in, received);
  if (row.handling == Handling::sasl) return answer_sasl_now(header.xid, &in, received);
  if (!is_let_in(client_->identities, hub_->settings.login)) return refuse_stranger(header, received);
  if (parting_ != nullptr && row.handling != Handling::ping && row.handling != Handling::read) {
    closed_ = true;
    return host_->drop("this replica has left the cell");
  }
  if (client_->read_only && !row.read_only && row.handling != Handling::deny) {
    return answer_or_queue(header, ErrorCode::not_read_only, {}, received);
  }
  if (refused != ErrorCode::ok && row.handling != Handling::deny) return answer_or_queue(header, refused, {}, received);
  switch (row.handling) {
    case Handling::auth:
    case Handling::sasl:
      return;  // above
    case Handling::ping:
    case Handling::read:
      return answer_or_queue(header, ErrorCode::ok, body, received);
    case Handling::write:
      return start_write(header, &in, body, received);
    case Handling::sync:
      return start_sync(header, body, received);
    case Handling::close_session:
      return start_close(header, received);
    case Handling::reconfig:
      if (!hub_->settings.reconfig_enabled) {
        return answer_or_queue(header, ErrorCode::reconfig_disabled, {}, received);
      }
      return start_reconfig(header, body, received);
    case Handling::change_cell:
      return start_cell_change(header, body, received);
    case Handling::backup:
      return start_backup(header, body, received);
    case Handling::transfer:
      return answer_or_queue(header, transfer_mastership(*hub_, client_->identities, body), {}, received);
    case Handling::refuse:
      return answer_or_queue(header, ErrorCode::bad_arguments, {}, received);
    case Handling::deny:
      closing_ = true;
      if (const auto left_out = hub_->refusals.admit(Refusal::opcode, received)) {
        log::info("zookeeper", refusal_of_opcode(header.op),
                  {{"opcode", static_cast<int32_t>(header.op)},
                   {"session", client_->session.value},
                   {"left_out", *left_out}});
      }
      return answer_or_queue(header, ErrorCode::unimplemented, {}, received);
  }
}

PendingRequest Pipeline::pending_of(const wire::RequestHeader& header, BytesView body, Instant received) {
  PendingRequest pending;
  pending.xid = header.xid;
  pending.op = header.op;
  pending.received = received;
  pending.bytes = body.size();
  return pending;
}

void Pipeline::answer_or_queue(const wire::RequestHeader& header, ErrorCode refused, BytesView body, Instant received) {
  PendingRequest pending = pending_of(header, body, received);
  pending.refused = refused;
  if (outstanding() > 0 && !CONCLAVE_PLANT(reply_overtakes)) {
    pending.body = Bytes(body);
    expect(std::move(pending));
  } else if (refused == ErrorCode::ok) {
    answer_read(pending, body);
  } else {
    answer(pending);
  }
}

void Pipeline::start_write(const wire::RequestHeader& header, wire::Reader* in, BytesView body, Instant received) {
  if (header.op == OpCode::multi && body.size() > kLongMultiBytes) return start_long_multi(header, body, received);
  auto write = read_write(header.op, hub_->settings.release, in);
  if (!write) return answer_or_queue(header, write.error(), {}, received);
  submit_write(header, &*write, body, received);
}

void Pipeline::submit_write(const wire::RequestHeader& header, Write* write, BytesView body, Instant received) {
  if (client_->local) {
    if (const ErrorCode code = prepare_local(*write); code != ErrorCode::ok) {
      return answer_or_queue(header, code, {}, received);
    }
  }
  PendingRequest pending = pending_of(header, body, received);
  pending.ready = false;
  pending.bytes += identity_bytes_;
  pending.ops = std::move(write->ops);
  if (header.op == OpCode::check) pending.body = Bytes(body);
  submit(std::move(pending),
         {.session = client_->session, .identities = client_->identities, .body = std::move(write->body)});
}

// A local session is not in the log: its writes carry no session. So they may own no ephemeral node, unless the session
// is made a global one first, and must not pass for the cell's own writes of its configuration.
ErrorCode Pipeline::prepare_local(const Write& write) {
  if (sets_configuration(write.body)) return ErrorCode::no_auth;
  if (!write.makes_ephemeral) return ErrorCode::ok;
  if (!hub_->settings.local_sessions_upgrading_enabled) return ErrorCode::ephemeral_on_local_session;
  upgrade_session();
  return ErrorCode::ok;
}

void Pipeline::upgrade_session() {
  const LocalSessions::Session* local = hub_->local_sessions.find(client_->session);
  const int64_t timeout_ms = local != nullptr ? local->timeout_ms : hub_->settings.session_timeout_max_ms;
  hub_->replica.submit_with_timeout(state::Request{.session = client_->session,
                                                   .identities = {},
                                                   .body = state::CreateSessionRequest{.id = client_->session,
                                                                                       .password = client_->password,
                                                                                       .timeout_ms = timeout_ms}},
                                    client_->master_timeout, [link = LinkRef(link_)](const replica::Reply& reply) {
                                      Pipeline* self = link.pipeline();
                                      if (self == nullptr || self->closed_ || reply.outcome.code == state::Code::ok)
                                        return;
                                      self->closed_ = true;
                                      self->host_->drop("the local session could not be upgraded to a global session");
                                    });
  hub_->local_sessions.remove(client_->session);
  client_->local = false;
}

void Pipeline::start_sync(const wire::RequestHeader& header, BytesView body, Instant received) {
  wire::Reader in(body);
  const auto request = in.get<wire::PathRequest>();
  if (!in.ok()) return answer_or_queue(header, ErrorCode::marshalling_error, {}, received);
  if (request.path && request.path->ends_with(wire::kMarkEphemerals)) client_->marks_ephemerals = true;
  PendingRequest pending = pending_of(header, body, received);
  pending.ready = false;
  pending.body = Bytes(body);
  pending.barrier = true;
  const uint64_t number = expect(std::move(pending));
  hub_->replica.sync_with_timeout(client_->master_timeout, completion(number));
}

void Pipeline::start_close(const wire::RequestHeader& header, Instant received) {
  closing_ = true;
  PendingRequest pending = pending_of(header, {}, received);
  if (client_->local || client_->read_only) {
    hub_->local_sessions.remove(client_->session);
    if (outstanding() == 0) return answer(pending);
    expect(std::move(pending));
    return;
  }
  pending.ready = false;
  submit(std::move(pending), {.session = client_->session, .identities = {}, .body = state::CloseSessionRequest{}});
}

void Pipeline::start_backup(const wire::RequestHeader& header, BytesView body, Instant received) {
  PendingRequest pending = pending_of(header, body, received);
  pending.ready = false;
  const uint64_t number = expect(std::move(pending));
  backup_.answer(client_->identities, body, [link = LinkRef(link_), number](ErrorCode refused, Bytes reply) {
    Pipeline* self = link.pipeline();
    if (self == nullptr || self->closed_) return;
    PendingRequest& answered = self->pending_.at(number);
    answered.refused = refused;
    answered.body = std::move(reply);
    answered.ready = true;
    self->drain();
  });
}

// --- the queue

uint64_t Pipeline::expect(PendingRequest&& pending) {
  ++hub_->statistics.outstanding;
  hub_->buffers.add_in_flight(PendingRequests::memory_of(pending));
  return pending_.add(std::move(pending));
}

void Pipeline::submit(PendingRequest&& pending, state::Request request) {
  if (client_->local) {
    request.session = SessionId();
    name_local_session(client_->session, &request.identities);
  }
  if (pending_.has_sync()) {
    pending.held = std::make_unique<state::Request>(std::move(request));
    expect(std::move(pending));
    return;
  }
  const uint64_t number = expect(std::move(pending));
  hub_->replica.submit_with_timeout(std::move(request), client_->master_timeout, completion(number));
}

replica::Completion Pipeline::completion(uint64_t number) {
  return [link = LinkRef(link_), number](replica::Reply reply) {
    if (Pipeline* self = link.pipeline(); self != nullptr) self->on_complete(number, std::move(reply));
  };
}

void Pipeline::on_complete(uint64_t number, replica::Reply reply) {
  if (closed_) return;
  PendingRequest& pending = pending_.at(number);
  pending.reply = std::move(reply);
  if (!hub_->settings.quota_error) avoid_quota_error(&pending.reply.outcome);
  pending.ready = true;
  drain();
}

void Pipeline::drain() {
  bool any = false, synced = false;
  while (!closed_ && pending_.front_is_ready()) {
    PendingRequest pending = pending_.take_front();
    --hub_->statistics.outstanding;
    hub_->buffers.remove_in_flight(PendingRequests::memory_of(pending));
    if (std::exchange(any, true)) hub_->jobs.charge(cost::kUpdate);
    synced |= pending.barrier;
    pending.ops.size() > kLongMultiResults ? answer_long_multi(pending) : answer(pending);
  }
  if (closed_ || !any) return;
  if (synced) {
    pending_.let_go([this](state::Request request, uint64_t number) {
      hub_->replica.submit_with_timeout(std::move(request), client_->master_timeout, completion(number));
    });
  }
  host_->progressed();
}

// --- answers

void Pipeline::answer(const PendingRequest& pending) {
  if (pending.refused != ErrorCode::ok) {
    record_refusal(hub_->settings.audit_log, pending.op, {client_->session, client_->identities}, pending.refused);
    if (row_in(hub_->settings.release, pending.op).handling != Handling::deny)
      return send_header(pending, pending.refused);
    put_reply(pending.op, pending.received,
              {.xid = pending.xid, .zxid = wire::kNotificationZxid, .error = pending.refused});
    closed_ = true;
    return host_->finish("unsupported opcode");
  }
  switch (row_of(pending.op).handling) {
    case Handling::ping:
    case Handling::read:
      host_->room(/*recheck=*/true);
      return answer_read(pending, pending.body);
    case Handling::backup:
    case Handling::transfer:
      return send_header(pending, ErrorCode::ok, pending.body);
    case Handling::close_session:
      if (drop_if_unknown(pending)) return;
      record(hub_->settings.audit_log, audit::Operation::close_session, {client_->session, client_->identities}, {});
      send_header(pending, ErrorCode::ok);
      closed_ = true;
      return host_->finish("the client closed its session");
    default:
      return pending.reply.last ? answer_last(pending) : answer_write(pending);
  }
}

void Pipeline::answer_read(const PendingRequest& pending, BytesView body) {
  if (pending.op == OpCode::ping || pending.op == OpCode::transfer) return send_header(pending, ErrorCode::ok);
  if (parting_ != nullptr && answer_parting(pending, body)) return;
  if (Bytes reply; pending.op == OpCode::finish) {
    const ErrorCode code = answer_finish(*hub_, client_->identities, body, &reply);
    return send_header(pending, code, reply);
  }
  const bool may_have_to_wait = pending.op == OpCode::get_data && host_->lacks_memory() && outstanding() == 0;
  if (long_read_weight(pending) > 0 || may_have_to_wait) return start_long_read(pending, body);
  reply_to_read(pending, body, nullptr);
}

void Pipeline::reply_to_read(const PendingRequest& pending, BytesView body, std::unique_ptr<LongRead> prepared) {
  Bytes* out = host_->output();
  const size_t start = out->size();
  FrameWriter frame(out);
  wire::Writer writer(out);
  writer.put(wire::ReplyHeader{.xid = pending.xid, .zxid = reply_zxid(Zxid())});
  wire::Reader in(body);
  ReplyTail tail;
  ErrorCode code = prepared != nullptr ? prepared->code() : run_read(pending.op, &in, read_context(), &writer, &tail);
  if (prepared != nullptr) {
    tail.bytes = prepared->size();
    tail.answer = std::move(prepared);
  }
  if (code == ErrorCode::quota_exceeded) {
    // Too many watches. No client expects an error here, and some continue as if they had the watch.
    count_call(pending.op, code, pending.received);
    frame.cancel();
    closed_ = true;
    return host_->drop(no_room_for_watch(hub_->watches.limit_met()));
  }
  if (frame.message_bytes() + tail.bytes > hub_->settings.limits.answer_bytes_max) {
    code = ErrorCode::marshalling_error;
    if (const auto left_out = hub_->refusals.admit(Refusal::too_long, hub_->clock.now())) {
      log::info("zookeeper", "a response exceeds the maximum size of the protocol",
                {{"operation", to_string(pending.op)}, {"left_out", *left_out}});
    }
  }
  if (audit::Log* const log = hub_->settings.audit_log; log != nullptr) [[unlikely]] {
    record_read(log, pending.op, {client_->session, client_->identities}, code, body);
  }
  if (code != ErrorCode::ok) {
    frame.cancel();
    return send_header(pending, code);
  }
  frame.finish(tail.bytes);
  replied(pending, ErrorCode::ok, out->size() - start + tail.bytes);
  if (tail.bytes > 0) host_->answered_by(std::move(tail.answer));
}

// Both are errors of the connection, not of the request: the client must come again to learn what became of it.
bool Pipeline::drop_if_unknown(const PendingRequest& pending) {
  const state::Code code = pending.reply.outcome.code;
  if (code != state::Code::connection_loss && code != state::Code::session_moved) return false;
  count_call(pending.op, to_wire(code), pending.received);
  closed_ = true;
  host_->drop(code == state::Code::session_moved ? "the session moved to another replica"
                                                 : "lost contact with the master while requests were in flight");
  return true;
}

void Pipeline::answer_write(const PendingRequest& pending) {
  if (drop_if_unknown(pending)) return;
  const state::Outcome& outcome = pending.reply.outcome;
  const bool parts = pending.op == OpCode::multi && !outcome.ops.empty();
  if (outcome.code != state::Code::ok && !parts) {
    const ErrorCode code = to_wire(outcome.code);
    return send_header(pending, pending.op == OpCode::reconfig ? first_fault(code, pending.body) : code);
  }

  Bytes* out = host_->output();
  const size_t start = out->size();
  FrameWriter frame(out);
  wire::Writer writer(out);
  writer.put(wire::ReplyHeader{.xid = pending.xid, .zxid = reply_zxid(pending.reply.zxid)});
  if (pending.op == OpCode::sync) {
    wire::Reader in(pending.body);
    writer.put(in.get<wire::PathRequest>().path);  // null comes back as null
  } else if (pending.op == OpCode::reconfig) {
    const auto config = hub_->replica.state().get(std::string(kConfigPath), state::super_identities());
    const state::OpOutcome& set = outcome.ops.front();
    const BytesView members = pending.reply.last ? BytesView(set.path) : config ? config->data : BytesView();
    write_members(pending.op, members, to_wire(set.stat), hub_->settings.standalone_enabled, &writer);
  } else {
    state::Stat checked;
    if (pending.op == OpCode::check) {
      wire::Reader in(pending.body);
      checked =
          hub_->replica.state().stat(in.get<wire::CheckVersionRequest>().path, client_->identities).value_or(checked);
    }
    write_outcome(pending.op, pending.ops, outcome, checked, &writer);
  }
  frame.finish();
  // A multi that has failed reports its error in the body.
  replied(pending, to_wire(outcome.code), out->size() - start);
}

void Pipeline::send_header(const PendingRequest& pending, ErrorCode error, BytesView body) {
  Bytes* out = host_->output();
  const size_t start = out->size();
  FrameWriter frame(out);
  wire::Writer(out).put(wire::ReplyHeader{.xid = pending.xid, .zxid = reply_zxid(pending.reply.zxid), .error = error});
  out->append(body);
  frame.finish();
  replied(pending, error, out->size() - start);
}

Zxid Pipeline::reply_zxid(Zxid at_least) {
  zxid_sent_ = std::max({zxid_sent_, at_least, hub_->replica.state().last_zxid()});
  return zxid_sent_;
}

// --- watches

tenants::Tenant* Pipeline::tenant_of(std::string_view path) const {
  return client_->tenancy == nullptr ? nullptr : client_->tenancy->tenant_of(client_->identities, path);
}

bool Pipeline::watch(std::string_view path, WatchTable table) {
  if (outstanding() > 0 && CONCLAVE_PLANT(watch_lost_when_busy)) return true;
  return hub_->watches.add(client_->number, path, table, tenant_of(path));
}
bool Pipeline::watch_persistent(std::string_view path, PersistentMode mode) {
  return hub_->watches.add_persistent(client_->number, path, mode, tenant_of(path));
}
bool Pipeline::watches(std::string_view path, WatchScope scope) const {
  return hub_->watches.contains(client_->number, path, scope);
}
bool Pipeline::unwatch(std::string_view path, WatchScope scope) {
  return hub_->watches.remove(client_->number, path, scope);
}
std::optional<CellId> Pipeline::follow(std::string_view path) {
  return hub_->followers.add(client_->number, path) ? std::optional(hub_->replica.cell()) : std::nullopt;
}
void Pipeline::notify(WatchEvent event, std::string_view path) {
  ++hub_->statistics.watch_events;
  write_event(event, path, wire::kNotificationZxid, host_->output());
}

}  // namespace conclave::frontend::zookeeper
