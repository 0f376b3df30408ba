// Converts between the wire and the state: request bodies to requests of the state, and its stats, lists and outcomes
// to wire records. Pure.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "base/work/budget.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "wire/zookeeper/multi.h"
#include "wire/zookeeper/release.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

wire::Stat to_wire(const state::Stat& stat);
// The same, with a nonzero ephemeralOwner for an ephemeral node of the lock service, which no one session owns.
wire::Stat stat_to_wire(const state::Stat& stat, state::NodeKind kind);
inline wire::ErrorCode to_wire(state::Code code) {
  return static_cast<wire::ErrorCode>(code);
}

// A write as the state takes it, and what its reply needs to know of it.
struct Write {
  state::RequestBody body;
  bool makes_ephemeral = false;   // a create of an ephemeral node, alone or in a multi
  std::vector<wire::OpCode> ops;  // multi only: opcode of each part, which decides how its result is written
};

// Errors: marshalling_error for a body that cannot be read, bad_arguments for a create mode or TTL that does not exist
// (inside a multi the part is made such that the evaluator refuses it). REQUIRES: row_of(op) says write.
std::expected<Write, wire::ErrorCode> read_write(wire::OpCode op, const wire::Release& release, wire::Reader* in);

// read_write() of a multi in slices: appends operations to `*write`, whose body is a MultiRequest. Returns true at the
// end, or at a fault of `in`.
bool read_multi(const wire::Release& release, wire::Reader* in, Budget& budget, Write* write);
// Appends the result of the operation at this position of a multi, which has the opcode `op` in Write::ops.
void write_multi_result(wire::OpCode op, const state::Outcome& outcome, size_t position, wire::Writer* out);
// Returns how many bytes that appends.
size_t multi_result_bytes(wire::OpCode op, const state::Outcome& outcome, size_t position);

struct BadReconfig {
  wire::ErrorCode code;  // marshalling_error or bad_arguments
  std::string reason;
};
// Does it write the node that shows the members, which is the cell's own?
bool sets_configuration(const state::RequestBody& body);

// The members that a client asks for.
std::expected<state::ReconfigRequest, BadReconfig> read_reconfig(wire::Reader* in);

// Appends the body of the reply to a successful write, or to any multi. `outcome` is of a request made by read_write;
// `ops` is its Write::ops. `checked` is the stat that a plain check answers with.
void write_outcome(wire::OpCode op, const std::vector<wire::OpCode>& ops, const state::Outcome& outcome,
                   const state::Stat& checked, wire::Writer* out);

}  // namespace conclave::frontend::zookeeper
