#include "frontend/zookeeper/requests/reads.h"

#include <algorithm>
#include <optional>

#include "base/crypto/cell_uid.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/requests/node_writer.h"
#include "frontend/zookeeper/requests/translate.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"
#include "wire/zookeeper/published_members.h"
#include "wire/zookeeper/replies.h"
#include "wire/zookeeper/requests.h"

namespace conclave::frontend::zookeeper {
namespace {

using NodePart = state::FrozenNode::Part;
using wire::ErrorCode;
using wire::OpCode;

// Registers the watch of a read that has succeeded.
ErrorCode watched(bool wanted, std::string_view path, WatchTable table, const ReadContext& reader) {
  if (!wanted || reader.watches.watch(path, table)) return ErrorCode::ok;
  return ErrorCode::quota_exceeded;
}

class NodeAnswer final : public LongAnswer {
 public:
  static ReplyTail of(std::unique_ptr<state::FrozenNode> node, NodePart part, const std::optional<wire::Stat>& stat) {
    auto answer = std::make_unique<NodeAnswer>(std::move(node), part, stat);
    const size_t bytes = answer->writer_.size();
    return {std::move(answer), bytes};
  }
  NodeAnswer(std::unique_ptr<state::FrozenNode> node, NodePart part, const std::optional<wire::Stat>& stat)
      : node_(std::move(node)), writer_(*node_, part, stat) {}

  Left write(size_t size, Budget& budget, Bytes* out) override { return writer_.write(size, budget, out); }
  size_t count_bytes(Budget&) const override { return node_->bytes(); }

