#include "sim/group/ending.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

namespace conclave::sim::group {
namespace {

using conclave::group::Member;

constexpr Duration kSettledWithin = Duration::seconds(30);
constexpr Duration kDeliveredWithin = Duration::seconds(2);
constexpr Duration kHeardWithin = Duration::seconds(15);
constexpr Duration kAloneWithin = Duration::seconds(10);  // whoever has been slow is borne for longer
constexpr Duration kUnblockedWithin = Duration::seconds(5);
constexpr Duration kLookEvery = Duration::millis(20);
constexpr size_t kHeartbeatBytesMax = 100;

}  // namespace

Ending::Ending(Machines& machines, Random& random, std::function<void(const std::string&)> trace)
    : machines_(machines), rules_(machines.rules()), random_(random), trace_(std::move(trace)) {}

bool Ending::within(Duration time, const std::string& rule, const std::string& after,
                    const std::function<std::string()>& why) {
  World& world = machines_.world();
  const Instant end = world.now() + time;
  std::string reason;
  do {
    world.run_for(kLookEvery);
    reason = why();
  } while (!reason.empty() && world.now() < end);
  if (!reason.empty()) rules_.violated(rule, "{} s after {} {}", time.ms() / 1000, after, reason);
  return reason.empty();
}

// --- what is not yet as it should be

std::string Ending::unsettled() {
  const View& view = rules_.newest();
  size_t running = 0;
  for (size_t machine = 0; machine < machines_.conditions().members; ++machine) {
    if (machines_.at(machine) == nullptr) continue;
    ++running;
    const Member* const member = machines_.member(machine);
    if (member == nullptr) return fmt::format("{} is no member: {}", machine, machines_.at(machine)->waits_for());
    if (member->view().number != view.number) {
      return fmt::format("{} is in view {}, not {}", machine, member->view().number, view.number);
    }
    if (member->change_is_due()) return fmt::format("{} waits for another view", machine);
  }
  if (running == 0 || running != view.members.size()) {
    return fmt::format("{} run and {} are members", running, view.members.size());
  }
  return {};
}

std::string Ending::undelivered() {
  const std::vector<size_t> members = machines_.survivors();
  for (const size_t one : members) {
    for (const size_t other : members) {
      const Member* const sender = machines_.member(other);
      if (sender == nullptr) return fmt::format("{} is no member", other);
      const uint64_t delivered = rules_.delivered(machines_.at(one)->id(), sender->id());
      if (delivered == sender->number()) continue;
      return fmt::format("{} has delivered {} messages of {}, which sent {}", one, delivered, other, sender->number());
    }
  }
  return members.empty() ? "no member is left" : "";
}

std::string Ending::unheard() {
  const std::vector<size_t> members = machines_.survivors();
  if (members.empty()) return "no member is left";
  const Process& member = *machines_.at(members.front());
  for (size_t machine = machines_.conditions().members; machine < machines_.size(); ++machine) {
    const Process* const listener = machines_.at(machine);
    if (listener == nullptr) continue;
    const bool is_equal =
        listener->position() == member.position() && listener->state().in_order == member.state().in_order;
    if (is_equal && listener->loads() > 0) continue;
    return fmt::format("listener {} is at position {} or has another state, and the members at {}: {}", machine,
                       listener->position(), member.position(), listener->waits_for());
  }
  return {};
}

// --- steps

// What an operator would do: when no member is left, all processes are started again at their addresses.
void Ending::operate() {
  const size_t members = machines_.conditions().members;
  for (size_t machine = 0; machine < members; ++machine) {
    if (machines_.at(machine) != nullptr && machines_.at(machine)->has_left()) machines_.kill(machine);
  }
  const uint64_t view = rules_.newest().number + 1;
  if (!machines_.survivors().empty() || std::exchange(restarted_at_, view) == view) return;
  trace_("no member is left: all are restarted");
  for (size_t machine = 0; machine < members; ++machine) machines_.start(machine);
}

bool Ending::settle() {
  // Suspicions from before the end of the faults may still cause a view.
  Instant since = machines_.world().now();
  return within(kSettledWithin, "live", "the last fault", [&]() -> std::string {
    operate();
    std::string why = unsettled();
    if (!why.empty()) since = machines_.world().now();
    return !why.empty() || machines_.world().now() - since >= Duration::seconds(1) ? why : "the view is new";
  });
}

bool Ending::all_deliver() {
  for (const size_t machine : machines_.survivors()) machines_.at(machine)->multicast(Order::safe, 10);
  return within(kDeliveredWithin, "kept", "the last message", [this] { return undelivered(); }) &&
         within(kHeardWithin, "heard", "the last message", [this] { return unheard(); });
}

void Ending::rest() {
  World& world = machines_.world();
  const auto calls_to_cell = [this] {
    uint64_t calls = 0;
    for (const size_t machine : machines_.survivors()) calls += machines_.at(machine)->calls_to_cell();
    return calls;
  };
  world.run_for(Duration::seconds(2));
  const std::vector<size_t> members = machines_.survivors();
  const auto is_member = [&](HostId host) { return std::ranges::count(members, host.value - World::kFirstClient) > 0; };
  const uint64_t calls = calls_to_cell();
  size_t messages = 0;
  size_t largest = 0;
  world.listen_to_connections([&](HostId from, HostId to, uint64_t /*channel*/, BytesView bytes) {
    if (!is_member(from) || !is_member(to)) return;
    ++messages;
    largest = std::max(largest, bytes.size());
  });
  world.run_for(Duration::seconds(1));
  world.listen_to_connections(nullptr);
  if (messages > members.size() * (members.size() - 1) * 11 || largest > kHeartbeatBytesMax) {
    rules_.violated("silence", "at rest {} members send {} messages a second, of up to {} bytes", members.size(),
                    messages, largest);
  }
  if (calls_to_cell() != calls) rules_.violated("alone", "at rest a member asks the cell");
  for (const size_t machine : members) {
    const Member* const member = machines_.member(machine);
    if (member == nullptr || member->messages_kept() + member->unheld_bytes() == 0) continue;
    rules_.violated("history", "at rest {} keeps {} messages, and {} bytes of its own", machine,
                    member->messages_kept(), member->unheld_bytes());
  }
}

// A newcomer and the listeners ask it for the state. Then one sender, which waits for each message, fills its backlog.
bool Ending::hang_one() {
  std::vector<size_t> members = machines_.survivors();
  if (members.size() < 3) return true;
  for (size_t i = members.size(); i > 1; --i) std::swap(members[i - 1], members[random_.below(i)]);
  const size_t hung = members[0];
  const size_t sender = members[1];
  trace_(fmt::format("the service of {} hangs; {} and the listeners are restarted", hung, members[2]));
  machines_.at(hung)->hang(true);
  machines_.start(members[2]);
  for (size_t machine = machines_.conditions().members; machine < machines_.size(); ++machine) machines_.start(machine);
  const std::string after = fmt::format("the service of {} hung", hung);
  if (!within(kSettledWithin, "blocked", after, [this] { return unsettled() + unheard(); })) return false;

  trace_(fmt::format("{} sends one message after the other", sender));
  for (int message = 0; message < 8; ++message) {
    machines_.at(sender)->multicast(Order::safe, machines_.conditions().settings.backlog_max / 4);
    const auto is_waiting = [&]() -> std::string {
      const Member* const member = machines_.member(sender);
      return member != nullptr && member->unheld_bytes() == 0 ? "" : fmt::format("a message of {} waits", sender);
    };
    if (!within(kUnblockedWithin, "blocked", after, is_waiting)) return false;
  }
  machines_.at(hung)->hang(false);
  return within(kSettledWithin, "live", "the end of the hang", [this] { return unsettled(); }) && all_deliver();
}

// Its last message reaches all members but one. Among other faults a group that hangs on that is soon set free by
// chance.
bool Ending::kill_sender() {
  const std::vector<size_t> members = machines_.survivors();
  if (members.size() < 3 || machines_.conditions().all_in_order) return true;
  trace_(fmt::format("{} is killed while its last message has not reached {}", members[0], members[1]));
  machines_.world().cut(Machines::host_of(members[0]), Machines::host_of(members[1]));
  machines_.at(members[0])->multicast(Order::fifo, 10);
  machines_.world().run_for(Duration::millis(30));
  machines_.kill(members[0], Crash::power_cut);
  return within(kAloneWithin, "live", "the death of a sender", [this] { return unsettled(); }) && all_deliver();
}

void Ending::leave_one() {
  const std::vector<size_t> members = machines_.survivors();
  const size_t left = members[random_.below(members.size())];
  for (const size_t machine : members) machines_.at(machine)->multicast(Order::safe, 10);
  machines_.world().run_for(Duration::micros(static_cast<int64_t>(random_.between(1, 5'000))));
  trace_(fmt::format("all but {} are killed", left));
  for (const size_t machine : members) {
    if (machine != left) machines_.kill(machine, random_.chance(1, 2) ? Crash::kill : Crash::power_cut);
  }
  if (within(kAloneWithin, "alone", "all others died", [this] { return unsettled(); })) all_deliver();
}

void Ending::check() {
  if (!all_deliver()) return;
  rest();
  if (random_.chance(1, 2) && !hang_one()) return;
  if (random_.chance(1, 2) && !kill_sender()) return;
  if (!machines_.survivors().empty()) leave_one();
}

}  // namespace conclave::sim::group
