#include "group/member.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/overloaded.h"
#include "base/plant.h"

namespace conclave::group {

Member::Member(MemberId self, View view)
    : id_(self),
      view_(std::move(view)),
      self_(*view_.place(self)),
      own_(self_, view_.members[self_].number),
      log_(view_.progress()),
      held_(view_.progress()),
      stable_(held_),
      delivered_(held_) {
  for (Peer& peer : peers_) peer.report.held = held_;
  choose_staying();
}

// --- messages

uint64_t Member::multicast(Order order, Blob content) {
  CONCLAVE_ASSERT(content.size() <= kMessageMax);
  const Item& item = own_.add(order, std::move(content));
  if (!stopped_) send_in_view(item);
  return item.number;
}

// tell_news() sends it to the others.
void Member::send_in_view(const Item& item) {
  if (!is_ordered(item.order)) {
    log_.add_direct(item);
  } else if (is_head()) {
    handed_[self_].push_back(item);
  }
}

void Member::receive(MemberId from, Message message) {
  if (ended_) return;
  std::visit(Overloaded{
                 [&](Batch& batch) {
                   const auto place = view_.place(from);
                   if (place && (batch.view == view_.number || CONCLAVE_PLANT(old_report_counted)))
                     return take(*place, std::move(batch));
                   // It is left out, and does not know it.
                   if (!place && batch.view < view_.number) output_.send.push_back({from, Began{view_}});
                 },
                 [&](const Began& began) { begin(began.view); },
                 [&](const Follow& follow) {
                   followers_.add(follow.who, delivered_);
                   output_.send.push_back({from, Begins{.view = view_, .at = delivered_}});
                   output_.deliver.emplace_back(Save{.newcomer = from, .at = delivered_});
                 },
                 [&](const Holds& holds) {
                   if (holds.view == view_.number) followers_.take(from, holds);
                 },
                 [](const auto& /*for newcomers*/) {},
             },
             message);
}

void Member::take(Place from, Batch batch) {
  Peer& peer = peers_[from];
  peer.here = true;
  for (Item& item : batch.direct) log_.add_direct(std::move(item));
  for (Item& item : batch.handed) {
    const std::deque<Item>& waiting = handed_[from];
    const uint64_t known = waiting.empty() ? held_.numbers[from] : waiting.back().number;
    if (is_head() && item.sender == from && item.number > known) handed_[from].push_back(std::move(item));
  }
  uint64_t position = batch.first;
  for (Item& item : batch.ordered) {
    if (const Item* const own = item.sender == self_ ? own_.find(item.number) : nullptr) item = *own;
    log_.add_ordered(position++, std::move(item));
  }
  if (!batch.report) return;
  if (batch.report->stopped && !CONCLAVE_PLANT(stop_not_heeded)) stop();
  peer.report = *std::move(batch.report);
  choose_staying();
}

// --- what it holds, orders and delivers

void Member::hold_more() {
  if (!takes_more_ && !stopped_) return;
  do {
    while (log_.next(held_) != nullptr) {
    }
  } while (is_head() && !stopped_ && order_more());
}

// The head gives a message its place once it holds all that it comes after.
bool Member::order_more() {
  bool any = false;
  for (size_t place = 0; place < size(); ++place) {
    std::deque<Item>& waiting = handed_[place];
    while (!waiting.empty() && can_follow(waiting.front(), held_)) {
      log_.add_ordered(log_.last() + 1, std::move(waiting.front()));
      waiting.pop_front();
      any = log_.next(held_) != nullptr;
    }
  }
  return any;
}

void Member::deliver_more(const Progress& limit, uint64_t safe_to) {
  const uint64_t ready = std::min({limit.order, safe_to, log_.last()});
  if (ready > delivered_.order) output_.deliver.reserve(output_.deliver.size() + ready - delivered_.order);
  while (const Item* item = log_.next(delivered_, limit, safe_to)) {
    if (is_ordered(item->order)) {
      own_.saw_order(delivered_.order);
    } else if (item->sender != self_) {
      own_.saw_direct(item->sender, item->number);
    }
    output_.deliver.emplace_back(Delivered{.sender = view_.members[item->sender].who.id, .item = *item});
  }
}

Output Member::take_output() {
  if (ended_) return std::exchange(output_, {});
  hold_more();
  if (!stopped_) {
    stable_ = held_;
    for (size_t place = 0; place < size(); ++place) {
      if (place != self_) stable_.meet(peers_[place].report.held);
    }
    deliver_more(held_, CONCLAVE_PLANT(safe_before_all_hold) ? held_.order : stable_.order);
    own_.forget(stable_.numbers[self_]);
  }
  followers_.pass(log_, held_, stable_, &output_.send);
  tell_others();
  if (proposes_) propose();
  if (!stopped_) {
    Progress done = stable_;
    done.meet(delivered_);
    if (CONCLAVE_PLANT(history_not_kept)) done.numbers = delivered_.numbers;
    log_.forget(done);
  }
  return std::exchange(output_, {});
}

std::optional<MemberId> Member::slow_one() const {
  size_t slow = self_;
  uint64_t least = held_.numbers[self_];  // which one member holds
  uint64_t rest = least;                  // which all but that one do
  for (size_t place = 0; place < size(); ++place) {
    if (place == self_) continue;
    const uint64_t held = peers_[place].report.held.numbers[self_];
    if (held < least) {
      rest = slow == self_ ? rest : least;
      least = held;
      slow = place;
    } else {
      rest = std::min(rest, held);
    }
  }
  if (size() < 3 || slow == self_ || (rest - least) * 2 < number() - least) return std::nullopt;
  return view_.members[slow].who.id;
}

// --- what it tells the others

Report Member::own_report() const {
  const auto unheard = static_cast<Places>(takes_more_ ? unheard_ : unheard_ | 1U << self_);
  return {.held = held_, .stopped = stopped_, .leaves = leaves_, .unheard = unheard, .newcomer = followers_.ready()};
}

void Member::beat() {
  for (Peer& peer : peers_) peer.told_report = false;
}

void Member::connected(MemberId to) {
  const auto place = view_.place(to);
  if (!place || *place == self_) return;
  Peer& peer = peers_[*place];
  peer.linked = true;
  peer.told_view = peer.here;
  peer.told_report = false;
  peer.own = peer.report.held.numbers[self_];
  peer.order = peer.report.held.order;
  peer.mended = peer.report.held;
}

void Member::disconnected(MemberId to) {
  if (const auto place = view_.place(to)) {
    peers_[*place].linked = false;
  } else {
    followers_.remove(to);
  }
}

void Member::tell_others() {
  if (Report report = own_report(); report != told_) {
    told_ = std::move(report);
    beat();
  }
  for (size_t place = 0; place < size(); ++place) {
    Peer& peer = peers_[place];
    if (place == self_ || !peer.linked) continue;
    const MemberId to = view_.members[place].who.id;
    if (!std::exchange(peer.told_view, true)) output_.send.push_back({to, Began{view_}});
    Batch batch{.view = view_.number, .direct = {}, .handed = {}, .first = 0, .ordered = {}, .report = {}};
    if (stopped_) {
      mend(static_cast<Place>(place), &batch);
    } else {
      tell_news(static_cast<Place>(place), &batch);
    }
    if (!std::exchange(peer.told_report, true)) {
      batch.report = told_;
      if (CONCLAVE_PLANT(stop_not_told)) batch.report->stopped = stopped_ && stays(place);
    }
    if (batch.report || !batch.direct.empty() || !batch.handed.empty() || !batch.ordered.empty()) {
      output_.send.push_back({to, std::move(batch)});
    }
  }
}

void Member::tell_news(Place to, Batch* batch) {
  Peer& peer = peers_[to];
  const auto first = own_.after(peer.own);
  if (to == 0) batch->handed.reserve(static_cast<size_t>(own_.end() - first));
  for (auto item = first; item != own_.end(); ++item) {
    if (!is_ordered(item->order)) {
      batch->direct.push_back(*item);
    } else if (to == 0) {
      batch->handed.push_back(*item);
    }
  }
  peer.own = own_.number();
  if (!is_head()) return;
  batch->first = peer.order + 1;
  batch->ordered.reserve(log_.last() - peer.order);
  for (uint64_t position = batch->first; position <= log_.last(); ++position) {
    batch->ordered.push_back(log_.ordered(position));
    if (batch->ordered.back().sender == to) batch->ordered.back().content = {};
  }
  peer.order = log_.last();
}

}  // namespace conclave::group
