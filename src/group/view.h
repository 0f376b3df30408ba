// A view of a group: the members that take part from one moment on, numbered without gaps. The cell keeps the newest
// one in a file, where the first write over its predecessor counts (record.h): so there is one view of each number.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "group/identity.h"
#include "group/progress.h"

namespace conclave::group {

// A member as a view lists it.
struct Listed {
  Identity who;
  uint64_t number = 0;  // of its messages, the last that counts before this view
  uint64_t since = 0;   // the first view that it was in
  friend bool operator==(const Listed&, const Listed&) = default;
};

struct View {
  uint64_t number = 0;          // from 1
  std::vector<Listed> members;  // the oldest first, which is the head; at most kMembersMax. None: all have left
  std::vector<Listed> former;   // that are in no view any more, the latest first; at most kFormerMax
  uint64_t order = 0;           // how many messages had a place in the order before this view
  Bytes key;                    // by which the members' messages are sealed
  friend bool operator==(const View&, const View&) = default;

  std::optional<Place> place(MemberId id) const;
  // What counts of a member's messages, or of a former one's.
  std::optional<uint64_t> counted(MemberId id) const;
  // What all its members had delivered when it began.
  Progress progress() const;
};
inline constexpr size_t kFormerMax = 32;

// The view that follows, but for its key: `stay` are places of `view`, in their order; `cut`: what counts of its
// messages; `join` come as the youngest.
View next_view(const View& view, const std::vector<Place>& stay, const std::vector<Identity>& join,
               const Progress& cut);
// Whether a member is in both views. If one is, the group has kept its state from one to the other; if none is, the
// group may have restarted with an empty state in between.
bool share_a_member(const View& a, const View& b);
// What the members of `view` deliver before they go on to `next`, which follows it.
Progress cut_between(const View& view, const View& next);

}  // namespace conclave::group
