#include "state/service/scrub/scrub.h"

#include <algorithm>

#include "base/plant.h"
#include "state/service/scrub/walk_paths.h"
#include "state/service/service_impl.h"
#include "state/tree/node_digest.h"

namespace conclave::state {
namespace {

constexpr uint64_t kItemBytes = 128;  // a node, session or lock, beside its path and data
constexpr uint64_t kSkipBytes = 16;   // a node that was born during the pass: it has to overtake those that come

}  // namespace

Scrub::Scrub(Service& service) : state_(state_of(service)) {}

ServiceState& Scrub::state_of(Service& service) {
  return service.impl_->state;
}

const std::string& Scrub::damage() const {
  return state_.damage;
}

uint64_t Scrub::pass_bytes() const {
  return state_.tree.data_bytes() + state_.keyspace.plain_bytes() +
         (state_.tree.node_count() + state_.sessions.size() + state_.locks.size()) * kItemBytes;
}

uint64_t Scrub::read(uint64_t bytes) {
  ScrubPass& pass = state_.scrub;
  keys::Scrub& keys = state_.keys_scrub;
  std::unique_ptr<TablesWalk>& tables = state_.tables_scrub;
  uint64_t read = 0;
  if (tables == nullptr) {
    if (pass.turn == nullptr && !keys.under_way()) pass = {.turn = state_.tree.root(), .mark = !pass.mark, .sum = 0};
    if (!keys.under_way()) read = read_nodes(bytes);
    if (pass.turn != nullptr) return read;
    read += keys.read(state_.keyspace, bytes - std::min(bytes, read));
    if (!keys.damage().empty()) state_.note_damage(keys.damage());
    if (keys.under_way()) return read;
    if (!CONCLAVE_PLANT(scrub_sum_not_checked)) state_.check_sum(pass.sum, state_.digest_sum);
    tables = std::make_unique<TablesWalk>(state_, /*encodes=*/false);
  }
  constexpr uint64_t kTableBytesMin = 100 * TablesWalk::kRowBytes;  // small tables are checked in one step
  const uint64_t left = bytes - std::min(bytes, read);
  read += 2 * tables->read(TablesWalk::kTables, std::max(left / 2, kTableBytesMin), nullptr);
  if (!tables->has_read(TablesWalk::kTables)) return read;
  tables.reset();
  ++passes_;
  return read;
}

uint64_t Scrub::read_nodes(uint64_t bytes) {
  ScrubPass& pass = state_.scrub;
  WalkPaths paths;
  uint64_t read = 0;
  Walk walk(pass.turn);
  for (; walk.node() != nullptr && read < bytes; walk.next()) {
    Node& node = *walk.node();
    if (pass.has(node)) {
      read += kSkipBytes;
      continue;
    }
    const std::string_view path = paths.of(node);
    pass.add(&node);
    pass.sum += state_.reread(node, path);
    read += kItemBytes + path.size() + node.data_size;
  }
  pass.turn = walk.node();
  return read;
}

}  // namespace conclave::state
