#include "group/feed/listener.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::group::feed {
namespace {

constexpr int kComplaintsToAll = 2;  // the next goes to the parent
constexpr int kDoublingsMax = 6;
constexpr size_t kWaitingMax = 100'000;

}  // namespace

Listener::Listener(Identity self, MemberId parent, const Options& options, const View& view, uint64_t state_at,
                   uint64_t seed)
    : self_(std::move(self)),
      options_(options),
      parent_id_(parent),
      random_(seed),
      parent_(self_.id, options, state_at, random_.u64()),
      view_(view),
      known_(state_at) {
  parent_.begin(view);
}

void Listener::receive(Instant now, const Stretch& stretch) {
  parent_.receive(stretch);
  uint64_t position = stretch.first;
  for (const Settled& message : stretch.messages) {
    // A member that outlived `conclave group forget` may still send messages of an older view for these positions.
    const bool is_new = position > last() && message.view >= view_.number;
    if (is_new && (position == last() + 1 || has_room())) keep(position, message);
    ++position;
  }
  known_ = std::max(known_, position - 1);
  deliver();
  look_for_gap(now);
}

bool Listener::has_room() const {
  return waiting_.size() < kWaitingMax && waiting_bytes_ < options_.history_bytes;
}

void Listener::keep(uint64_t position, const Settled& message) {
  if (waiting_.try_emplace(position, message).second) waiting_bytes_ += message.content.size();
}

void Listener::receive(const Began& began) {
  if (began.view.number <= view_.number) return;
  if (!views_.empty() && began.view.number <= views_.back().number) return;
  views_.push_back(began.view);
  deliver();
}

void Listener::deliver() {
  for (;;) {
    while (!views_.empty() && views_.front().order <= last()) {
      view_ = std::move(views_.front());
      views_.pop_front();
      parent_.begin(view_);
      output_.deliver.emplace_back(view_);
    }
    const auto next = waiting_.find(last() + 1);
    if (next == waiting_.end()) return;
    // Its view is on the way.
    if (next->second.view > view_.number && views_.empty()) return;
    output_.deliver.emplace_back(Heard{.position = next->first, .message = next->second});
    waiting_bytes_ -= next->second.content.size();
    parent_.add(std::move(next->second));
    waiting_.erase(next);
  }
}

// --- gaps

Duration Listener::pause(int complaints) {
  const Duration least = options_.pause * (int64_t{1} << std::min(complaints, kDoublingsMax));
  return least + least * static_cast<int64_t>(random_.below(1024)) / 1024;
}

void Listener::look_for_gap(Instant now) {
  const uint64_t first = last() + 1;
  if (known_ < first || waiting_.contains(first)) return gap_.reset();
  const uint64_t end = waiting_.empty() ? known_ : waiting_.begin()->first - 1;
  if (gap_ && gap_->first == first) {
    gap_->last = end;
    return;
  }
  gap_ = Gap{.first = first, .last = end, .next = now + (CONCLAVE_PLANT(complains_at_once) ? Duration() : pause(0))};
}

// Another one has complained: whoever answers it answers this one as well (RM-03).
void Listener::receive(Instant now, MemberId from, const Complaint& complaint) {
  if (from == self_.id) return;
  parent_.receive(now, complaint);
  if (gap_ && complaint.first <= gap_->first && gap_->first <= complaint.last && !CONCLAVE_PLANT(complains_at_once)) {
    gap_->next = now + pause(gap_->complaints + 1);
  }
}

void Listener::complain(Instant now) {
  const Complaint complaint{.from = self_.id, .parent = parent_id_, .first = gap_->first, .last = gap_->last};
  ++complaints_;
  if (++gap_->complaints <= kComplaintsToAll && options_.datagrams) {
    output_.tell.emplace_back(complaint);
  } else {
    output_.send.push_back({parent_id_, complaint});
  }
  gap_->next = now + pause(gap_->complaints);
}

Listener::Output Listener::take_output(Instant now) {
  deadline_ = now + options_.beat;
  if (gap_) {
    if (now >= gap_->next) complain(now);
    deadline_ = std::min(deadline_, gap_->next);
  }
  parent_.take_output(now, &output_, &deadline_);
  return std::exchange(output_, {});
}

}  // namespace conclave::group::feed
