#include "sim/lessons/checkpoints.h"

#include <algorithm>

#include "base/overloaded.h"

namespace conclave::lessons {

Checkpoints::Output Checkpoints::step(const CheckpointEvent& event) {
  output_ = {};
  std::visit(Overloaded{
                 [&](Save) { save(); },
                 [&](SaveTogether) {
                   if (request_) return;
                   save();
                   request_ = now_;
                   reported_ = {self_};
                   send_to_others(SaveNow{now_});
                 },
                 [&](const Delivered& message) {
                   output_.drop = is_undone(message.from, message.stamp);
                   if (!output_.drop) received_[now_.interval].emplace_back(message.from, message.stamp);
                 },
                 [&](const Told& it) { told(it.from, it.message); },
                 [&](Crashed) { go_back(now_.interval); },
             },
             event);
  return std::exchange(output_, {});
}

void Checkpoints::save() {
  output_.save = ++now_.interval;
}

void Checkpoints::go_back(Interval to) {
  output_.go_back = to;
  request_.reset();
  reported_.clear();
  send_to_others(Undone{.since = {.life = now_.life, .interval = to}});
  received_.erase(received_.lower_bound(to), received_.end());
  now_ = {.life = now_.life + 1, .interval = to};
}

void Checkpoints::told(Process from, const CheckpointMessage& message) {
  std::visit(Overloaded{
                 [&](const Undone& undone) {
                   undone_[from].push_back(undone.since);
                   go_on();
                   for (const auto& [interval, messages] : received_) {
                     const bool depends = std::ranges::any_of(
                         messages, [&](const auto& it) { return it.first == from && is_undone(from, it.second); });
                     if (depends) return go_back(interval);
                   }
                 },
                 [&](SaveNow now) {
                   save();
                   request_ = now.request;
                   output_.send.emplace_back(from, Saved{now.request});
                 },
                 [&](Saved saved) {
                   if (request_ != saved.request) {  // given up meanwhile
                     output_.send.emplace_back(from, GoOn{saved.request});
                     return;
                   }
                   reported_.insert(from);
                   if (reported_.size() == processes_) go_on();
                 },
                 [&](GoOn go_on) {
                   if (request_ == go_on.request) request_.reset();
                 },
             },
             message);
}

// Who asked tells the others.
void Checkpoints::go_on() {
  if (request_ && !reported_.empty()) send_to_others(GoOn{*request_});
  request_.reset();
  reported_.clear();
}

void Checkpoints::send_to_others(const CheckpointMessage& message) {
  for (uint8_t n = 1; n <= processes_; ++n) {
    if (Process(n) != self_) output_.send.emplace_back(Process(n), message);
  }
}

bool Checkpoints::is_undone(Process from, Stamp stamp) const {
  const auto told = undone_.find(from);
  return told != undone_.end() && std::ranges::any_of(told->second, [stamp](Stamp since) {
           return stamp.life <= since.life && stamp.interval >= since.interval;
         });
}

}  // namespace conclave::lessons
