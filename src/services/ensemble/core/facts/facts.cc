#include "services/ensemble/core/facts/facts.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "state/tree/path.h"
#include "state/tree/tree.h"
#include "wire/apache/session.h"

namespace conclave::ensemble {
namespace {

namespace apache = wire::apache;

// What the state knows of a node, and what earlier parts of the same transaction make of it.
struct Place {
  bool exists = false;
  int64_t creates = 0;
  int64_t children = 0;

  int32_t cversion() const {
    return static_cast<int32_t>(
        static_cast<uint32_t>(2 * static_cast<uint64_t>(creates) - static_cast<uint64_t>(children)));
  }
};

std::string_view canonical(BytesView path) {
  return path.empty() ? state::kRootPath : path;
}

state::Acl acl_of(const std::vector<apache::Acl>& from) {
  state::Acl acl;
  acl.reserve(from.size());
  for (const auto& [permissions, id] : from) {
    acl.push_back({static_cast<uint32_t>(permissions), std::string(id.scheme), std::string(id.id)});
  }
  return acl;
}

class Maker {
 public:
  Maker(const apache::Transaction& from, const state::Service& state, ReplicaId self)
      : header_(from.header), state_(state), self_(self) {}

  Result<state::FactBody> make(apache::OpCode type, const apache::Create& create) {
    const std::string_view path = canonical(create.path);
    const std::string parent_at(state::parent_path(path));
    if (!path.starts_with('/') || path == state::kRootPath)
      return stray(path, "cannot be created: the node path is invalid");
    if (state::name_of(path).size() > state::Tree::kNameBytesMax)
      return stray(path, "cannot be created: the node name is too long");
    if (at(path).exists) return stray(path, "cannot be created: the node already exists");
    Place& parent = at(parent_at);
    if (!parent.exists) return stray(path, "cannot be created: the parent node is missing");
    parent.creates =
        create.parent_cversion == -1 ? parent.creates + 1 : std::max<int64_t>(parent.creates, create.parent_cversion);
    ++parent.children;
    at(path) = {.exists = true};

    state::CreateTxn fact{.path = std::string(path),
                          .data = create.data.value_or(BytesView()),
                          .acl = acl_of(create.acl),
                          .parent_cversion = parent.cversion(),
                          .parent_sequence = parent.creates,
                          .data_is_null = !create.data};
    if (type == apache::OpCode::create_container) fact.kind = state::NodeKind::container;
    if (type == apache::OpCode::create_ttl) {
      fact.kind = state::NodeKind::ttl;
      fact.ttl_ms = create.ttl_ms;
    }
    if (create.ephemeral) {
      if (!state_.session(header_.session))
        return stray(path, "cannot be created: the session that owns the ephemeral node is closed");
      fact.kind = state::NodeKind::ephemeral;
      fact.owner = header_.session;
    }
    return fact;
  }
  Result<state::FactBody> make(apache::OpCode, const apache::Delete& removal) {
    auto fact = remove(canonical(removal.path));
    if (!fact) return std::unexpected(fact.error());
    return *std::move(fact);
  }
  Result<state::FactBody> make(apache::OpCode, const apache::SetData& set) {
    const std::string_view path = canonical(set.path);
    if (!at(path).exists) return stray(path, "cannot be written: the node does not exist");
    return state::SetDataTxn{.path = std::string(path),
                             .data = set.data.value_or(BytesView()),
                             .version = set.version,
                             .data_is_null = !set.data};
  }
  Result<state::FactBody> make(apache::OpCode, const apache::SetAcl& set) {
    const std::string_view path = canonical(set.path);
    if (!at(path).exists) return stray(path, "cannot have its ACL set: the node does not exist");
    return state::SetAclTxn{.path = std::string(path), .acl = acl_of(set.acl), .aversion = set.version};
  }
  Result<state::FactBody> make(apache::OpCode, const apache::Check& check) {
    return state::CheckTxn{std::string(canonical(check.path))};
  }
  Result<state::FactBody> make(apache::OpCode, const apache::Refusal&) { return nothing(); }
  Result<state::FactBody> make(apache::OpCode, const apache::CreateSession& session) {
    if (state_.session(header_.session)) return nothing();  // a local one that became global may come twice
    return state::CreateSessionTxn{.id = header_.session,
                                   .password = apache::session_password(header_.session),
                                   .timeout_ms = session.timeout_ms,
                                   .owner = self_};
  }
  Result<state::FactBody> make(apache::OpCode, const apache::CloseSession& session) {
    if (!state_.session(header_.session)) return nothing();
    state::CloseSessionTxn fact{.id = header_.session, .ephemerals = {}, .locks = {}};
    std::vector<std::string> paths;
    for (const BytesView path : session.deleted.value_or(std::vector<BytesView>())) paths.emplace_back(path);
    for (std::string& path : state_.ephemerals(header_.session)) {
      if (std::ranges::find(paths, path) == paths.end()) paths.push_back(std::move(path));
    }
    for (const std::string& path : paths) {
      if (!at(path).exists) continue;  // closed while its last requests were under way
      auto removal = remove(path);
      if (!removal) return std::unexpected(removal.error());
      fact.ephemerals.push_back(*std::move(removal));
    }
    return fact;
  }

