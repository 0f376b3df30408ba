// Whether the copy may be made like the source after a time in which the mirror has not seen it. Changes that a source
// reports are facts; differences that a comparison finds may also come from a source that is empty, restored or another
// one (M4). Pure.
#pragma once

#include <vector>

#include "mirror/changes.h"
#include "mirror/record.h"

namespace conclave::mirror {

struct Comparison {
  const Options& options;
  const subtree::TreeNodes& source;
  const subtree::TreeNodes& target;  // with the nodes above the copy
  const Record& shown;               // by the target
  const Record& found;               // at the source: origins, cell and zxid
  const Changes& differences;
};

// Kind::none, or why an operator has to decide.
Trouble reason_to_hold(const Comparison& comparison);

// The node of the target that the source's subtree is, or is a copy of, if the copy would overlap it. Null otherwise.
const Origin* ring_through(const std::vector<Origin>& origins, std::string_view into, const subtree::TreeNodes& target);

}  // namespace conclave::mirror
