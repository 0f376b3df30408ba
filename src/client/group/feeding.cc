#include "client/group/feeding.h"

#include <limits>
#include <utility>
#include <variant>

#include "base/plant.h"

namespace conclave::group {

Feeding::Feeding(const Member& member, const feed::Options& options, Links& links, Transfer& transfer,
                 Broadcast* broadcast)
    : member_(member), options_(options), links_(links), transfer_(transfer), broadcast_(broadcast) {
  if (broadcast_ != nullptr) begin();
}

// The first that listens gets the state, so nothing of before is needed. REQUIRES: the member has no deliveries in its
// output. Its position includes them already, and note() would count them again.
void Feeding::begin() {
  order_ = member_.delivered().order;
  delivered_.clear();
  parent_.emplace(member_.id(), options_, order_, member_.id().value);
  view_ = member_.view().number;
  parent_->begin(member_.view());
}

void Feeding::receive(MemberId from, const Listen& listen) {
  if (!parent_ && CONCLAVE_PLANT(deliveries_fed_twice)) begin();
  requests_.insert_or_assign(from, listen);
}

void Feeding::receive(MemberId from, const Complaint& complaint) {
  if (parent_) parent_->mend(from, complaint);
}

void Feeding::hear(Instant now, const Message& message) {
  if (const auto* complaint = std::get_if<Complaint>(&message)) parent_->receive(now, *complaint);
  if (const auto* stretch = std::get_if<Stretch>(&message)) parent_->receive(*stretch);
}

void Feeding::left(MemberId listener) {
  requests_.erase(listener);
  states_.erase(listener);
  if (!parent_) return;
  parent_->gone(listener);
  if (broadcast_ == nullptr && parent_->children().empty()) parent_.reset();
}

bool Feeding::saved(MemberId listener, std::deque<Blob>* parts) {
  const auto state = states_.find(listener);
  if (state == states_.end()) return false;
  state->second.parts = std::move(*parts);
  return true;
}

void Feeding::note(const Delivery& delivery) {
  if (const auto* view = std::get_if<View>(&delivery)) {
    // All that came before it counts.
    pass_settled();
    for (auto& [listener, state] : states_) state.at = {};
    view_ = view->number;
    parent_->begin(*view);
  }
  const auto* message = std::get_if<Delivered>(&delivery);
  if (message == nullptr || !is_ordered(message->item.order)) return;
  ++order_;
  delivered_.push_back({.sender = message->sender, .view = view_, .content = message->item.content});
}

void Feeding::pass_settled() {
  while (!delivered_.empty() && order_ - delivered_.size() < member_.stable().order) {
    parent_->add(std::move(delivered_.front()));
    delivered_.pop_front();
  }
}

Instant Feeding::settle(Instant now, std::vector<Delivery>* deliveries) {
  Instant next{std::numeric_limits<int64_t>::max()};
  if (parent_) {
    for (const Delivery& delivery : *deliveries) note(delivery);
    pass_settled();
  } else if (requests_.empty()) {
    return next;
  } else {
    begin();
  }
  for (const auto& [listener, listen] : std::exchange(requests_, {})) parent_->receive(listener, listen);
  parent_->set_source(member_.place() == 0);

  feed::Output output;
  parent_->take_output(now, &output, &next);
  for (const MemberId listener : output.save) {
    const Progress at = member_.delivered();
    links_.send(listener, Begins{.view = member_.view(), .at = at});
    states_.insert_or_assign(listener, State{.at = at, .parts = {}});
    deliveries->emplace_back(Save{.newcomer = listener, .at = at});
  }
  for (const Envelope& envelope : output.send) links_.feed(envelope.to, envelope.message);
  for (const Message& message : output.tell) broadcast_->tell(message);
  for (auto it = states_.begin(); it != states_.end();) {
    auto& [listener, state] = *it;
    if (!state.parts || !member_.stable().covers(state.at)) {
      ++it;
      continue;
    }
    transfer_.add(listener, *std::move(state.parts));
    it = states_.erase(it);
  }
  return next;
}

}  // namespace conclave::group
