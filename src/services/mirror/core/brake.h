// Whether the copy may be made like the source after a time in which the mirror has not seen it. Changes that a source
// reports are facts; differences that a comparison finds may also come from a source that is empty, restored or another
// one (M4). Pure.
#pragma once

#include <vector>

#include "services/mirror/core/changes.h"
#include "services/mirror/core/record.h"

namespace conclave::mirror {

struct Comparison {
  const Options& options;
  const subtree::TreeNodes& source;
  const subtree::TreeNodes& target;  // with the nodes above the copy
  const Record& shown;               // by the target
  const Record& found;               // at the source: origins, cell and zxid
  const Changes& differences;
};

// Judges a comparison in slices, between which nothing that it refers to may change.
class Brake {
 public:
  // What the differences would do to the copy.
  struct Effects {
    size_t nodes = 0;  // of the copy
    size_t created = 0;
    size_t overwritten = 0;
    size_t deleted = 0;
    size_t ephemeral = 0;  // of the deleted nodes: the source still has them
    bool loses_data = false;
    std::string_view unexplained;  // a node that differs although the source has not changed it
  };

  explicit Brake(const Comparison& comparison);

  // Returns whether it has seen all differences.
  bool run(Budget& budget);
  // Kind::none, or why an operator has to decide. REQUIRES: it has seen all differences.
  Trouble reason_to_hold() const;

 private:
  const Comparison comparison_;
  Changes::const_iterator next_;
  Effects effects_;
};

// The node of the target that the source's subtree is, or is a copy of, if the copy would overlap it. Null otherwise.
const Origin* ring_through(const std::vector<Origin>& origins, std::string_view into, const subtree::TreeNodes& target);

}  // namespace conclave::mirror
