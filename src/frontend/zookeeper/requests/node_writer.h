// Writes the data or the children of a frozen node as the body of a reply, a piece at a time. Loop thread only.
#pragma once

#include <algorithm>
#include <optional>

#include "frontend/zookeeper/answers/long_answer.h"
#include "state/service/frozen/frozen_node.h"
#include "wire/zookeeper/records.h"

namespace conclave::frontend::zookeeper {

namespace wire = conclave::wire::zookeeper;

class NodeWriter {
 public:
  using Part = state::FrozenNode::Part;

  // `node` outlives *this. `stat` follows the data or the names.
  NodeWriter(state::FrozenNode& node, Part part, const std::optional<wire::Stat>& stat)
      : node_(node), part_(part), stat_(stat) {}

  // The length of the whole body.
  size_t size() const {
    const size_t content = part_ == Part::data ? static_cast<size_t>(count())
                                               : static_cast<size_t>(count()) * sizeof(int32_t) + node_.name_bytes();
    return sizeof(int32_t) + content + (stat_ ? wire::wire_size_min<wire::Stat>() : 0);
  }

  // As LongAnswer::write().
  LongAnswer::Left write(size_t size, Budget& budget, Bytes* out) {
    if (!node_.holds()) return LongAnswer::Left::lost;
    if (out->size() >= size || budget.is_spent()) return LongAnswer::Left::some;
    wire::Writer writer(out);
    if (!std::exchange(has_begun_, true)) writer.put(part_ == Part::data && node_.data_is_null() ? -1 : count());
    const auto put_name = [&](std::string_view name) {
      writer.put(BytesView(name));
      return out->size() < size;
    };
    if (!(part_ == Part::data ? write_data(size, budget, out) : node_.read_children(budget, std::ref(put_name)))) {
      return LongAnswer::Left::some;
    }
    if (stat_) writer.put(*stat_);
    return LongAnswer::Left::nothing;
  }

 private:
  int32_t count() const { return part_ == Part::data ? node_.stat().data_length : node_.stat().num_children; }

  bool write_data(size_t size, Budget& budget, Bytes* out) {
    const size_t affordable = static_cast<size_t>(budget.left()) / cost::kByte + 1;
    const BytesView piece = node_.data().substr(written_, std::min(size - std::min(size, out->size()), affordable));
    out->append(piece);
    budget.spend(piece.size() * cost::kByte);
    written_ += piece.size();
    return written_ == node_.data().size();
  }

  state::FrozenNode& node_;
  const Part part_;
  const std::optional<wire::Stat> stat_;
  bool has_begun_ = false;
  size_t written_ = 0;  // of the data
};

}  // namespace conclave::frontend::zookeeper
