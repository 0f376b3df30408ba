#include "frontend/zookeeper/requests/record.h"

#include <optional>
#include <string>

#include "wire/zookeeper/requests.h"

namespace conclave::frontend::zookeeper {
namespace {

using audit::Operation;
using wire::ErrorCode;
using wire::OpCode;

// Nothing: it is not recorded.
std::optional<Operation> operation_of(OpCode op) {
  switch (op) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
      return Operation::create;
    case OpCode::delete_node:
    case OpCode::delete_container:
      return Operation::remove;
    case OpCode::set_data:
      return Operation::set_data;
    case OpCode::set_acl:
      return Operation::set_acl;
    case OpCode::multi:
      return Operation::multi;
    case OpCode::reconfig:
    case OpCode::change_cell:
      return Operation::reconfig;
    case OpCode::exists:
      return Operation::exists;
    case OpCode::get_data:
    case OpCode::follow:
      return Operation::get_data;
    case OpCode::get_acl:
      return Operation::get_acl;
    case OpCode::get_children:
    case OpCode::get_children2:
    case OpCode::get_all_children_number:
      return Operation::get_children;
    default:
      return std::nullopt;
  }
}

}  // namespace

void record(audit::Log* log, Operation operation, const Recorded& client, ErrorCode code, std::string_view node) {
  if (log == nullptr || !log->wants(operation, node)) return;
  const bool done = code == ErrorCode::ok;
  log->add({.operation = operation,
            .result = done ? audit::Result::success : audit::Result::failure,
            .session = client.session,
            .who = client.who,
            .node = std::string(node),
            .reason = done ? std::string() : std::string(to_string(code))});
}

void record_refusal(audit::Log* log, OpCode op, const Recorded& client, ErrorCode code) {
  if (const auto operation = operation_of(op)) record(log, *operation, client, code);
}

void record_read(audit::Log* log, OpCode op, const Recorded& client, ErrorCode code, BytesView body) {
  wire::Reader in(body);
  const auto operation = operation_of(op);
  if (operation) record(log, *operation, client, code, in.get<wire::PathRequest>().path.value_or(""));
}

}  // namespace conclave::frontend::zookeeper
