// What a joining process does when there is no member to follow: it waits, or restarts the group (joining.h).
#include <algorithm>
#include <fmt/format.h>

#include "base/plant.h"
#include "client/group/joining.h"
#include "group/machine.h"

namespace conclave::group {
namespace {

constexpr Duration kRoundPause = Duration::millis(200);  // before all members are asked again
constexpr Duration kRestartPause = Duration::seconds(1);
// The lock has to be free twice, this far apart: a member takes it only after its view is written, and again after
// its session has expired.
constexpr Duration kUnlockedFor = Duration::seconds(2);

}  // namespace

void Joining::wait_for_members() {
  std::string silent;
  bool is_foreign_loopback = false;
  for (const Listed& listed : view_.members) {
    if (replaced_.contains(listed.who.id)) continue;
    silent += fmt::format("{}{} ({})", silent.empty() ? "" : ", ", listed.who.address, listed.who.name);
    is_foreign_loopback |= is_loopback_address(listed.who.address) && !on_same_machine(listed.who.id, self_.id);
  }
  context_.say(fmt::format(
      "no member of view {} (the group's last member list) answers. The members at {} may still have the group's "
      "state. {}If all members are permanently lost, `conclave group forget` lets the group restart without its state",
      view_.number, silent,
      is_foreign_loopback ? "If a member with a loopback address is running on another machine, restart that member "
                            "with an address that this machine can reach. "
                          : ""));
  read_after(kRoundPause);
}

void Joining::restart_group() {
  // The program's state lacks what the group confirmed later, and a service has no way to become empty again.
  if (past_ != Past::none && !CONCLAVE_PLANT(old_state_restarts_group)) {
    context_.report(
        "the group has no members left, and this process cannot restart it because its state is out of date. Start a "
        "new process, or join with a new Service object",
        past_ == Past::loaded);
    return read_after(kRestartPause);
  }
  const auto has_ended = [](const auto& entry) { return on_same_machine(entry.first, entry.second); };
  if (std::ranges::all_of(replaced_, has_ended)) return write_first_view();
  lock_.probe(alive_.guard([this, number = view_.number](const chubby::Outcome<bool>& is_held) {
    if (number == view_.number && !leader_ && !is_paused_ && !begins_group_) on_probe(is_held.value_or(true));
  }));
}

void Joining::on_probe(bool is_held) {
  const Instant now = context_.clock.now();
  if (is_held) {
    unlocked_since_.reset();
    context_.say(
        fmt::format("the group cannot restart yet: new processes answer at all addresses of its last member list (view "
                    "{}), such as {}, but an old member still has a session with the cell. If that member has crashed, "
                    "its session expires in a few seconds. If it is running on another machine, give each process an "
                    "address of its own that the others can reach",
                    view_.number, view_.members.front().who.address));
    return read_after(kRestartPause);
  }
  if (!unlocked_since_) unlocked_since_ = now;
  if (now - *unlocked_since_ >= kUnlockedFor) return write_first_view();
  read_after(kUnlockedFor);
}

// The last member has left before this process was admitted. If the program has everything that the group delivered,
// it continues the group.
bool Joining::inherit(const View& empty) {
  if (empty.number != view_.number + 1 || newcomer_->held() != cut_between(view_, empty)) return false;
  newcomer_->receive(Began{empty});
  intake_->deliver(newcomer_->take_output().deliver);
  newcomer_.reset();
  context_.links.reach({});
  view_ = empty;
  write_first_view();
  return true;
}

void Joining::write_first_view() {
  context_.executor.cancel(timer_);
  begins_group_ = true;
  context_.file.write(next_view(view_, {}, {self_}, view_.progress()));
}

}  // namespace conclave::group
