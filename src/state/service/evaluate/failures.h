// The outcomes of requests that the evaluator refuses. Private to state/service. Pure.
#pragma once

#include <variant>

#include "base/overloaded.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"

namespace conclave::state {

inline OpKind kind_of(const CreateRequest&) {
  return OpKind::create;
}
inline OpKind kind_of(const DeleteRequest&) {
  return OpKind::remove;
}
inline OpKind kind_of(const SetDataRequest&) {
  return OpKind::set_data;
}
inline OpKind kind_of(const SetAclRequest&) {
  return OpKind::set_acl;
}
inline OpKind kind_of(const CheckRequest&) {
  return OpKind::check;
}
inline OpKind kind_of(const CreateSessionRequest&) {
  return OpKind::create_session;
}
inline OpKind kind_of(const ResumeSessionRequest&) {
  return OpKind::resume_session;
}
inline OpKind kind_of(const CloseSessionRequest&) {
  return OpKind::close_session;
}
inline OpKind kind_of(const AcquireLockRequest&) {
  return OpKind::acquire_lock;
}
inline OpKind kind_of(const ReleaseLockRequest&) {
  return OpKind::release_lock;
}
inline OpKind kind_of(const EndLockDelayRequest&) {
  return OpKind::release_lock;
}
inline OpKind kind_of(const ReapRequest&) {
  return OpKind::remove;
}
inline OpKind kind_of(const ReapUnopenedRequest&) {
  return OpKind::remove;
}
inline OpKind kind_of(const ReconfigRequest&) {
  return OpKind::set_data;
}
inline OpKind kind_of(const EpochStartRequest&) {
  return OpKind::none;
}
inline OpKind kind_of(const PrepareRequest&) {
  return OpKind::none;
}
inline OpKind kind_of(const DecideRequest&) {
  return OpKind::none;
}
inline OpKind kind_of(const CellRequest&) {
  return OpKind::none;
}
inline OpKind kind_of(const KeysRequest&) {
  return OpKind::keys;
}

inline Outcome failed(OpKind kind, Code code) {
  return {code, {{.kind = kind, .code = code}}};
}

// ZooKeeper's answer to a multi whose part `at` failed: ok before it, its code, runtime_inconsistency after it.
inline Outcome failed(const MultiRequest& multi, size_t at, Code code) {
  Outcome outcome{code, {}};
  outcome.ops.reserve(multi.ops.size());
  for (size_t i = 0; i < multi.ops.size(); ++i) {
    const OpKind kind = std::visit([](const auto& op) { return kind_of(op); }, multi.ops[i]);
    const Code own = i < at ? Code::ok : i == at ? code : Code::runtime_inconsistency;
    outcome.ops.push_back({.kind = kind, .code = own});
  }
  return outcome;
}

// The answer to a request that is refused before it is looked at.
inline Outcome failed(const RequestBody& body, Code code) {
  return std::visit(Overloaded{[&](const MultiRequest& multi) { return failed(multi, 0, code); },
                               [&](const auto& op) { return failed(kind_of(op), code); }},
                    body);
}

}  // namespace conclave::state
