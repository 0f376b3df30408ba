#include "registry/agent.h"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>
#include <utility>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "base/log.h"
#include "env/address.h"
#include "registry/details.h"
#include "registry/zone.h"
#include "wire/gossip/datagram.h"

namespace conclave::registry {
namespace {

using gossip::Life;
using gossip::Member;
using gossip::Output;
using gossip::Packet;

constexpr Duration kLookUpPatience = Duration::seconds(5);
constexpr Duration kLeavePatience = Duration::seconds(3);
constexpr size_t kAskedMax = 16;   // of one name
constexpr size_t kOthersMax = 32;  // of look_at()
constexpr uint64_t kRecallers = 4;
constexpr Duration kTellEvery = Duration::seconds(60);
constexpr Duration kTellAloneAfter = Duration::seconds(10);  // the others may be about to begin, too
constexpr uint64_t kRivalsMax = 10;                          // one comes of a clock that went back

// What env::to_string() gives. An address that says nothing is one that nothing can be sent to.
env::Address parse_literal(std::string_view text) {
  const size_t colon = std::min(text.rfind(':'), text.size());
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  env::Address address{.host = std::string(host), .port = 0};
  if (colon < text.size()) address.port = parse_number<uint16_t>(text.substr(colon + 1)).value_or(0);
  return address;
}

}  // namespace

Result<std::unique_ptr<Agent>> Agent::start(const Outside& outside, AgentOptions options) {
  while (options.id == gossip::MemberId()) options.id = gossip::MemberId(outside.entropy.u64());
  // The first datagram comes in a later turn of the loop.
  const auto agent = std::make_shared<Agent*>(nullptr);
  auto socket = outside.network.open_datagrams(options.listen, [agent](const env::Address& from, BytesView bytes) {
    if (*agent != nullptr) (*agent)->on_datagram(from, bytes);
  });
  if (!socket) return std::unexpected(std::move(socket.error()));
  env::Address reached = options.advertise;
  if (reached.host.empty()) reached.host = (*socket)->local().host;
  if (reached.port == 0) reached.port = (*socket)->local().port;
  if (env::is_every_address(reached.host)) {
    return fail(ErrorKind::invalid_argument,
                "the agent listens on every address of this machine: use --advertise to say which one other members "
                "should use");
  }
  std::unique_ptr<Agent> out(new Agent(outside, std::move(options), env::to_string(reached)));
  out->socket_ = *std::move(socket);
  *agent = out.get();
  out->tick();
  return out;
}

gossip::Config Agent::config_of(const Outside& outside, const AgentOptions& options, const std::string& address) {
  gossip::Config config = options.gossip;
  config.self = options.id;
  config.address = address;
  config.version = static_cast<uint64_t>(std::max<int64_t>(outside.clock.wall_ms(), 1));
  config.seed = outside.entropy.u64();
  return config;
}

Agent::Agent(const Outside& outside, AgentOptions options, std::string address)
    : outside_(outside),
      options_(std::move(options)),
      address_(std::move(address)),
      group_(xxh3_64(options_.group)),
      run_(outside.entropy.u64()),
      gossip_(config_of(outside_, options_, address_), {}, outside.clock.now()),
      roster_(gossip_, options_.id, outside.clock.now()),
      joining_(options_.id, options_.join.size(), options_.meets),
      seal_(outside.entropy.bytes(wire::gossip::Seal::kNonceBytes)) {
  const Instant now = outside_.clock.now();
  look_at_ = recall_at_ = tell_refused_at_ = now;
  tell_alone_at_ = now + kTellAloneAfter;
  seal_.use(options_.keys);
  gossip_.set(now, std::string(kNameValue), options_.name);
  for (const auto& [key, value] : options_.tags) gossip_.set(now, tag_name(key), value);
}

Agent::~Agent() {
  outside_.executor.cancel(tick_timer_);
}

void Agent::tick() {
  const Instant now = outside_.clock.now();
  take(gossip_.tick(now));
  if (const auto question = joining_.question(gossip_.table(), now)) send(*question);
  note_contact();
  look_for_rivals();
  if (now >= look_at_ && !left_) look_for_others();
  if (now >= recall_at_ && !left_) recall_join_addresses();
  if (left_ && (!gossip_.telling() || alone() || now >= leave_until_)) {
    outside_.executor.post(std::exchange(left_, nullptr));
    return;
  }
  tick_timer_ = outside_.executor.schedule(options_.gossip.tick, [this] { tick(); });
}

void Agent::on_datagram(const env::Address& from, BytesView bytes) {
  ++figures_.received;
  const auto opened = seal_.open(bytes);
  if (!opened) return refuse(from, opened.error());
  auto packet = wire::gossip::decode(group_, *opened);
  if (!packet) return refuse(from, packet.error());
  packet->address = env::to_string(from);
  const Instant now = outside_.clock.now();
  Output output = gossip_.receive(now, *packet);
  if (output.forgot_all) joining_.restart();
  if (packet->from != options_.id) {
    roster_.heard(packet->from, now);
    joining_.heard(*packet, gossip_.table(), now);
  }
  take(output);
  if (const auto question = joining_.question(gossip_.table(), now)) send(*question);
  note_contact();
}

void Agent::refuse(const env::Address& from, const Error& why) {
  ++figures_.refused;
  const Instant now = outside_.clock.now();
  if (now < tell_refused_at_) return;
  tell_refused_at_ = now + kTellEvery;
  log::warning("registry", "refused a datagram",
               {{"from", env::to_string(from)}, {"reason", why.message}, {"refused", figures_.refused}});
}

void Agent::look_for_rivals() {
  if (gossip_.rivals() < rivals_ + kRivalsMax) return;
  rivals_ = gossip_.rivals();
  log::error("registry",
             "another machine uses this registry agent's member ID: restart one of the two agents with a new state "
             "directory (--state)",
             {{"name", options_.name}, {"so_far", rivals_}});
}

void Agent::take(const Output& output) {
  const Instant now = outside_.clock.now();
  for (const Packet& packet : output.packets) send(packet);
  for (const gossip::MemberId id : output.changed) roster_.changed(id, now);
  if (!output.changed.empty()) note_change();
}

void Agent::send(const Packet& packet) {
  const Bytes datagram = seal_.close(wire::gossip::encode(group_, options_.id, packet.message));
  ++figures_.sent;
  figures_.sent_bytes += datagram.size();
  const auto sent = socket_->send(parse_literal(packet.address), datagram);
  if (!sent)
    log::debug("registry", "cannot send a datagram", {{"to", packet.address}, {"reason", sent.error().message}});
}

void Agent::note_change() {
  ++changes_;
  zone_mark_.clear();
}

void Agent::note_contact() {
  const std::pair contact(joined(), gossip_.hears_anybody());
  if (std::exchange(contact_, contact) != contact) note_change();
}

std::string Agent::zone() const {
  const Instant now = outside_.clock.now();
  const bool is_complete = joined() && !roster_.cut_off();
  return std::string(is_complete ? "" : kZoneIncomplete) + write_zone(roster_.members(now), roster_.services(now));
}

const std::string& Agent::zone_mark() {
  if (zone_mark_.empty()) zone_mark_ = registry::zone_mark(zone());
  return zone_mark_;
}

// --- the others

bool Agent::alone() const {
  return addresses(1).empty();
}

bool Agent::is_last_member() const {
  const auto may_return = [this](const Member& member) { return member.id != options_.id && !member.dismissed(); };
  for (size_t part = 0; part < gossip::Table::kParts; ++part) {
    if (std::ranges::any_of(gossip_.table().members(part), may_return)) return false;
  }
  return gossip_.table().size() > 1;
}

std::vector<std::string> Agent::addresses(size_t max) const {
  std::vector<std::string> out;
  for (size_t part = 0; part < gossip::Table::kParts; ++part) {
    for (const Member& member : gossip_.table().members(part)) {
      if (out.size() == max) return out;
      if (member.id != options_.id && gossip_.life(member.id) == Life::alive) out.push_back(member.address);
    }
  }
  return out;
}

void Agent::look_at(std::vector<env::Address> addresses) {
  joining_.met();
  remember(std::move(addresses));
}

void Agent::remember(std::vector<env::Address> addresses) {
  if (!addresses.empty()) joining_.expect_former_members(outside_.clock.now());
  ask(addresses);
  for (env::Address& other : others_) {
    if (std::ranges::find(addresses, other) == addresses.end()) addresses.push_back(std::move(other));
  }
  addresses.resize(std::min(addresses.size(), kOthersMax));
  others_ = std::move(addresses);
}

void Agent::look_for_others() {
  look_at_ = outside_.clock.now() + (alone() ? kLookAlone : kLookAgain);
  tell_whether_alone();
  look_for_namesakes();
  ask(options_.join);
  ask(others_);
}

// The agent at a join address may be the first one, which knows no other after a restart and denies their services
// until it is contacted. However large the group is, only a few members do that in each period.
void Agent::recall_join_addresses() {
  const Instant now = outside_.clock.now();
  recall_at_ = now + kLookAlone;
  if (join_literals_.empty() || alone() || outside_.entropy.u64() % gossip_.table().size() >= kRecallers) return;
  std::vector<std::string> missing;
  const std::vector<std::string> alive = addresses(gossip_.table().size());
  for (const std::string& literal : join_literals_ | std::views::values | std::views::join) {
    if (!std::ranges::contains(alive, literal)) missing.push_back(literal);
  }
  take(gossip_.join(now, missing));
}

void Agent::tell_whether_alone() {
  const Instant now = outside_.clock.now();
  if (!alone()) {
    tell_alone_at_ = now + kTellAloneAfter;
    look_up_failure_.clear();
  }
  std::string asked;
  for (const auto* addresses : {&options_.join, &std::as_const(others_)}) {
    for (const env::Address& address : *addresses) asked += (asked.empty() ? "" : ",") + env::to_string(address);
  }
  if (asked.empty() || now < tell_alone_at_) return;
  tell_alone_at_ = now + kTellEvery;
  const std::string reason = std::exchange(look_up_failure_, {});
  log::warning("registry", "this agent cannot reach any other member of the registry",
               {{"asked", asked}, {"reason", reason.empty() ? "no answer" : reason}});
}

// Machines that were copied have one host name. At its own address it is this one, before it began again.
void Agent::look_for_namesakes() {
  for (size_t part = 0; part < gossip::Table::kParts; ++part) {
    for (const Member& member : gossip_.table().members(part)) {
      const bool is_other = member.id != options_.id && member.address != address_;
      if (!is_other || name_of(member) != options_.name || gossip_.life(member.id) != Life::alive) continue;
      return log::warning(
          "registry",
          "another machine has the same name as this one: registry queries for the name return both machines",
          {{"name", options_.name}, {"at", member.address}});
    }
  }
}

void Agent::ask(const std::vector<env::Address>& addresses) {
  for (const env::Address& address : addresses) {
    outside_.network.resolve(address, kLookUpPatience,
                             alive_.guard([this, address](const Result<std::vector<env::Address>>& found) {
                               if (!found) {
                                 look_up_failure_ = found.error().message;
                                 return;
                               }
                               std::vector<std::string> literals;
                               for (const env::Address& one : *found) literals.push_back(env::to_string(one));
                               const bool names_itself = std::erase(literals, address_) > 0;
                               const auto place = std::ranges::find(options_.join, address);
                               if (names_itself && literals.empty() && place != options_.join.end()) {
                                 joining_.is_own_address(static_cast<size_t>(place - options_.join.begin()));
                               }
                               literals.resize(std::min(literals.size(), kAskedMax));
                               if (place != options_.join.end()) join_literals_[env::to_string(address)] = literals;
                               take(gossip_.join(outside_.clock.now(), literals));
                             }));
  }
}

// --- what it says

Result<> Agent::check_room(const std::vector<Service>& services) const {
  if (services.size() > kServicesMax) {
    return fail(ErrorKind::limit, fmt::format("a machine can have at most {} services", kServicesMax));
  }
  const size_t room = gossip::kValuesMax - options_.tags.size() - 2;  // The name and the maintenance take one each.
  size_t needed = 0;
  for (const Service& service : services) {
    if (auto fits = check_details(service); !fits) return fits;
    needed += to_values(service, address_host(), false).size();
  }
  if (needed <= room) return {};
  return fail(ErrorKind::limit,
              fmt::format("the tags, metadata and checks of this machine's services are too large: compressed, they "
                          "need {} gossip values of {} bytes, and the limit is {}",
                          needed, gossip::kValueBytesMax, room));
}

std::string Agent::address_host() const {
  return parse_literal(address_).host;
}

bool Agent::set(const std::string& name, BytesView value) {
  const gossip::Value* held = gossip_.table().find(options_.id)->value(name);
  if (held == nullptr ? value.empty() : held->bytes == value) return true;
  return gossip_.set(outside_.clock.now(), name, Bytes(value));
}

bool Agent::publish(const Service& service) {
  const std::vector<Bytes> values = to_values(service, address_host(), !maintenance_.empty());
  for (size_t part = values.size(); part < gossip::kValuesMax; ++part) set(part_name(service.key(), part), {});
  for (size_t part = values.size(); part-- > 0;) {
    if (!set(part_name(service.key(), part), values[part])) return false;
  }
  return true;
}

// Local callers must see their change at once, so the roster does not wait for the next tick.
void Agent::publish_pending() {
  const auto newest = [&] { return gossip_.table().find(options_.id)->newest(); };
  const uint64_t before = newest();
  // A service that shrinks in the first round can make room for one that has grown.
  for (int round = 0; round < 2; ++round) {
    std::erase_if(pending_, [&](const std::string& key) { return publish(services_.at(key)); });
  }
  if (newest() != before) note_own_change();
}

void Agent::note_own_change() {
  roster_.changed(options_.id, outside_.clock.now());
  note_change();
}

bool Agent::announce(const Service& service) {
  if (std::exchange(services_[service.key()], service) != service) pending_.insert(service.key());
  publish_pending();
  return !pending_.contains(service.key());
}

void Agent::withdraw(const std::string& service_key) {
  services_.erase(service_key);
  pending_.erase(service_key);
  for (size_t part = gossip::kValuesMax; part-- > 0;) set(part_name(service_key, part), {});
  note_own_change();
  publish_pending();
}

void Agent::set_maintenance(std::string_view reason) {
  maintenance_ = one_line(reason, kReasonBytesMax);
  // Agents up to 0.3.0 learn of it from each service. Later ones need only the value, which as the newest spreads
  // first.
  for (const auto& [key, service] : services_) pending_.insert(key);
  publish_pending();
  set(std::string(kMaintenanceValue), maintenance_);
  note_own_change();
}

Result<> Agent::forget(const std::string& name) {
  std::vector<gossip::MemberId> gone;
  for (size_t part = 0; part < gossip::Table::kParts; ++part) {
    for (const Member& member : gossip_.table().members(part)) {
      const bool is_meant = name_of(member) == name || fmt::format("{:016x}", member.id.value) == name;
      if (!is_meant || member.dismissed()) continue;
      if (gossip_.life(member.id) == Life::alive) {
        return fail(ErrorKind::unavailable,
                    fmt::format("{} is still alive and cannot be removed from the registry: stop its agent, wait until "
                                "the member is listed as suspected or dead, and try again",
                                name));
      }
      gone.push_back(member.id);
    }
  }
  if (gone.empty()) return fail(ErrorKind::not_found, fmt::format("the registry has no member named {}", name));
  for (const gossip::MemberId id : gone) gossip_.dismiss(outside_.clock.now(), id);
  return {};
}

void Agent::leave(Task done) {
  leave_until_ = outside_.clock.now() + kLeavePatience;
  left_ = std::move(done);
  take(gossip_.leave(outside_.clock.now()));
}

}  // namespace conclave::registry
