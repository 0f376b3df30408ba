#include "state/txn/text.h"

#include <fmt/format.h>
#include <variant>

#include "base/printing/printable.h"
#include "state/keys/fact.h"

namespace conclave::state {
namespace {

uint64_t bits(SessionId id) {
  return static_cast<uint64_t>(id.value);
}

struct FactText {
  std::string operator()(const EpochStartTxn&) const { return "epoch start"; }
  std::string operator()(const CreateTxn& fact) const {
    std::string kind;
    switch (fact.kind) {
      case NodeKind::persistent:
        break;
      case NodeKind::ephemeral:
        kind = fmt::format(", ephemeral of {:#x}", bits(fact.owner));
        break;
      case NodeKind::container:
        kind = ", container";
        break;
      case NodeKind::ttl:
        kind = fmt::format(", ttl {} ms", fact.ttl_ms);
        break;
      case NodeKind::file:
        kind = ", file";
        break;
      case NodeKind::directory:
        kind = ", directory";
        break;
      case NodeKind::open_file:
        kind = ", file while open";
        break;
      case NodeKind::open_directory:
        kind = ", directory while open";
        break;
    }
    return fmt::format("create {} ({} bytes{})", fact.path, fact.data.size(), kind);
  }
  std::string operator()(const DeleteTxn& fact) const { return fmt::format("delete {}", fact.path); }
  std::string operator()(const SetDataTxn& fact) const {
    return fmt::format("set {} ({} bytes, version {})", fact.path, fact.data.size(), fact.version);
  }
  std::string operator()(const SetAclTxn& fact) const {
    return fmt::format("set acl {} ({} entries, version {})", fact.path, fact.acl.size(), fact.aversion);
  }
  std::string operator()(const CheckTxn& fact) const { return fmt::format("check {}", fact.path); }
  std::string operator()(const CreateSessionTxn& fact) const {
    return fmt::format("create session {:#x} ({} ms, at replica {})", bits(fact.id), fact.timeout_ms,
                       to_string(fact.owner));
  }
  std::string operator()(const MoveSessionTxn& fact) const {
    const std::string timeout = fact.timeout_ms != 0 ? fmt::format(" ({} ms)", fact.timeout_ms) : "";
    return fmt::format("move session {:#x} to replica {}{}", bits(fact.id), to_string(fact.owner), timeout);
  }
  std::string operator()(const CloseSessionTxn& fact) const {
    std::string locks;
    if (!fact.locks.empty()) locks = fmt::format(", {} locks", fact.locks.size());
    return fmt::format("close session {:#x} ({} ephemerals{})", bits(fact.id), fact.ephemerals.size(), locks);
  }
  std::string operator()(const AcquireLockTxn& fact) const {
    return fmt::format("acquire lock {} for session {:#x} handle {} ({}, lock-delay {} ms)", fact.path,
                       bits(fact.session), fact.handle, fact.exclusive ? "exclusive" : "shared", fact.delay_ms);
  }
  std::string operator()(const ReleaseLockTxn& fact) const {
    return fmt::format("release lock {} of session {:#x} handle {}", fact.path, bits(fact.session), fact.handle);
  }
  std::string operator()(const CellTxn&) const { return "cell record"; }
  std::string operator()(const KeysTxn& fact) const { return keys::fact_text(fact.encoded); }
};

}  // namespace

std::string facts_text(const Transaction& txn) {
  std::string out;
  for (const FactBody& fact : txn.facts) out.append(out.empty() ? "" : "; ").append(std::visit(FactText(), fact));
  return printable(out);
}

std::string transaction_text(const Transaction& txn) {
  return fmt::format("zxid={:#x} session={:#x} time={} {}{}", txn.zxid.value, bits(txn.session), txn.time_ms,
                     txn.multi ? "multi: " : "", facts_text(txn));
}

}  // namespace conclave::state
