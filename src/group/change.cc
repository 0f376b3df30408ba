// How a member goes from one view to the next (member.h).
#include <algorithm>
#include <bit>
#include <utility>

#include "base/plant.h"
#include "group/member.h"
#include "group/staying.h"

namespace conclave::group {

void Member::suspect(MemberId who, bool gone) {
  const auto place = view_.place(who);
  if (!place || *place == self_) return;
  const auto bit = static_cast<Places>(1U << *place);
  unheard_ = static_cast<Places>(gone ? unheard_ | bit : unheard_ & ~bit);
  choose_staying();
}

void Member::choose_staying() {
  std::array<Places, kMembersMax> unheard{};
  for (size_t place = 0; place < size(); ++place) {
    if ((unheard_ >> place & 1) == 0) unheard[place] = peers_[place].report.unheard;  // it is of now
  }
  unheard[self_] = unheard_;
  staying_ = group::staying(size(), self_, unheard);
}

bool Member::change_is_due() const {
  if (stopped_ || leaves_ || std::popcount(staying_) < static_cast<int>(size())) return true;
  const bool has_room = size() < kMembersMax;
  if (has_room && followers_.ready()) return true;
  return std::ranges::any_of(
      peers_, [&](const Peer& peer) { return peer.report.leaves || (has_room && peer.report.newcomer.has_value()); });
}

void Member::change() {
  if (ended_ || !change_is_due()) return;
  if (!stopped_ && std::popcount(staying_) == static_cast<int>(size())) {
    if (!std::exchange(asks_cell_, true)) output_.read = true;
    return;
  }
  stop();
  proposes_ = true;
}

void Member::in_file(const View& there) {
  if (ended_) return;
  if (there.number > view_.number) return begin(there);
  // The file was lost or restored, and other processes have reached the same number. The group in the file continues.
  if (there.number == view_.number && there.members != view_.members) return end(view_.members[self_].number);
  const bool may_change = std::exchange(asks_cell_, false) && change_is_due();
  if (may_change) stop();
  proposes_ = may_change || stopped_;
}

// From now on it acknowledges only what the others give it for the cut.
void Member::stop() {
  if (stopped_) return;
  hold_more();
  stopped_ = true;
}

// --- the cut

// Of those who hold the most of something the oldest gives it to the others.
template <class Part>
bool Member::is_giver(Part part) const {
  for (size_t place = 0; place < size(); ++place) {
    if (place == self_ || !stays(place) || !peers_[place].report.stopped) continue;
    const uint64_t theirs = part(peers_[place].report.held);
    if (theirs > part(held_) || (theirs == part(held_) && place < self_)) return false;
  }
  return true;
}

void Member::mend(Place to, Batch* batch) {
  Peer& peer = peers_[to];
  if (!peer.report.stopped || !stays(to)) return;
  peer.mended.join(peer.report.held);
  if (peer.mended.order < held_.order && is_giver([](const Progress& held) { return held.order; })) {
    batch->first = peer.mended.order + 1;
    for (uint64_t position = batch->first; position <= held_.order; ++position) {
      batch->ordered.push_back(log_.ordered(position));
    }
    peer.mended.order = held_.order;
  }
  const auto members = static_cast<Place>(size());
  for (Place sender = 0; sender < members; ++sender) {
    uint64_t& has = peer.mended.numbers[sender];
    if (has >= held_.numbers[sender]) continue;
    if (!is_giver([sender](const Progress& held) { return held.numbers[sender]; })) continue;
    for (const Item& item : log_.direct(sender)) {
      if (item.number > has && item.number <= held_.numbers[sender]) batch->direct.push_back(item);
    }
    has = held_.numbers[sender];
  }
}

// A full member must not win the race against the members that expel it: the group would be left with a hung program.
bool Member::defers_to_others() const {
  if (takes_more_) return false;
  const auto members = static_cast<Place>(size());
  for (Place place = 0; place < members; ++place) {
    const bool is_heard = (unheard_ >> place & 1) == 0;
    if (!stays(place) && is_heard && !is_full(place) && !report(place).leaves) return true;
  }
  return false;
}

// Once all that stay hold the cut.
void Member::propose() {
  if (defers_to_others()) return;
  Progress cut = held_;
  std::vector<Place> staying;
  const auto members = static_cast<Place>(size());
  for (Place place = 0; place < members; ++place) {
    if (!stays(place)) continue;
    const Report& report = last_report(place);
    if (!report.stopped) return;
    if (!CONCLAVE_PLANT(cut_of_proposer)) cut.join(report.held);
    if (!report.leaves) staying.push_back(place);
  }
  for (const Place place : staying) {
    if (!last_report(place).held.covers(cut) && !CONCLAVE_PLANT(cut_not_awaited)) return;
  }
  const auto joining = newcomers(cut);
  if (!joining) return;
  proposes_ = false;
  // Of those who do not answer some may live. If all the others leave the group is theirs.
  if (staying.empty() && joining->empty() && std::popcount(staying_) < static_cast<int>(size())) {
    output_.read = true;
    return;
  }
  output_.propose = next_view(view_, staying, *joining, cut);
}

// Those that may take part. Nothing: one is waited for.
std::optional<std::vector<Identity>> Member::newcomers(const Progress& cut) const {
  std::vector<Identity> found;
  for (size_t place = 0; place < size() && size() + found.size() < kMembersMax; ++place) {
    const auto& newcomer = last_report(place).newcomer;
    if (!stays(place) || !newcomer) continue;
    if (newcomer->held.covers(cut) || CONCLAVE_PLANT(newcomer_without_cut)) {
      found.push_back(newcomer->who);
    } else if (waits_for_newcomer_) {
      return std::nullopt;
    }
  }
  return found;
}

// --- the next view

void Member::begin(const View& next) {
  if (next.number <= view_.number) return;
  const bool follows = next.number == view_.number + 1;
  if (!follows || !next.place(id_) || !held_.covers(cut_between(view_, next))) {
    return end(next.counted(id_).value_or(view_.members[self_].number));
  }
  enter(next);
}

void Member::end(uint64_t counted) {
  ended_ = true;
  output_.out = counted;
}

void Member::enter(const View& next) {
  const Progress cut = cut_between(view_, next);
  deliver_more(cut, cut.order);
  followers_.enter(log_, cut, next, &output_.send);

  std::array<Peer, kMembersMax> peers;
  Places unheard = 0;
  for (size_t place = 0; place < size(); ++place) {
    const MemberId id = view_.members[place].who.id;
    const auto now_at = next.place(id);
    if (now_at) {
      peers[*now_at].linked = peers_[place].linked;
      if ((unheard_ >> place & 1) != 0) unheard |= static_cast<Places>(1U << *now_at);
    } else if (peers_[place].linked) {
      output_.send.push_back({id, Began{next}});
    }
  }
  view_ = next;
  self_ = *next.place(id_);
  held_ = stable_ = delivered_ = next.progress();
  peers_ = std::move(peers);
  for (Peer& peer : peers_) {
    peer.report.held = peer.mended = held_;
    peer.own = held_.numbers[self_];
    peer.order = held_.order;
  }
  log_ = Log(held_);
  handed_ = {};
  unheard_ = unheard;
  stopped_ = asks_cell_ = proposes_ = false;
  waits_for_newcomer_ = true;
  choose_staying();
  output_.deliver.emplace_back(view_);

  // What the former view did not count is sent again.
  own_.forget(held_.numbers[self_]);
  own_.enter(self_);
  for (auto item = own_.after(held_.numbers[self_]); item != own_.end(); ++item) send_in_view(*item);
}

}  // namespace conclave::group
