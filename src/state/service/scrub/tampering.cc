#include "state/service/scrub/tampering.h"

#include "base/assert.h"
#include "state/service/service_impl.h"
#include "state/tree/node_digest.h"

namespace conclave::state {

void Tampering::flip(std::string_view path, Field field, uint64_t bit) const {
  Node* const node = service_.impl_->state.tree.find(path);
  CONCLAVE_ASSERT(node != nullptr);
  switch (field) {
    case Field::data: {
      CONCLAVE_ASSERT(node->data_size > 0);
      char* const data = node->data_is_in_room() ? node->room() : node->block();
      char& byte = data[bit / 8 % node->data_size];
      byte = static_cast<char>(byte ^ (1 << bit % 8));
      break;
    }
    case Field::mtime:
      node->mtime_ms ^= int64_t{1} << bit % 63;
      break;
    case Field::aversion:
      node->aversion ^= int32_t{1} << bit % 31;
      break;
  }
}

void Tampering::misapply(std::string_view path, Field field, uint64_t bit) const {
  ServiceState& state = service_.impl_->state;
  Node* const node = state.tree.find(path);
  CONCLAVE_ASSERT(node != nullptr);
  state.before_change(node);
  state.leave_own(*node, path_hash(path));
  flip(path, field, bit);
  if (!node->data_is_in_room()) node->know_hash(0);
  state.enter_own(*node, path_hash(path));
}

void Tampering::flip(SessionId id) const {
  const SessionRecord* const session = service_.impl_->state.sessions.find(id);
  CONCLAVE_ASSERT(session != nullptr);
  const_cast<SessionRecord*>(session)->timeout_ms ^= 1;  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

}  // namespace conclave::state