  static state::FactBody nothing() { return state::EpochStartTxn{}; }

 private:
  Place& at(std::string_view path) {
    const auto known = places_.find(path);
    if (known != places_.end()) return known->second;
    Place place;
    if (const auto stat = state_.stat(path, state::super_identities())) {
      place = {.exists = true, .creates = 0, .children = stat->num_children};
      place.creates = (static_cast<uint32_t>(stat->cversion) + static_cast<uint32_t>(stat->num_children)) / 2;
    }
    return places_.emplace(path, place).first->second;
  }
  Result<state::DeleteTxn> remove(std::string_view path) {
    Place& node = at(path);
    if (!node.exists || path == state::kRootPath) return stray(path, "cannot be deleted: no such node");
    if (node.children != 0) return stray(path, "cannot be deleted: the node has children");
    node = {};
    Place& parent = at(state::parent_path(path));
    --parent.children;
    return state::DeleteTxn{.path = std::string(path), .parent_cversion = parent.cversion()};
  }
  std::unexpected<Error> stray(std::string_view path, std::string_view what) const {
    return fail(ErrorKind::corrupt, fmt::format("transaction 0x{:x}: {} {}", header_.zxid.value, path, what));
  }

  const apache::TransactionHeader& header_;
  const state::Service& state_;
  ReplicaId self_;
  std::map<std::string, Place, std::less<>> places_;
};

// The outcome of a multi of which one part was refused; nothing if none was.
std::optional<state::Outcome> refusal_of(const apache::Multi& multi) {
  state::Outcome outcome;
  for (const auto& part : multi.parts) {
    const auto* refused = std::get_if<apache::Refusal>(&part.body);
    const auto code = refused == nullptr ? state::Code::ok : static_cast<state::Code>(refused->code);
    if (outcome.code == state::Code::ok) outcome.code = code;  // those behind it were not tried
    outcome.ops.push_back({.code = code});
  }
  if (outcome.code == state::Code::ok) return std::nullopt;
  return outcome;
}

}  // namespace

Result<Facts> facts_of(const apache::Transaction& from, const state::Service& state, ReplicaId self) {
  Facts out;
  out.transaction.zxid = from.header.zxid;
  out.transaction.time_ms = from.header.time_ms;
  out.transaction.session = from.header.session;
  Maker maker(from, state, self);
  const auto add = [&](apache::OpCode type, const auto& body) -> Result<> {
    auto fact = maker.make(type, body);
    if (!fact) return std::unexpected(fact.error());
    out.transaction.facts.push_back(*std::move(fact));
    return {};
  };
  const Result<> made = std::visit(
      [&]<class Body>(const Body& body) -> Result<> {
        if constexpr (std::is_same_v<Body, apache::Multi>) {
          out.refusal = refusal_of(body);
          out.transaction.multi = !out.refusal;
          if (out.refusal) {
            out.transaction.facts.push_back(Maker::nothing());
            return {};
          }
          for (const auto& part : body.parts) {
            const auto added = std::visit([&](const auto& of_part) { return add(part.type, of_part); }, part.body);
            if (!added) return added;
          }
          return {};
        } else {
          if constexpr (std::is_same_v<Body, apache::Refusal>) {
            out.refusal = state::Outcome{.code = static_cast<state::Code>(body.code), .ops = {}};
          }
          return add(from.header.type, body);
        }
      },
      from.body);
  if (!made) return std::unexpected(made.error());
  return out;
}

}  // namespace conclave::ensemble
