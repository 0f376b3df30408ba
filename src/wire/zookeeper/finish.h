// Conclave's opcode `finish`, with which `conclave migrate finish` turns a ZooKeeper ensemble into a cell and follows
// the progress (docs/internals/protocols/zookeeper.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/zookeeper/jute.h"

namespace conclave::wire::zookeeper {

// Only the leader acts on `check` and `finish`.
enum class FinishAction : int32_t { status = 0, check = 1, finish = 2 };

enum class FinishStage : int32_t {
  follower = 0,  // or observer
  leader = 1,    // Nothing has been requested.
  working = 2,
  ready = 3,     // The last check has passed.
  refused = 4,   // The last attempt has failed, and has changed nothing.
  new_cell = 5,  // The server is a replica of a cell, but has no snapshot yet.
  cell = 6,
};

struct FinishStatus {
  FinishStage stage = FinishStage::follower;
  int64_t server = 0;
  std::vector<int64_t> servers = {};  // all members
  std::string problems = {};          // one line each
};

inline void encode(const FinishStatus& status, Writer* out) {
  out->put(static_cast<int32_t>(status.stage));
  out->put(status.server);
  out->put(status.servers);
  out->put(BytesView(status.problems));
}

inline FinishStatus decode_finish_status(Reader* in) {
  return {.stage = static_cast<FinishStage>(in->get<int32_t>()),
          .server = in->get<int64_t>(),
          .servers = in->get<std::vector<int64_t>>(),
          .problems = std::string(in->get<BytesView>())};
}

}  // namespace conclave::wire::zookeeper
