#include "frontend/chubby/requests/listing.h"

#include <utility>

namespace conclave::frontend::chubby {

bool Listing::go_on(Budget& budget) {
  wire::ServerMessage part;
  wire::Reply& reply = *part.mutable_reply();
  if (pieces_.empty()) reply.set_number(call_);
  const bool is_last = source_(reply, budget);
  budget.spend(pieces_.emplace_back(part.SerializeAsString()).size() * cost::kByte);
  return is_last;
}

std::vector<Bytes> Listing::take() {
  size_t bytes = 0;
  for (const Bytes& piece : pieces_) bytes += piece.size();
  Bytes length;
  FrameWriter(&length).finish(bytes);
  pieces_.front().insert(0, length);
  return std::move(pieces_);
}

}  // namespace conclave::frontend::chubby
