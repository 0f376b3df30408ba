#include "group/watch.h"

#include <algorithm>
#include <bit>

#include "base/plant.h"

namespace conclave::group {

Duration Watch::patience(const Peer& peer) const {
  return timing_.silence + timing_.silence * peer.slowness.steps() / 2;
}

void Watch::heard(MemberId from, Instant now) {
  const auto it = peers_.find(from);
  if (it == peers_.end()) return;
  Peer& peer = it->second;
  const Duration silent = now - peer.heard;
  if (silent > timing_.silence / 2) {
    peer.slowness.more();
  } else if (silent >= timing_.beat) {
    peer.slowness.less();
  }
  peer.heard = now;
  peer.refused = false;
}

void Watch::refused(MemberId who) {
  if (const auto it = peers_.find(who); it != peers_.end()) it->second.refused = true;
}

void Watch::find_slow(const Member& member, Instant now) {
  blocker_.reset();
  auto remaining = 1 + static_cast<size_t>(std::ranges::count_if(peers_, [&](const auto& entry) {
                     return !entry.second.too_slow && !is_gone(entry.second, now);
                   }));
  const auto far_behind = member.unheld_bytes() < kWindowBytes / 2 ? std::nullopt : member.slow_one();
  // The youngest first, so that all members choose the same ones.
  for (auto place = static_cast<Place>(member.view().members.size()); place-- > 0;) {
    const MemberId id = member.view().members[place].who.id;
    if (id == member.id()) continue;
    Peer& peer = peers_.at(id);
    const bool is_full = member.is_full(place) && !member.is_full(member.place()) && !CONCLAVE_PLANT(hung_member_kept);
    if (peer.too_slow || is_gone(peer, now) || (!is_full && far_behind != id)) {
      peer.slow_since.reset();
      continue;
    }
    if (!peer.slow_since) peer.slow_since = now;
    if (now - *peer.slow_since < timing_.slow) continue;
    if (remaining > timing_.members_min) {
      peer.too_slow = true;
      --remaining;
    } else {
      blocker_ = id;
    }
  }
}

Duration Watch::delay(const Member& member) const {
  const auto stay = member.staying();
  const auto older = static_cast<Places>(stay & ((1U << member.place()) - 1));
  const auto expelled = std::ranges::count_if(peers_, [&](const auto& entry) {
    return (stay >> *member.view().place(entry.first) & 1) == 0 && !entry.second.refused;
  });
  const Duration if_full = expelled > 0 && member.is_full(member.place()) ? timing_.silence : Duration();
  return timing_.turn * std::popcount(older) + timing_.silence / 2 * std::max<int64_t>(0, expelled - 1) + if_full;
}

void Watch::forgive(Duration late, Instant now) {
  for (auto& [id, peer] : peers_) {
    peer.heard = std::min(now, peer.heard + late);
    if (peer.slow_since) peer.slow_since = std::min(now, *peer.slow_since + late);
  }
}

Instant Watch::tick(Member& member, Instant now) {
  if (next_ && now > *next_) forgive(now - *next_, now);
  const Instant next = look(member, now);
  next_ = next;
  return next;
}

Instant Watch::look(Member& member, Instant now) {
  if (member.view().number != view_) {
    view_ = member.view().number;
    std::map<MemberId, Peer> peers;
    for (const Listed& listed : member.view().members) {
      const MemberId id = listed.who.id;
      if (id == member.id()) continue;
      const auto known = peers_.find(id);
      Peer peer = known != peers_.end() ? known->second : Peer{.heard = now};
      peer.too_slow = false;
      peers.emplace(id, peer);
    }
    peers_ = std::move(peers);
    due_since_.reset();
  }
  Instant next = now + timing_.beat;
  find_slow(member, now);
  for (const auto& [id, peer] : peers_) {
    if (!is_gone(peer, now)) next = std::min(next, peer.heard + patience(peer));
    member.suspect(id, is_gone(peer, now) || peer.too_slow);
  }
  if (now - beat_at_ >= timing_.beat) {
    member.beat();
    beat_at_ = now;
  }
  next = std::min(next, beat_at_ + timing_.beat);

  if (!member.change_is_due()) {
    due_since_.reset();
    return next;
  }
  if (!due_since_) {
    due_since_ = now;
    turn_at_ = now;
  }
  if (now - *due_since_ >= timing_.newcomer) member.leave_newcomer();
  if (const Instant turn = turn_at_ + delay(member); now < turn) return std::min(next, turn);
  member.change();
  turn_at_ = now + timing_.turn;  // in case it does not get through
  return std::min(next, turn_at_ + delay(member));
}

}  // namespace conclave::group