 private:
  const std::unique_ptr<state::FrozenNode> node_;
  NodeWriter writer_;
};

// A read of one node whose path was not null.
struct NodeRead {
  BytesView path;
  bool watch = false;
};

ErrorCode exists(const NodeRead& request, const ReadContext& reader, wire::Writer* out) {
  if (request.path.find('\0') != BytesView::npos) return ErrorCode::bad_arguments;
  const auto stat = reader.state.stat(request.path, reader.who);
  if (!stat && stat.error() != state::Code::no_node) return to_wire(stat.error());
  if (stat && wire::exists_needs_read(reader.release)) {
    if (const auto node = reader.state.get(request.path, reader.who); !node) return to_wire(node.error());
  }
  // The watch stays if there is no node: it waits for the creation.
  if (const auto code = watched(request.watch, request.path, WatchTable::data, reader); code != ErrorCode::ok) {
    return code;
  }
  if (!stat) return ErrorCode::no_node;
  if (request.path == state::kConfigPath) {
    const BytesView stored = reader.state.get(request.path, state::super_identities())->data;
    write_members(OpCode::exists, stored, to_wire(*stat), reader.standalone_enabled, out);
  } else {
    out->put(to_wire(*stat));
  }
  return ErrorCode::ok;
}

ErrorCode get_data(const NodeRead& request, const ReadContext& reader, wire::Writer* out, ReplyTail* tail) {
  constexpr size_t kTinyBytes = 256;  // less than a frozen node takes
  constexpr size_t kSmallDataBytes = 8 << 10;
  const auto node = reader.state.get(request.path, reader.who);
  if (!node) return to_wire(node.error());
  const wire::Stat stat = reader.marks_ephemerals ? stat_to_wire(node->stat, node->kind) : to_wire(node->stat);
  if (request.path == state::kConfigPath) {
    write_members(OpCode::get_data, node->data, stat, reader.standalone_enabled, out);
  } else if (node->data.size() <= std::clamp(reader.room, kTinyBytes, kSmallDataBytes)) {
    out->put(node->data_is_null ? std::nullopt : std::optional(node->data));
    out->put(stat);
  } else {
    *tail = NodeAnswer::of(*reader.state.freeze(request.path, reader.who, NodePart::data), NodePart::data, stat);
  }
  return watched(request.watch, request.path, WatchTable::data, reader);
}

ErrorCode get_children(const NodeRead& request, bool with_stat, const ReadContext& reader, ReplyTail* tail) {
  auto node = reader.state.freeze(request.path, reader.who, NodePart::children);
  if (!node) return to_wire(node.error());
  const auto stat = with_stat ? std::optional(to_wire((*node)->stat())) : std::nullopt;
  *tail = NodeAnswer::of(*std::move(node), NodePart::children, stat);
  return watched(request.watch, request.path, WatchTable::children, reader);
}

ErrorCode get_acl(BytesView path, const ReadContext& reader, wire::Writer* out) {
  const auto acl = reader.state.acl(path, reader.who);
  if (!acl) return to_wire(acl.error());
  const auto stat = reader.state.stat(path, reader.who);
  if (!stat) return to_wire(stat.error());
  const bool secrets = reader.state.permitted(*acl, state::kAdmin, reader.who);
  out->put(static_cast<int32_t>(acl->size()));
  for (const state::AclEntry& entry : *acl) {
    out->put(static_cast<int32_t>(entry.permissions));
    out->put(BytesView(entry.scheme));
    const size_t colon = entry.id.find(':');
    if (secrets || entry.scheme != "digest" || colon == std::string::npos) {
      out->put(BytesView(entry.id));
    } else {
      out->put(BytesView(entry.id.substr(0, colon) + ":x"));  // CVE-2019-0201
    }
  }
  out->put(to_wire(*stat));
  return ErrorCode::ok;
}

// What was proved, then the address. ZooKeeper has them in the order of a hash table, where it is mostly last.
void who_am_i(const ReadContext& reader, wire::Writer* out) {
  out->put(static_cast<int32_t>(reader.identities.size()));
  for (const bool address : {false, true}) {
    for (const state::Identity& identity : reader.identities) {
      if ((identity.scheme == "ip") != address) continue;
      out->put(wire::ClientInfo{.scheme = identity.scheme, .user = user_name(identity)});
    }
  }
}

ErrorCode add_watch(const wire::AddWatchRequest& request, const ReadContext& reader, wire::Writer* out) {
  PersistentMode mode{};
  switch (request.mode) {
    case wire::AddWatchMode::persistent:
      mode = PersistentMode::persistent;
      break;
    case wire::AddWatchMode::persistent_recursive:
      mode = PersistentMode::recursive;
      break;
    default:
      return ErrorCode::marshalling_error;
  }
  if (!reader.watches.watch_persistent(request.path, mode)) return ErrorCode::quota_exceeded;
  out->put(wire::ErrorResponse{ErrorCode::ok});
  return ErrorCode::ok;
}

ErrorCode follow(BytesView path, const ReadContext& reader, wire::Writer* out) {
  const auto cell = state::valid_path(path) ? reader.watches.follow(path) : std::nullopt;
  if (!cell) return ErrorCode::bad_arguments;
  out->put(wire::FollowResponse{.cell = static_cast<int64_t>(cell->value)});
  const CellUid uid = *cell == CellId() ? CellUid() : cell_uid(*cell, reader.state.cell_secret());
  out->put(wire::FollowIdentity{.cell_uid = static_cast<int64_t>(uid.value)});
  return ErrorCode::ok;
}

std::optional<WatchScope> scope_of(wire::WatcherType type, const wire::Release& release) {
  const bool exact = wire::watch_kinds_are_exact(release);
  switch (type) {
    case wire::WatcherType::children:
      return exact ? WatchScope::children_once : WatchScope::children;
    case wire::WatcherType::data:
      return exact ? WatchScope::data_once : WatchScope::data;
    case wire::WatcherType::any:
      return WatchScope::any;
    case wire::WatcherType::persistent:
      return WatchScope::persistent;
    case wire::WatcherType::persistent_recursive:
      return WatchScope::recursive;
  }
  return std::nullopt;
}

}  // namespace

void write_members(OpCode op, BytesView stored, wire::Stat stat, bool standalone_enabled, wire::Writer* out) {
  const std::string published = wire::published_members(stored, standalone_enabled);
  if (op != OpCode::exists) out->put(BytesView(published));
  stat.data_length = static_cast<int32_t>(published.size());
  out->put(stat);
}

ErrorCode run_read(OpCode op, wire::Reader* in, const ReadContext& reader, wire::Writer* out, ReplyTail* tail) {
  switch (op) {
    case OpCode::exists:
    case OpCode::get_data:
    case OpCode::get_children:
    case OpCode::get_children2: {
      const auto raw = in->get<wire::PathWatchRequest>();
      if (!in->ok() || !raw.path) return ErrorCode::marshalling_error;
      const NodeRead request{.path = *raw.path, .watch = raw.watch};
      if (op == OpCode::exists) return exists(request, reader, out);
      if (op == OpCode::get_data) return get_data(request, reader, out, tail);
      return get_children(request, op == OpCode::get_children2, reader, tail);
    }
    case OpCode::get_acl:
    case OpCode::get_all_children_number: {
      const auto request = in->get<wire::PathRequest>();
      if (!in->ok() || !request.path) return ErrorCode::marshalling_error;
      if (op == OpCode::get_acl) return get_acl(*request.path, reader, out);
      const auto count = reader.state.count_descendants(*request.path, reader.who);
      if (!count) return to_wire(count.error());
      out->put(*count + (request.path->empty() ? 1 : 0));  // ZooKeeper's "" has "/" beneath it
      return ErrorCode::ok;
    }
    case OpCode::who_am_i:
      return who_am_i(reader, out), ErrorCode::ok;
    case OpCode::add_watch: {
      const auto request = in->get<wire::AddWatchRequest>();
      return in->ok() ? add_watch(request, reader, out) : ErrorCode::marshalling_error;
    }
    case OpCode::follow: {
      const auto request = in->get<wire::PathRequest>();
      return in->ok() && request.path ? follow(*request.path, reader, out) : ErrorCode::marshalling_error;
    }
    case OpCode::check_watches:
    case OpCode::remove_watches: {
      const auto request = in->get<wire::WatchesRequest>();
      const auto scope = scope_of(request.type, reader.release);
      if (!in->ok() || !scope) return ErrorCode::marshalling_error;
      // ZooKeeper 3.8 looks for recursive watches above the path here, and stumbles.
      const bool relative = !request.path.empty() && request.path.front() != '/';
      if (op == OpCode::check_watches && relative && !wire::watch_kinds_are_exact(reader.release)) {
        return ErrorCode::marshalling_error;
      }
      const bool found = op == OpCode::check_watches ? reader.watches.watches(request.path, *scope)
                                                     : reader.watches.unwatch(request.path, *scope);
      return found ? ErrorCode::ok : ErrorCode::no_watcher;
    }
    default:
      return ErrorCode::unimplemented;
  }
}

}  // namespace conclave::frontend::zookeeper
