// The part of the pipeline for membership changes, and for the answers to clients when this replica is no longer a
// member.
#include <algorithm>

#include "base/log.h"
#include "frontend/zookeeper/requests/handling.h"
#include "frontend/zookeeper/requests/pipeline.h"
#include "frontend/zookeeper/requests/record.h"
#include "frontend/zookeeper/watches/event_frame.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::frontend::zookeeper {

using state::kConfigPath;
using wire::ErrorCode;
using wire::OpCode;

void Pipeline::start_reconfig(const wire::RequestHeader& header, BytesView body, Instant received) {
  wire::Reader in(body);
  auto request = read_reconfig(&in);
  if (!request && request.error().code == ErrorCode::bad_arguments) {
    if (const auto left_out = hub_->refusals.admit(Refusal::reconfig, received)) {
      log::info("zookeeper", "refused a membership change",
                {{"reason", request.error().reason}, {"left_out", *left_out}});
    }
  }
  if (!request) return answer_or_queue(header, first_fault(request.error().code, body), {}, received);
  PendingRequest pending = pending_of(header, body, received);
  pending.ready = false;
  pending.body = Bytes(body);
  submit(std::move(pending),
         {.session = client_->session, .identities = client_->identities, .body = *std::move(request)});
}

// Automatic repair changes the members, so it needs the setting that allows that. Stopping it does not.
void Pipeline::start_cell_change(const wire::RequestHeader& header, BytesView body, Instant received) {
  wire::Reader in(body);
  const BytesView encoded = in.get<wire::ChangeCellRequest>().change;
  const auto change = state::decode_cell_change(encoded);
  if (!in.done() || !change) return answer_or_queue(header, ErrorCode::marshalling_error, {}, received);
  if (change->may_change_members() && !hub_->settings.reconfig_enabled) {
    return answer_or_queue(header, ErrorCode::reconfig_disabled, {}, received);
  }
  PendingRequest pending = pending_of(header, body, received);
  pending.ready = false;
  submit(std::move(pending),
         {.session = client_->session, .identities = client_->identities, .body = state::CellRequest{Bytes(encoded)}});
}

// ZooKeeper looks at the version first, and at the rights last.
ErrorCode Pipeline::first_fault(ErrorCode refused, BytesView body) const {
  if (refused != ErrorCode::no_auth && refused != ErrorCode::bad_arguments) return refused;
  wire::Reader in(body);
  const int64_t version = in.get<wire::ReconfigRequest>().current_config_id;
  if (version == state::kAnyVersion) return refused;
  const auto shown = hub_->replica.state().get(kConfigPath, state::super_identities());
  const auto members = wire::parse_member_config(shown ? shown->data : BytesView());
  return members && static_cast<int64_t>(members->version) != version ? ErrorCode::bad_version : refused;
}

// This replica has left the cell, and does not apply what is answered: the client must go on elsewhere. It tells the
// next server that it has seen all up to this answer: one that may have missed an event gets none.
void Pipeline::answer_last(const PendingRequest& pending) {
  hub_->delivery.catch_up(client_->number);
  const bool missed_nothing =
      pending.op == OpCode::reconfig && pending.reply.zxid.value == hub_->replica.state().last_zxid().value + 1;
  if (hub_->watches.watch_count(client_->number) > 0) {
    if (!missed_nothing) {
      closed_ = true;
      return host_->drop("this replica has left the cell");
    }
    const std::vector<WatcherId>& told = hub_->watches.fire(WatchEvent::data_changed, kConfigPath);
    if (std::ranges::binary_search(told, client_->number)) {
      write_event(WatchEvent::data_changed, kConfigPath, pending.reply.zxid, host_->output());
    }
  }
  answer_write(pending);
  if (missed_nothing && pending.reply.outcome.code == state::Code::ok) {
    // With the new members this state is that of the answer. Many a client reads them next, before it looks for
    // another server.
    const state::OpOutcome& set = pending.reply.outcome.ops.front();
    parting_ = std::make_unique<NewMembers>(NewMembers{.text = set.path, .stat = to_wire(set.stat)});
    return host_->part();
  }
  closed_ = true;
  host_->finish("this replica has left the cell");
}

// True: it was answered, or the connection is over.
bool Pipeline::answer_parting(const PendingRequest& pending, BytesView body) {
  wire::Reader in(body);
  const bool of_one_node = pending.op == OpCode::get_data || pending.op == OpCode::exists ||
                           pending.op == OpCode::get_children || pending.op == OpCode::get_children2;
  const auto path = of_one_node ? in.get<wire::PathWatchRequest>().path : std::nullopt;
  if (of_one_node && path != kConfigPath) return false;
  if (pending.op != OpCode::get_data && pending.op != OpCode::exists) {
    closed_ = true;
    host_->drop("this replica has left the cell");
    return true;
  }
  if (audit::Log* const log = hub_->settings.audit_log; log != nullptr) {
    record_read(log, pending.op, {client_->session, client_->identities}, ErrorCode::ok, body);
  }
  Bytes reply;
  wire::Writer writer(&reply);
  write_members(pending.op, parting_->text, parting_->stat, hub_->settings.standalone_enabled, &writer);
  send_header(pending, ErrorCode::ok, reply);
  return true;
}

}  // namespace conclave::frontend::zookeeper
