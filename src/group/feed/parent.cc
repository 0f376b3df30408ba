#include "group/feed/parent.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "group/machine.h"

namespace conclave::group::feed {

Parent::Parent(MemberId self, const Options& options, uint64_t last, uint64_t seed)
    : self_(self), options_(options), random_(seed), history_(last, options.history_bytes), told_(last) {}

// Children with a loopback address cannot be parents for other machines. If all are like that, it takes more. The last
// place is kept for a listener that every machine can connect to.
bool Parent::has_room_for(const Identity& listener) const {
  if (children_.size() < options_.children_max) return true;
  const auto is_reachable = [&](const auto& child) {
    return !is_loopback_address(child.second.who.address) || on_same_machine(child.first, listener.id);
  };
  if (std::ranges::any_of(children_, is_reachable)) return false;
  return children_.size() < 2 * options_.children_max || !is_loopback_address(listener.address);
}

void Parent::receive(MemberId from, const Listen& listen) {
  if (!children_.contains(from) && !has_room_for(listen.who)) {
    Full full;
    for (const auto& [id, child] : children_) full.children.push_back(child.who);
    answers_.push_back({from, std::move(full)});
    return;
  }
  std::erase(save_, from);  // it answered a complaint on the child's former stream
  Child child{.who = listen.who, .view = view_.number, .by_datagrams = listen.by_datagrams};
  if (listen.has && *listen.has + 1 >= history_.first() && *listen.has <= history_.last()) {
    child.sent = *listen.has;
    answers_.push_back({from, Begins{.view = view_, .at = {.numbers = {}, .order = *listen.has}}});
  } else {
    child.sent = history_.last();
    save_.push_back(from);
  }
  children_.insert_or_assign(from, std::move(child));
}

// The parent of the one that complains answers at once. The others wait for a random time, in case somebody is nearer.
void Parent::receive(Instant now, const Complaint& complaint) {
  if (complaint.from == self_ || !history_.has(complaint.first)) return;
  const Duration pause = options_.pause + options_.pause * static_cast<int64_t>(random_.below(1024)) / 1024;
  repetitions_.push_back(
      {.at = complaint.parent == self_ ? now : now + pause, .first = complaint.first, .last = complaint.last});
}

void Parent::receive(const Stretch& stretch) {
  const uint64_t end = stretch.first + stretch.messages.size();
  std::erase_if(repetitions_, [&](const Repetition& repetition) {
    return stretch.first <= repetition.first && repetition.first < end;
  });
}

void Parent::mend(MemberId child, const Complaint& complaint) {
  const auto it = children_.find(child);
  if (it == children_.end()) return;
  if (complaint.first < history_.first()) {
    it->second.sent = history_.last();
    save_.push_back(child);
    return;
  }
  for (uint64_t position = complaint.first; position <= std::min(complaint.last, history_.last());) {
    Stretch stretch = history_.stretch(position, complaint.last, kFrameBytes);
    position += stretch.messages.size();
    answers_.push_back({child, std::move(stretch)});
  }
}

std::vector<MemberId> Parent::children() const {
  std::vector<MemberId> ids;
  ids.reserve(children_.size());
  for (const auto& [id, child] : children_) ids.push_back(id);
  return ids;
}

void Parent::pass(Child& child, Instant now, Output* out) {
  const size_t before = out->send.size();
  const size_t bytes_max = child.by_datagrams ? kDatagramBytes : kFrameBytes;
  if (std::exchange(child.view, view_.number) != view_.number) out->send.push_back({child.who.id, Began{view_}});
  while (child.sent < history_.last()) {
    Stretch stretch = history_.stretch(child.sent + 1, history_.last(), bytes_max);
    child.sent = stretch.first + stretch.messages.size() - 1;
    const bool is_told = child.by_datagrams && stretch.messages.front().content.size() <= kDatagramBytes;
    if (!is_told) out->send.push_back({child.who.id, std::move(stretch)});
  }
  const bool is_silent = out->send.size() == before;
  if (is_silent && now - child.told < options_.beat) return;
  if (is_silent) out->send.push_back({child.who.id, Stretch{.first = history_.last() + 1, .messages = {}}});
  child.told = now;
}

void Parent::take_output(Instant now, Output* out, Instant* next) {
  std::ranges::move(std::exchange(answers_, {}), std::back_inserter(out->send));
  std::ranges::move(std::exchange(save_, {}), std::back_inserter(out->save));
  for (auto& [id, child] : children_) {
    pass(child, now, out);
    *next = std::min(*next, child.told + options_.beat);
  }
  if (!options_.datagrams) return;

  if (source_) {
    const bool silent = told_ == history_.last();
    while (told_ < history_.last()) {
      Stretch stretch = history_.stretch(told_ + 1, history_.last(), kDatagramBytes);
      told_ = stretch.first + stretch.messages.size() - 1;
      out->tell.emplace_back(std::move(stretch));
      told_at_ = now;
    }
    if (silent && now - told_at_ >= options_.beat) {
      out->tell.emplace_back(Stretch{.first = told_ + 1, .messages = {}});
      told_at_ = now;
    }
    *next = std::min(*next, told_at_ + options_.beat);
  } else {
    told_ = history_.last();
  }
  for (const Repetition& repetition : repetitions_) {
    if (repetition.at > now) {
      *next = std::min(*next, repetition.at);
    } else if (history_.has(repetition.first)) {
      out->tell.emplace_back(history_.stretch(repetition.first, repetition.last, kDatagramBytes));
    }
  }
  std::erase_if(repetitions_, [&](const Repetition& repetition) { return repetition.at <= now; });
}

}  // namespace conclave::group::feed
