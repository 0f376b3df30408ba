#include "client/group/joining.h"

#include <fmt/format.h>
#include <utility>
#include <variant>

#include "base/overloaded.h"
#include "base/plant.h"
#include "group/machine.h"

namespace conclave::group {
namespace {

constexpr Duration kLook = Duration::seconds(1);           // at the file and at the donor, while it follows
constexpr Duration kBacklogPause = Duration::millis(200);  // until it looks at the program's backlog again
constexpr Duration kRefusedPause = Duration::seconds(2);

}  // namespace

Joining::Joining(Identity self, Past past, Context context, MemberLock& lock)
    : self_(std::move(self)), past_(past), context_(std::move(context)), lock_(lock), donors_(context_.timeout) {}

void Joining::after(Duration time, Task task) {
  context_.executor.cancel(timer_);
  timer_ = context_.executor.schedule(time, std::move(task));
}

void Joining::read_after(Duration time) {
  after(time, [this] { context_.file.read(); });
}

void Joining::pause(Duration time, const std::string& why) {
  is_paused_ = true;
  leader_.reset();
  context_.links.reach({});
  context_.say(why);
  after(time, [this] {
    is_paused_ = false;
    context_.file.read();
  });
}

void Joining::on_file(const View& there) {
  if (joined_ || lost_) return;
  if (follows()) return on_file_while_following(there);
  if (leader_ && there.number == view_.number) return;  // which is being asked
  begins_group_ = false;
  if (there.place(self_.id)) {
    context_.program.on_deliveries({there});
    joined_ = there;
    return;
  }
  lost_ = has_state();  // another process has restarted the group that this one was about to inherit
  if (lost_) return;
  if (there.number != view_.number) {
    replaced_.clear();
    unlocked_since_.reset();
  }
  view_ = there;
  for (const Listed& listed : view_.members) {
    if (listed.who.address != self_.address) continue;
    replaced_.emplace(listed.who.id, self_.id);
    context_.links.replace(listed.who.id);
  }
  if (is_paused_) return;
  if (!context_.program_has_caught_up()) return pause(kBacklogPause, kProgramIsBehind);
  candidates_ = donors_.in_order(view_);
  ask_next();
}

// --- whom to follow

// Each attempt has a stream of its own, so that nothing of an earlier one can arrive.
void Joining::ask_next() {
  leader_.reset();
  context_.links.reach({});
  std::erase_if(candidates_, [&](const Identity& who) { return replaced_.contains(who.id); });
  if (candidates_.empty()) return replaced_.size() == view_.members.size() ? restart_group() : wait_for_members();
  leader_ = candidates_.front().id;
  context_.links.reach({candidates_.front()});
  candidates_.pop_front();
  after(context_.timeout, [this] { ask_next(); });
}

void Joining::on_connected(MemberId to) {
  if (to != leader_ || follows()) return;
  context_.links.send(to, Follow{self_});
  after(context_.timeout, [this] { ask_next(); });
}

void Joining::on_gone(MemberId who, std::optional<MemberId> successor) {
  if (who != leader_ || follows()) return;
  if (successor) replaced_.emplace(who, *successor);
  ask_next();
}

void Joining::on_disconnected(MemberId to) {
  if (to != leader_) return;
  if (!follows()) return ask_next();
  leader_.reset();
  context_.file.read();
}

// Another member may be able to connect, but a view needs all of them to.
void Joining::refused() {
  const Identity& member = view_.members[*view_.place(*leader_)].who;
  pause(kRefusedPause,
        fmt::format("the member at {} cannot connect to this process at {}. {}", member.address, self_.address,
                    is_loopback_address(self_.address)
                        ? "This process has a loopback address: give it an address that other machines can reach (for "
                          "a gateway, use the --groups option)"
                        : "Check the address of this process, and the firewalls between the two machines"));
}

// --- following

void Joining::on_file_while_following(const View& there) {
  // It may be in the next view, and the member that would have told it is gone.
  if (there.place(self_.id)) return take(Began{there});
  if (leader_ && there.place(*leader_)) return;
  if (context_.file.reads_again()) return;  // this answer may be older than the end of the stream
  if (there.members.empty() && has_state()) {
    if (leader_ && !std::exchange(saw_end_, true)) return;  // its last messages may be in flight
    if (!leader_ && inherit(there)) return;
  }
  lost_ = true;
}

void Joining::look() {
  const bool is_late = !has_state() && leader_ && context_.clock.now() - part_at_ >= donors_.timeout();
  if (is_late && view_.members.size() > 1 && !CONCLAVE_PLANT(hung_donor_awaited)) {
    donors_.timed_out(*leader_);
    newcomer_.reset();
    intake_.reset();
    candidates_ = donors_.in_order(view_);
    return ask_next();
  }
  if (is_late) {
    context_.say(fmt::format("the group's only member, at {}, has not sent its state yet: it is slow or hangs",
                             view_.members.front().who.address));
  } else if (view_.members.size() == kMembersMax) {
    context_.say(
        fmt::format("the group has {} members, which is the limit: a member has to leave before this process can join",
                    kMembersMax));
  } else {
    context_.say({});
  }
  context_.file.read();
  after(kLook, [this] { look(); });
}

void Joining::on_message(MemberId from, Message message) {
  if (joined_ || lost_) return;
  const bool from_leader = from == leader_;
  std::visit(Overloaded{
                 [&](const Full&) {
                   if (from_leader && !follows()) refused();
                 },
                 [&](const Begins& begins) {
                   if (from_leader) take(begins);
                 },
                 [&](Part& part) {
                   if (!from_leader || !follows()) return;
                   part_at_ = context_.clock.now();
                   intake_->take(std::move(part));
                 },
                 [&](Passed& passed) {
                   if (from_leader && follows()) newcomer_->receive(std::move(passed));
                 },
                 // Other members tell it, too, once it is one.
                 [&](const Began& began) {
                   if (follows() && (from_leader || began.view.place(self_.id))) take(began);
                 },
                 [](const auto& /*between members*/) {},
             },
             message);
}

void Joining::take(const Begins& begins) {
  lost_ = follows();  // the first one answered an earlier request, and the parts of the two states may be mixed
  if (lost_) return;
  context_.say({});
  view_ = begins.view;
  replaced_.clear();
  intake_.emplace(context_.program, begins.at.order);
  part_at_ = context_.clock.now();
  newcomer_.emplace(self_.id).receive(begins);
  after(kLook, [this] { look(); });
}

void Joining::take(const Began& began) {
  if (began.view.number != view_.number + 1) {
    lost_ = began.view.number > view_.number;
    return;
  }
  view_ = began.view;
  newcomer_->receive(began);
  settle();
}

void Joining::settle() {
  if (!follows() || joined_ || lost_) return;
  if (is_loaded_ && context_.program_has_caught_up()) newcomer_->ready();
  Newcomer::Output output = newcomer_->take_output();
  intake_->deliver(std::move(output.deliver));
  if (output.joined) {
    joined_ = std::move(output.joined);
  } else if (intake_->overflows(context_.backlog_max)) {
    lost_ = true;
  } else if (output.send && leader_) {
    context_.links.send(*leader_, *output.send);
  }
}

}  // namespace conclave::group
