#include "services/ensemble/core/facts/requests.h"

#include <variant>
#include <vector>

#include "base/server_number.h"
#include "services/ensemble/core/facts/servers.h"
#include "wire/zookeeper/multi.h"
#include "wire/zookeeper/requests.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::ensemble {
namespace {

namespace words = wire::zookeeper;
using words::OpCode;

// A request as it stands alone, which is also how a multi has it.
using WordedPart = std::expected<words::MultiOp, state::Code>;

std::optional<BytesView> words_of(const Bytes& data, bool is_null) {
  return is_null ? std::nullopt : std::optional<BytesView>(data);
}

std::vector<words::Acl> words_of(const state::Acl& from) {
  std::vector<words::Acl> acl;
  for (const state::AclEntry& entry : from) {
    acl.push_back({static_cast<int32_t>(entry.permissions), {entry.scheme, entry.id}});
  }
  return acl;
}

WordedPart word(const state::CreateRequest& create) {
  using enum words::CreateMode;
  words::CreateRequest plain{
      .path = create.path, .data = words_of(create.data, create.data_is_null), .acl = words_of(create.acl)};
  switch (create.kind) {
    case state::NodeKind::persistent:
      plain.mode = create.sequential ? persistent_sequential : persistent;
      return words::MultiOp{.op = OpCode::create, .body = std::move(plain)};
    case state::NodeKind::ephemeral:
      plain.mode = create.sequential ? ephemeral_sequential : ephemeral;
      return words::MultiOp{.op = OpCode::create, .body = std::move(plain)};
    case state::NodeKind::container:
      plain.mode = container;
      return words::MultiOp{.op = OpCode::create_container, .body = std::move(plain)};
    case state::NodeKind::ttl:
      return words::MultiOp{.op = OpCode::create_ttl,
                            .body = words::CreateTtlRequest{
                                .path = plain.path,
                                .data = plain.data,
                                .acl = std::move(plain.acl),
                                .mode = create.sequential ? persistent_sequential_with_ttl : persistent_with_ttl,
                                .ttl_ms = create.ttl_ms}};
    default:
      return std::unexpected(state::Code::unimplemented);  // of the lock service
  }
}
WordedPart word(const state::DeleteRequest& removal) {
  return words::MultiOp{.op = OpCode::delete_node,
                        .body = words::DeleteRequest{.path = removal.path, .version = removal.version}};
}
WordedPart word(const state::SetDataRequest& set) {
  return words::MultiOp{.op = OpCode::set_data,
                        .body = words::SetDataRequest{
                            .path = set.path, .data = words_of(set.data, set.data_is_null), .version = set.version}};
}
WordedPart word(const state::CheckRequest& check) {
  return words::MultiOp{.op = OpCode::check,
                        .body = words::CheckVersionRequest{.path = check.path, .version = check.version}};
}

template <class Body>
WireRequest written(OpCode op, const Body& body) {
  WireRequest out{.op = op, .body = {}};
  words::Writer(&out.body).put(body);
  return out;
}

std::expected<WireRequest, state::Code> alone(const WordedPart& part) {
  if (!part) return std::unexpected(part.error());
  return std::visit([&](const auto& body) { return written(part->op, body); }, part->body);
}

std::expected<WireRequest, state::Code> multi(const state::MultiRequest& request) {
  words::MultiRequest parts;
  for (const auto& op : request.ops) {
    WordedPart part = std::visit([](const auto& of_part) { return word(of_part); }, op);
    if (!part) return std::unexpected(part.error());
    parts.ops.push_back(*std::move(part));
  }
  WireRequest out{.op = OpCode::multi, .body = {}};
  words::Writer writer(&out.body);
  encode(parts, &writer);
  return out;
}

WireRequest reconfig(const state::ReconfigRequest& request) {
  std::string joining;  // ZooKeeper separates them by commas alone
  for (const auto& member : request.joining) {
    joining += (joining.empty() ? "" : ",") + format_server_line(line_of(member));
  }
  std::string leaving;
  for (const ReplicaId id : request.leaving) leaving += (leaving.empty() ? "" : ",") + std::to_string(number_of(id));
  const auto text = [](bool wanted, const std::string& of) {
    return wanted && !of.empty() ? std::optional<BytesView>(of) : std::nullopt;
  };
  return written(OpCode::reconfig, words::ReconfigRequest{.joining_servers = text(!request.whole, joining),
                                                          .leaving_servers = text(!request.whole, leaving),
                                                          .new_members = text(request.whole, joining),
                                                          .current_config_id = request.version});
}

}  // namespace

std::expected<WireRequest, state::Code> to_wire(const state::RequestBody& body) {
  return std::visit(
      []<class Body>(const Body& request) -> std::expected<WireRequest, state::Code> {
        if constexpr (std::is_same_v<Body, state::CreateRequest> || std::is_same_v<Body, state::DeleteRequest> ||
                      std::is_same_v<Body, state::SetDataRequest>) {
          return alone(word(request));
        } else if constexpr (std::is_same_v<Body, state::SetAclRequest>) {
          return written(
              OpCode::set_acl,
              words::SetAclRequest{.path = request.path, .acl = words_of(request.acl), .version = request.version});
        } else if constexpr (std::is_same_v<Body, state::MultiRequest>) {
          return multi(request);
        } else if constexpr (std::is_same_v<Body, state::CreateSessionRequest>) {
          return written(OpCode::create_session, static_cast<int32_t>(request.timeout_ms));
        } else if constexpr (std::is_same_v<Body, state::CloseSessionRequest>) {
          return WireRequest{.op = OpCode::close_session, .body = {}};
        } else if constexpr (std::is_same_v<Body, state::ReconfigRequest>) {
          return reconfig(request);
        } else {
          // Locks; and a check outside a multi, of which releases before 3.8.5 make a transaction that spoils their
          // logs for good.
          return std::unexpected(state::Code::unimplemented);
        }
      },
      body);
}

}  // namespace conclave::ensemble
