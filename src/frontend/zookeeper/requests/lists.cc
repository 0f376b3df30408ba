// The part of the pipeline for very long lists. Many clients may ask for one at the same moment, when a node with very
// many children has changed: the loop makes it once for all of them.
#include <optional>

#include "base/probe.h"
#include "frontend/zookeeper/requests/pipeline.h"
#include "frontend/zookeeper/requests/record.h"

namespace conclave::frontend::zookeeper {
namespace {

struct List {
  BytesView path;
  bool watch = false;
  Bytes name;  // with all that changes when the list does
};

// Nothing: the request is for something else, or is refused.
std::optional<List> list_of(wire::OpCode op, BytesView body, const state::Service& state,
                            const state::Identities& who) {
  if (op != wire::OpCode::get_children && op != wire::OpCode::get_children2) return std::nullopt;
  wire::Reader in(body);
  const auto request = in.get<wire::PathWatchRequest>();
  if (!in.ok() || !request.path) return std::nullopt;
  const auto node = state.get(*request.path, who);  // needs what the list needs
  if (!node) return std::nullopt;
  List list{.path = *request.path, .watch = request.watch, .name = {}};
  wire::Writer name(&list.name);
  name.put(static_cast<int32_t>(op));
  name.put(to_wire(node->stat));
  name.put(list.path);
  return list;
}

}  // namespace

bool Pipeline::answer_known_list(const PendingRequest& pending, BytesView body) {
  const state::Service& state = hub_->replica.state();
  const auto list = list_of(pending.op, body, state, hub_->rights_of(client_->identities));
  LongAnswers::Answer rest = list ? hub_->long_answers.find(list->name) : nullptr;
  if (rest == nullptr) return false;
  if (list->watch && !watch(list->path, WatchTable::children)) return false;  // which the usual way tells the client
  if (audit::Log* const log = hub_->settings.audit_log; log != nullptr) {
    record_read(log, pending.op, {client_->session, client_->identities}, wire::ErrorCode::ok, body, state);
  }
  CONCLAVE_PROBE("zookeeper.known-list");
  Bytes* const out = host_->output();
  const size_t start = out->size();
  wire::Writer writer(out);
  writer.put(static_cast<int32_t>(wire::wire_size_min<wire::ReplyHeader>() + rest->size()));
  writer.put(wire::ReplyHeader{.xid = pending.xid, .zxid = reply_zxid(Zxid())});
  replied(pending, out->size() - start + rest->size());
  host_->answered_by(std::move(rest));
  return true;
}

void Pipeline::name_list(wire::OpCode op, BytesView body, const LongAnswers::Answer& answer) {
  if (auto list = list_of(op, body, hub_->replica.state(), hub_->rights_of(client_->identities))) {
    hub_->long_answers.name(std::move(list->name), answer);
  }
}

}  // namespace conclave::frontend::zookeeper
