#include "admin/group/look.h"

#include <algorithm>
#include <utility>

#include "group/machine.h"
#include "wire/seal/cipher.h"

namespace conclave::cli {

Look::Look(const env::World& world, uint64_t machine, const group::View& view,
           std::function<void(std::vector<FoundMember>)> done)
    : executor_(world.executor),
      self_(group::make_member_id(machine, world.entropy.u64())),
      view_(view),
      done_(std::move(done)),
      timer_(executor_.schedule(kPatience, [this] { finish(); })),
      links_(world.network, world.executor, world.clock, *this) {
  links_.begin({.id = self_, .name = {}, .address = {}}, world.entropy.bytes(wire::seal::kNonceBytes));
  links_.add_key(view_);
  std::vector<group::Identity> members;
  members.reserve(view_.members.size());
  for (const group::Listed& listed : view_.members) members.push_back(listed.who);
  links_.reach(members);
}

Look::~Look() {
  executor_.cancel(timer_);
}

// It says nothing new to a member, which has no newcomer of this id.
void Look::on_connected(group::MemberId to) {
  if (found_.try_emplace(to, Presence::lives).second) links_.send(to, group::Holds{.view = view_.number});
}

void Look::end(group::MemberId who) {
  if (done_ == nullptr) return;  // links go on dialling
  found_[who] = Presence::ended;
  const bool all = found_.size() == view_.members.size() &&
                   std::ranges::all_of(found_, [](const auto& one) { return one.second == Presence::ended; });
  if (!all) return;
  executor_.cancel(timer_);
  timer_ = executor_.schedule(Duration(), [this] { finish(); });
}

void Look::finish() {
  timer_ = 0;
  std::vector<FoundMember> members;
  members.reserve(view_.members.size());
  for (const group::Listed& listed : view_.members) {
    const auto it = found_.find(listed.who.id);
    const bool is_local = group::on_same_machine(listed.who.id, self_);
    Presence presence = it == found_.end() ? Presence::silent : it->second;
    if (presence == Presence::ended && !is_local && group::is_loopback_address(listed.who.address))
      presence = Presence::elsewhere;
    members.push_back({.who = listed.who, .presence = presence, .is_local = is_local});
  }
  std::exchange(done_, nullptr)(std::move(members));
}

}  // namespace conclave::cli
