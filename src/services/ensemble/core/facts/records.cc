#include "services/ensemble/core/facts/records.h"

#include <utility>
#include <variant>
#include <vector>

#include "wire/apache/transaction.h"

namespace conclave::ensemble {
namespace {

namespace apache = wire::apache;
using apache::OpCode;

constexpr size_t kPathBytesMax = 500'000;  // of one record: half of the usual jute.maxbuffer

apache::TransactionHeader header_of(const state::Transaction& transaction, SessionId session, int32_t number) {
  return {.session = session, .xid = number, .zxid = transaction.zxid, .time_ms = transaction.time_ms};
}

std::vector<apache::Acl> acl_of(const state::Acl& from) {
  std::vector<apache::Acl> acl;
  acl.reserve(from.size());
  for (const auto& entry : from) acl.push_back({static_cast<int32_t>(entry.permissions), {entry.scheme, entry.id}});
  return acl;
}

std::optional<BytesView> data_of(BytesView data, bool is_null) {
  return is_null ? std::nullopt : std::optional(data);
}

// What Apache has of a fact, with its type. Facts that change nothing are refusals of nobody's request.
struct Part {
  OpCode type = OpCode::error;
  decltype(apache::Transaction::body) body = apache::Refusal{apache::ErrorCode::ok};
};

Part part_of(const state::CreateTxn& fact) {
  const OpCode type = fact.kind == state::NodeKind::container ? OpCode::create_container
                      : fact.kind == state::NodeKind::ttl     ? OpCode::create_ttl
                                                              : OpCode::create;
  return {type, apache::Create{.path = fact.path,
                               .data = data_of(fact.data, fact.data_is_null),
                               .acl = acl_of(fact.acl),
                               .ephemeral = fact.kind == state::NodeKind::ephemeral,
                               .parent_cversion = static_cast<int32_t>(fact.parent_sequence),
                               .ttl_ms = fact.ttl_ms}};
}
Part part_of(const state::DeleteTxn& fact) {
  return {OpCode::delete_node, apache::Delete{fact.path}};
}
Part part_of(const state::SetDataTxn& fact) {
  return {OpCode::set_data,
          apache::SetData{.path = fact.path, .data = data_of(fact.data, fact.data_is_null), .version = fact.version}};
}
Part part_of(const state::SetAclTxn& fact) {
  return {OpCode::set_acl, apache::SetAcl{.path = fact.path, .acl = acl_of(fact.acl), .version = fact.aversion}};
}
Part part_of(const state::CheckTxn& fact) {
  return {OpCode::check, apache::Check{.path = fact.path}};
}
Part part_of(const state::CreateSessionTxn& fact) {
  return {OpCode::create_session, apache::CreateSession{static_cast<int32_t>(fact.timeout_ms)}};
}
Part part_of(const state::CloseSessionTxn& fact) {
  std::vector<BytesView> paths;
  size_t bytes = 0;
  for (const state::DeleteTxn& ephemeral : fact.ephemerals) {
    paths.emplace_back(ephemeral.path);
    bytes += ephemeral.path.size() + sizeof(int32_t);
  }
  // Without the list servers remove what they know that the session owns.
  if (bytes > kPathBytesMax) return {OpCode::close_session, apache::CloseSession{}};
  return {OpCode::close_session, apache::CloseSession{std::move(paths)}};
}
template <class Fact>
Part part_of(const Fact&) {
  return {};
}

apache::MultiPart part_of_multi(Part part) {
  apache::MultiPart out{.type = part.type, .body = {}};
  std::visit(
      [&]<class Body>(Body& body) {
        if constexpr (std::is_constructible_v<decltype(out.body), Body>) out.body = std::move(body);
      },
      part.body);
  return out;
}

Bytes encoded(const apache::Transaction& transaction) {
  Bytes bytes;
  encode(transaction, &bytes);
  return bytes;
}

}  // namespace

Bytes record_of(const state::Transaction& transaction, int32_t number, OpCode asked, std::span<const OpCode> parts) {
  apache::Transaction out{.header = header_of(transaction, transaction.session, number), .body = {}, .digest = {}};
  if (transaction.multi) {
    apache::Multi multi;
    for (const auto& fact : transaction.facts) {
      Part part = std::visit([](const auto& of_part) { return part_of(of_part); }, fact);
      const size_t at = multi.parts.size();
      if (part.type == OpCode::create && at < parts.size() && parts[at] == OpCode::create2) part.type = OpCode::create2;
      multi.parts.push_back(part_of_multi(std::move(part)));
    }
    out.header.type = OpCode::multi;
    out.body = std::move(multi);
  } else {
    Part part = std::visit([](const auto& fact) { return part_of(fact); }, transaction.facts.front());
    const bool says_more = (part.type == OpCode::create && asked == OpCode::create2) ||
                           (part.type == OpCode::set_data && asked == OpCode::reconfig);
    out.header.type = says_more ? asked : part.type;
    out.body = std::move(part.body);
  }
  return encoded(out);
}

Bytes refusal_of(const state::Transaction& transaction, SessionId session, int32_t number,
                 const state::Outcome& outcome, bool multi) {
  apache::Transaction out{.header = header_of(transaction, session, number), .body = {}, .digest = {}};
  const auto refusal = [](state::Code code) { return apache::Refusal{static_cast<apache::ErrorCode>(code)}; };
  out.header.type = OpCode::error;
  out.body = refusal(outcome.code);
  if (multi) {
    apache::Multi parts;
    for (const auto& op : outcome.ops) parts.parts.push_back({.type = OpCode::error, .body = refusal(op.code)});
    out.header.type = OpCode::multi;
    out.body = std::move(parts);
  }
  return encoded(out);
}

}  // namespace conclave::ensemble
