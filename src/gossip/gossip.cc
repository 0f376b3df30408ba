#include "gossip/gossip.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/plant.h"

namespace conclave::gossip {
namespace {

constexpr uint64_t kAskingMax = 100;  // about so many of those who hear of a suspicion tell the suspected one

}  // namespace

Gossip::Gossip(const Config& config, Table known, Instant now)
    : state_{.config = config, .table = std::move(known), .random = Random(config.seed), .now = now, .output = {}},
      detector_(state_),
      anti_entropy_(state_),
      version_(std::max<uint64_t>(config.version, 1) - 1),
      began_at_(now),
      round_at_(state_.within(config.round)),
      heard_at_(now) {
  const Member* self = state_.table.find(config.self);
  if (self != nullptr) version_ = std::max(version_, self->newest());
  if (self == nullptr || self->stamp.life != Life::alive || self->address != config.address) {
    say({}, Life::alive, config.address);
  }
}

Output Gossip::tick(Instant now) {
  state_.now = now;
  for (const MemberId id : detector_.tick()) {
    Update suspicion = *state_.table.update(id, {});
    suspicion.life = Life::suspected;
    take(suspicion, true);
    state_.send(suspicion.value, Tell{.updates = {suspicion}});  // it contradicts before the rumour is round
  }
  if (due(round_at_, state_.config.round, now) && !was_away() && detector_.hears_anybody())
    tell_rumours(state_.config.fanout);
  anti_entropy_.tick(detector_);
  return finish();
}

Output Gossip::receive(Instant now, const Packet& packet) {
  state_.now = now;
  if (packet.from == state_.config.self) return finish();  // an echo, or a copy of this machine with its id
  if (was_away()) {
    detector_.forget_all();
    state_.output.forgot_all = true;
    anti_entropy_.ask(packet.address);
  }
  heard_at_ = now;
  detector_.heard(packet.from);
  if (const Member* from = state_.table.find(packet.from); from != nullptr && from->dismissed()) {
    state_.send(packet.address, Tell{.updates = {*state_.table.update(packet.from, {})}});  // U4: it has to contradict
  }
  std::visit(
      [&]<class M>(const M& message) {
        if constexpr (std::is_same_v<M, Tell>) {
          receive(packet, message);
        } else if constexpr (std::is_same_v<M, Known>) {
          for (const uint64_t mark : message.marks) rumours_.known(mark, state_.config.interest, state_.random);
        } else if constexpr (std::is_same_v<M, Sums> || std::is_same_v<M, Holdings> || std::is_same_v<M, Wanted>) {
          anti_entropy_.receive(packet, message);
        } else {
          detector_.receive(packet, message);
        }
      },
      packet.message);
  return finish();
}

Output Gossip::join(Instant now, const std::vector<std::string>& addresses) {
  state_.now = now;
  for (const std::string& address : addresses) anti_entropy_.ask(address);
  return finish();
}

bool Gossip::set(Instant now, std::string name, Bytes value) {
  state_.now = now;
  if (name.empty() || name.size() > kNameBytesMax || value.size() > kValueBytesMax) return false;
  const Member& self = *state_.table.find(state_.config.self);
  if (self.value(name) == nullptr && !self.has_room(next_version(), value)) return false;
  say(std::move(name), Life::alive, std::move(value));
  return true;
}

Output Gossip::leave(Instant now) {
  state_.now = now;
  say({}, Life::left, state_.config.address);
  // The process may exit before the next round, and so may the members that it tells.
  constexpr uint32_t kLeaveFanout = 16;
  tell_rumours(kLeaveFanout);
  return finish();
}

// U4.
bool Gossip::dismiss(Instant now, MemberId id) {
  state_.now = now;
  const Member* member = state_.table.find(id);
  if (member == nullptr || id == state_.config.self || life(id) == Life::alive || member->dismissed()) return false;
  // Versions begin with the time, so this is above all that it said before it fell silent, here or elsewhere.
  const uint64_t time = state_.config.version + static_cast<uint64_t>((now - began_at_).ms());
  const Bytes address = member->address;
  const Update dismissal{.member = id,
                         .name = {},
                         .version = std::max(member->stamp.version + 1, time),
                         .life = Life::left,
                         .value = address + Bytes(kDismissed)};
  if (take(dismissal, true) != Table::Taken::news) return false;
  state_.send(address, Tell{.updates = {dismissal}});  // if it lives it contradicts at once
  return true;
}

Life Gossip::life(MemberId id) const {
  return id == state_.config.self ? state_.table.find(id)->stamp.life : detector_.concluded(id);
}

Stage Gossip::stage(const Update& update) const {
  const Member* member = state_.table.find(update.member);
  if (member == nullptr || member->held(update.name) < stamp(update)) return Stage::susceptible;
  return rumours_.tells(mark(update)) ? Stage::infected : Stage::removed;
}

// U1.
void Gossip::say(std::string name, Life life, Bytes value) {
  version_ = next_version();
  const Update update{.member = state_.config.self,
                      .name = std::move(name),
                      .version = version_,
                      .life = life,
                      .value = std::move(value)};
  state_.table.take(update);
  state_.output.changed.push_back(update.member);
  spread(update);
}

void Gossip::spread(const Update& update) {
  if (state_.config.interest > 0) rumours_.add(update);
}

// Everything that others tell comes through here.
Table::Taken Gossip::take(const Update& update, bool rumour) {
  // Ignore a suspicion that could not be refuted any more.
  if (update.version + (update.life == Life::suspected ? 1 : 0) >= kVersionMax) return Table::Taken::ignored;
  if (update.member == state_.config.self) return contradict(update);
  const Table::Taken taken = state_.table.take(update);
  if (taken != Table::Taken::news) return taken;
  if (rumour) spread(update);
  if (update.name.empty()) detector_.learnt(update.member);
  state_.output.changed.push_back(update.member);
  return taken;
}

// Nobody knows better than this member what it has said, and whether it lives (U2): where others have something newer,
// from an earlier run or from one that does not hear it, it repeats its own word with a version above that.
Table::Taken Gossip::contradict(const Update& update) {
  const Member& self = *state_.table.find(state_.config.self);
  const Stamp own = self.held(update.name);
  if (stamp(update) <= own) return stamp(update) == own ? Table::Taken::known : Table::Taken::outdated;
  if (CONCLAVE_PLANT(suspicion_accepted) && update.life == Life::suspected) return Table::Taken::known;
  if (update.life == Life::suspected) detector_.doubted();
  if (update.name.empty() && update.life == Life::alive) ++rivals_;
  version_ = std::max(version_, update.version);
  if (update.name.empty()) {
    say({}, self.stamp.life, self.address);
  } else if (const Value* value = self.value(update.name); value != nullptr) {
    say(update.name, Life::alive, value->bytes);
  } else if (update.value.empty()) {
    return state_.table.take(update);  // an earlier run has withdrawn it, and so it stays
  } else if (self.has_room(next_version(), {})) {
    say(update.name, Life::alive, {});
  } else {
    return Table::Taken::ignored;  // all room is taken by what this run says
  }
  return Table::Taken::outdated;
}

void Gossip::tell_rumours(uint32_t fanout) {
  if (rumours_.empty()) return;
  const std::vector<Update> updates = rumours_.next(state_.table);
  if (updates.empty()) return;
  std::vector<MemberId> told{state_.config.self};
  for (uint32_t i = 0; i < fanout; ++i) {
    const Member* member = state_.table.any(state_.random, [&](const Member& one) {
      return life(one.id) <= Life::suspected && std::ranges::find(told, one.id) == told.end();
    });
    if (member == nullptr) return;
    told.push_back(member->id);
    state_.send(member->address, Tell{.rumour = true, .updates = updates});
  }
}

void Gossip::receive(const Packet& from, const Tell& tell) {
  Known known;
  Tell newer;
  size_t bytes = 0;
  for (const Update& update : tell.updates) {
    const Table::Taken taken = take(update, tell.rumour);
    // The accusers may have been cut off. A live member refutes the suspicion before many believe it.
    if (taken == Table::Taken::news && update.life == Life::suspected &&
        state_.random.below(state_.table.size()) < kAskingMax) {
      state_.send(update.value, Tell{.updates = {update}});
    }
    if (taken != Table::Taken::news) known.marks.push_back(mark(update));
    if (taken != Table::Taken::outdated) continue;
    std::optional<Update> held = state_.table.update(update.member, update.name);
    bytes += bytes_max(*held);
    if (bytes <= kUpdateBytesMax) newer.updates.push_back(*std::move(held));
  }
  if (tell.rumour && !known.marks.empty()) state_.send(from.address, std::move(known));
  if (!newer.updates.empty()) state_.send(from.address, std::move(newer));
}

}  // namespace conclave::gossip
