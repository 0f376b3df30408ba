#include "sim/group/rules.h"

#include <algorithm>

namespace conclave::sim::group {

using conclave::group::Item;
using conclave::group::Listed;

namespace {

// The key does not travel between members.
bool same_but_for_key(const View& written, View told) {
  told.key = written.key;
  return told == written;
}

}  // namespace

std::string name_of(MemberId who) {
  return fmt::format("{:04x}", who.value & 0xFFFF);
}

void Rules::add(const std::string& rule, std::string what) {
  const bool said = std::ranges::find(violations_, rule, &check::Violation::checker) != violations_.end();
  if (said || without_.contains(rule)) return;
  violations_.push_back({.checker = rule, .what = fmt::format("at {} ms: {}", clock_.now().us / 1000, what)});
}

void Rules::in_file(const View& there) {
  const auto known = written_.find(there.number);
  if (known == written_.end()) return writes(there);
  if (known->second != there) violated("views", "there are two views {}", there.number);
}

void Rules::writes(const View& next) {
  const View& view = newest();
  const auto has_state = [&](const Listed& member) {
    return view.place(member.who.id) || seen_.contains(member.who.id);
  };
  const bool restarts = !next.members.empty() && std::ranges::none_of(next.members, has_state);
  if (next.number != view.number + 1) violated("views", "view {} is written over view {}", next.number, view.number);
  for (const Listed& sender : view.members) {
    const MemberId id = sender.who.id;
    if (restarts) {
      if (!ended_.contains(id)) violated("views", "view {} restarts the group while {} runs", next.number, name_of(id));
      continue;
    }
    if (next.members.empty() && !leaving_.contains(id)) {
      violated("views", "view {} has no members, and {} has not left", next.number, name_of(id));
    }
    const uint64_t counted = next.counted(id).value_or(0);
    if (const auto safe = safe_.find(id); safe != safe_.end() && safe->second > counted) {
      violated("kept", "view {} counts {} messages of {}, whose {} was safe", next.number, counted, name_of(id),
               safe->second);
    }
    for (const Listed& member : view.members) {
      if (!next.place(member.who.id) || delivered(member.who.id, id) <= counted) continue;
      violated("kept", "view {} counts {} messages of {}, of which {}, who stays, has delivered {}", next.number,
               counted, name_of(id), name_of(member.who.id), delivered(member.who.id, id));
    }
  }
  note(next.number);
  written_.emplace(next.number, next);
  if (on_view_) on_view_(next);
}

void Rules::sends(MemberId who, uint64_t number, Order order, BytesView content) {
  const Delivered message{
      .sender = who,
      .item = {.sender = 0, .order = order, .number = number, .needs = {}, .content = Blob(Bytes(content))}};
  std::vector<Sent>& sent = sent_[who];
  sent.push_back({.digest = digest_of(message), .after = {}});
  if (order != Order::fifo) sent.back().after = seen_[who].numbers;
  if (sent.size() != number) violated("senders", "message {} of {} has number {}", sent.size(), name_of(who), number);
  ++sent_count_;
}

void Rules::holds(MemberId who, uint64_t view, const Progress& held) {
  Seen& seen = seen_[who];
  seen.holding_view = view;
  seen.held = held;
}

void Rules::delivers(MemberId who, const Delivered& message, const State& state) {
  Seen& seen = seen_[who];
  const Item& item = message.item;
  const auto what = [&] { return fmt::format("message {} of {}", item.number, name_of(message.sender)); };
  const uint64_t digest = digest_of(message);
  ++deliveries_;
  note(digest ^ who.value);

  uint64_t& last = seen.numbers[message.sender];
  const std::vector<Sent>& sent = sent_[message.sender];
  const bool is_sent = item.number >= 1 && item.number <= sent.size();
  if (!is_sent || sent[item.number - 1].digest != digest) {
    violated("once", "{} delivers {}, which was not sent so", name_of(who), what());
  }
  if (item.number <= last) violated("once", "{} delivers {} again", name_of(who), what());
  if (item.number > last + 1) violated("senders", "{} delivers {} after {}", name_of(who), what(), last);
  if (is_sent) {
    for (const auto& [sender, number] : sent[item.number - 1].after) {
      if (seen.numbers[sender] >= number) continue;
      violated("causes", "{} delivers {} before message {} of {}, which its sender had delivered", name_of(who), what(),
               number, name_of(sender));
    }
  }
  last = item.number;

  if (is_ordered(item.order)) {
    const std::pair<uint64_t, uint64_t> place{seen.view, ++seen.position};
    const auto known = order_.try_emplace(place, message.sender, item.number).first->second;
    if (known != std::pair(message.sender, item.number)) {
      violated("order", "{} delivers {} at position {}, where others had message {} of {}", name_of(who), what(),
               place.second, known.second, name_of(known.first));
    }
    passed_.emplace(seen.position, state.in_order);
    if (all_in_order_ && states_.try_emplace(place, state).first->second != state) {
      violated("states", "{} has another state than others after position {}", name_of(who), place.second);
    }
  }
  if (item.order != Order::safe) return;
  if (!all_hold(seen.view, message.sender, item.number)) {
    violated("safe", "{} delivers {}, which not all hold", name_of(who), what());
  }
  uint64_t& safe = safe_[message.sender];
  safe = std::max(safe, item.number);
}

bool Rules::holds(const Seen& seen, uint64_t view, MemberId sender, uint64_t number) const {
  if (seen.holding_view == view) return seen.held.numbers[written_.at(view).place(sender).value_or(0)] >= number;
  return seen.holding_view > view && written_.at(view + 1).counted(sender).value_or(0) >= number;
}

bool Rules::all_hold(uint64_t view, MemberId sender, uint64_t number) const {
  const auto lacks_it = [&](const Listed& member) {
    const auto seen = seen_.find(member.who.id);
    return seen == seen_.end() || !holds(seen->second, view, sender, number);
  };
  const View& here = written_.at(view);
  if (std::ranges::none_of(here.members, lacks_it)) return true;
  const auto next = written_.find(view + 1);
  if (next == written_.end() || next->second.counted(sender).value_or(0) < number) return false;
  return std::ranges::none_of(next->second.members, [&](const Listed& member) {  // of newcomers `states` tells
    return here.place(member.who.id).has_value() && lacks_it(member);
  });
}

void Rules::founds(MemberId who, const View& view, const State& state) {
  if (state != State())
    violated("states", "{} restarts the group in view {} with an old state", name_of(who), view.number);
  Seen& seen = seen_[who];
  for (const Listed& former : view.former) seen.numbers[former.who.id] = former.number;
  seen.position = view.order;
  passed_.emplace(seen.position, state.in_order);
}

void Rules::hears(MemberId who, uint64_t position, const State& state) {
  ++heard_;
  note(position ^ who.value);
  seen_[who].position = position;
  if (passed_.contains({position, state.in_order})) return;
  violated("heard", "listener {} has at position {} a state that no member had there", name_of(who), position);
}

void Rules::enters(MemberId who, const View& view, const State& state) {
  Seen& seen = seen_[who];
  note(view.number ^ who.value);
  const auto written = written_.find(view.number);
  if (written == written_.end() || !same_but_for_key(written->second, view)) {
    violated("views", "{} is in a view {} that is not the one of the cell", name_of(who), view.number);
    return;
  }
  const bool goes_on = seen.view != 0 && seen.view != view.number;
  seen.view = view.number;
  if (!goes_on) return;  // it has just got the state, and perhaps some messages of this view
  for (const auto* list : {&view.members, &view.former}) {
    for (const Listed& sender : *list) {
      if (seen.numbers[sender.who.id] == sender.number) continue;
      violated("together", "{} goes on to view {} with {} messages of {}, of which that counts {}", name_of(who),
               view.number, seen.numbers[sender.who.id], name_of(sender.who.id), sender.number);
    }
  }
  if (seen.position != view.order) {
    violated("together", "{} goes on to view {} from position {}, not {}", name_of(who), view.number, seen.position,
             view.order);
  }
  if (beginnings_.try_emplace(view.number, state).first->second != state) {
    violated("states", "{} begins view {} with another state than others", name_of(who), view.number);
  }
}

void Rules::is_out(MemberId who) {
  if (newest().place(who)) violated("together", "{} is out, and a member of view {}", name_of(who), newest().number);
}

uint64_t Rules::saves(MemberId who) {
  saved_.push_back(seen_[who]);
  return saved_.size() - 1;
}

void Rules::loads(MemberId who, uint64_t saved, uint64_t position) {
  const Seen& seen = saved_.at(saved);
  if (seen.position != position) {
    violated("states", "{} gets the state of position {} as that of {}", name_of(who), seen.position, position);
  }
  seen_[who].numbers = seen.numbers;
  seen_[who].position = seen.position;
}

uint64_t Rules::delivered(MemberId who, MemberId sender) const {
  const auto seen = seen_.find(who);
  if (seen == seen_.end()) return 0;
  const auto number = seen->second.numbers.find(sender);
  return number == seen->second.numbers.end() ? 0 : number->second;
}

}  // namespace conclave::sim::group
