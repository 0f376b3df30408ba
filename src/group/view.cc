#include "group/view.h"

#include <algorithm>

#include "base/assert.h"

namespace conclave::group {

std::optional<Place> View::place(MemberId id) const {
  const auto it = std::ranges::find(members, id, [](const Listed& listed) { return listed.who.id; });
  if (it == members.end()) return std::nullopt;
  return static_cast<Place>(it - members.begin());
}

std::optional<uint64_t> View::counted(MemberId id) const {
  for (const auto* list : {&members, &former}) {
    for (const Listed& listed : *list) {
      if (listed.who.id == id) return listed.number;
    }
  }
  return std::nullopt;
}

Progress View::progress() const {
  Progress progress;
  for (size_t place = 0; place < members.size(); ++place) progress.numbers[place] = members[place].number;
  progress.order = order;
  return progress;
}

View next_view(const View& view, const std::vector<Place>& stay, const std::vector<Identity>& join,
               const Progress& cut) {
  View next{.number = view.number + 1, .members = {}, .former = {}, .order = cut.order, .key = {}};
  for (size_t place = 0; place < view.members.size(); ++place) {
    Listed listed = view.members[place];
    listed.number = cut.numbers[place];
    const bool stays = std::ranges::find(stay, static_cast<Place>(place)) != stay.end();
    (stays ? next.members : next.former).push_back(std::move(listed));
  }
  for (const Identity& who : join) next.members.push_back({.who = who, .number = 0, .since = next.number});
  CONCLAVE_ASSERT(next.members.size() <= kMembersMax);
  next.former.insert(next.former.end(), view.former.begin(), view.former.end());
  if (next.former.size() > kFormerMax) next.former.resize(kFormerMax);
  return next;
}

bool share_a_member(const View& a, const View& b) {
  return std::ranges::any_of(a.members, [&](const Listed& listed) { return b.place(listed.who.id).has_value(); });
}

Progress cut_between(const View& view, const View& next) {
  Progress cut;
  for (size_t place = 0; place < view.members.size(); ++place) {
    const Listed& listed = view.members[place];
    cut.numbers[place] = next.counted(listed.who.id).value_or(listed.number);
  }
  cut.order = next.order;
  return cut;
}

}  // namespace conclave::group
