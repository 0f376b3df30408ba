#include "registry/roster.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "registry/details.h"

namespace conclave::registry {
namespace {

using gossip::Life;
using gossip::Member;
using gossip::MemberId;
using gossip::Table;

constexpr size_t kAddressBytesMax = 300;

bool is_gone(Life life) {
  return life == Life::dead || life == Life::left;
}

std::string_view health_of(const Service& service) {
  return service.passing ? "passing" : "failing";
}

std::string host_of(std::string_view address) {
  std::string_view host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return one_line(host, kAddressBytesMax);
}

std::string maintenance_of(const Member& member) {
  const gossip::Value* const value = member.value(kMaintenanceValue);
  return value == nullptr ? std::string() : one_line(value->bytes, kReasonBytesMax);
}

// No service passes while its member is in maintenance.
Service on_member(Service service, const Member& member) {
  if (std::string reason = maintenance_of(member); service.passing && !reason.empty()) {
    service.passing = false;
    service.reason = std::move(reason);
  }
  return service;
}

}  // namespace

std::string_view to_string(Life life) {
  switch (life) {
    case Life::alive:
      return "alive";
    case Life::suspected:
      return "suspected";
    case Life::left:
      return "left";
    case Life::dead:
      return "dead";
  }
  return "?";
}

// Whose name is still to come is not there yet.
template <class Function>
void Roster::for_each(const Function& function) const {
  for (size_t part = 0; part < Table::kParts; ++part) {
    for (const Member& member : gossip_.table().members(part)) {
      if (member.value(kNameValue) != nullptr && !member.dismissed()) function(member);
    }
  }
}

std::vector<MemberId> Roster::namesakes(const std::string& name, MemberId id) const {
  std::vector<MemberId> others;
  for (auto one = names_.lower_bound({name, MemberId()}); one != names_.end() && one->first == name; ++one) {
    if (one->second != id) others.push_back(one->second);
  }
  return others;
}

bool Roster::is_replaced(const Member& member) const {
  return std::ranges::any_of(namesakes(name_of(member), member.id), [&](MemberId id) {
    const Member* const other = gossip_.table().find(id);
    return other != nullptr && other->address == member.address && other->stamp.version > member.stamp.version &&
           !is_gone(gossip_.life(id));
  });
}

Life Roster::listed_life(const Member& member) const {
  const Life life = gossip_.life(member.id);
  return member.id != self_ && !is_gone(life) && is_replaced(member) ? Life::dead : life;
}

void Roster::heard(MemberId id, Instant now) {
  heard_last_ = now;
  if (gossip_.table().find(id) != nullptr) known_[id].heard = now;
}

void Roster::tell(MemberId id, const Known& known, const Service* service, Instant now, std::string_view what) {
  events_.push_back({.row = {.number = ++last_event_,
                             .member = known.name,
                             .member_id = id,
                             .service = service == nullptr ? Service() : *service,
                             .what = std::string(what),
                             .age = {}},
                     .at = now});
  if (events_.size() > kEventsMax) events_.pop_front();
}

void Roster::tell_again(MemberId id, Instant now) {
  const Known& known = known_[id];
  if (!known.is_there()) return;
  tell(id, known, nullptr, now, to_string(*known.life));
  for (const auto& [key, one] : known.services) tell(id, known, &one.service, now, health_of(one.service));
}

void Roster::changed(MemberId id, Instant now) {
  const Member* const member = gossip_.table().find(id);
  if (member != nullptr && member->value(kNameValue) == nullptr) return;  // it is told together with its name
  if (member != nullptr) {
    // Whose place it may have taken goes first: who follows names ends with who is there (E1).
    const std::string name = name_of(*member);
    names_.emplace(name, id);
    for (const MemberId other : namesakes(name, id)) compare(other, now);
  }
  compare(id, now);
}

void Roster::compare(MemberId id, Instant now) {
  const Member* const member = gossip_.table().find(id);
  Known& known = known_[id];
  const std::string name = member == nullptr ? known.name : name_of(*member);
  const bool is_renamed = !known.name.empty() && known.name != name;
  // Whoever is forgotten, or has another name now, is gone under the one that was told.
  const Life life = member == nullptr ? Life::dead : is_renamed ? Life::left : listed_life(*member);
  if (known.name.empty()) known.name = name;

  const bool was_there = known.is_there();
  if (known.life != life) {
    // Of somebody who is gone already nothing matters where somebody else has his name.
    const auto is_there = [&](MemberId other) { return known_[other].is_there(); };
    const bool matters = !is_gone(life) || was_there ||
                         (known.life && member != nullptr && std::ranges::none_of(namesakes(known.name, id), is_there));
    known.life = life;
    known.since = now;
    if (life == Life::alive) known.heard = now;
    if (matters) tell(id, known, nullptr, now, to_string(life));
  }
  std::vector<Service> services = member == nullptr ? std::vector<Service>() : describe(*member, known);
  if (is_gone(life)) services.clear();
  const bool withdrew = compare_services(id, known, std::move(services), now);
  if (withdrew || (was_there && is_gone(life))) {
    for (const MemberId other : namesakes(known.name, id)) tell_again(other, now);
  }
  if (member != nullptr && !is_renamed) return;
  names_.erase({known.name, id});
  known_.erase(id);
  if (is_renamed) compare(id, now);
}

// The values of a service arrive in any order. Until all have, the previous version of the service stays listed.
std::vector<Service> Roster::describe(const Member& member, Known& known) {
  std::map<std::string, Described> described;
  std::vector<Service> services;
  for (Service& brief : services_of(member)) {
    const std::string key = brief.key();
    const uint64_t version = member.value(value_name(key))->version;
    const auto before = known.described.find(key);
    const bool is_known = before != known.described.end();
    auto whole = is_known && before->second.version == version ? std::nullopt : with_details(std::move(brief), member);
    if (!whole && !is_known) continue;
    described[key] = whole ? Described{.service = *std::move(whole), .version = version} : std::move(before->second);
    services.push_back(on_member(described[key].service, member));
  }
  known.described = std::move(described);
  return services;
}

bool Roster::compare_services(MemberId id, Known& known, std::vector<Service> services, Instant now) {
  std::set<std::string> there;
  for (Service& service : services) {
    const std::string key = service.key();
    there.insert(key);
    const auto before = known.services.find(key);
    if (before != known.services.end() && before->second.service.passing == service.passing) continue;
    tell(id, known, &service, now, health_of(service));
    known.services[key] = {.service = std::move(service), .since = now};
    known.heard = now;
  }
  const size_t withdrawn = std::erase_if(known.services, [&](const auto& one) {
    if (there.contains(one.first)) return false;
    tell(id, known, &one.second.service, now, "withdrawn");
    return true;
  });
  return withdrawn > 0;
}

std::vector<MemberRow> Roster::members(Instant now, const Tag& tag) const {
  std::vector<MemberRow> rows;
  std::set<std::string> present;
  const std::string name = tag_name(tag.first);
  for_each([&](const Member& member) {
    const gossip::Value* const has = member.value(name);
    if (!tag.first.empty() && (has == nullptr || has->bytes != tag.second)) return;
    MemberRow row{.id = member.id,
                  .name = name_of(member),
                  .address = one_line(member.address, kAddressBytesMax),
                  .life = listed_life(member),
                  .tags = {},
                  .since = {},
                  .heard = {},
                  .host = host_of(member.address),
                  .maintenance = maintenance_of(member),
                  .version = member.newest()};
    for (const gossip::Value& value : member.values) {
      if (value.name.starts_with(kTagPrefix) && !value.bytes.empty()) {
        row.tags.emplace_back(one_line(value.name.substr(kTagPrefix.size()), gossip::kNameBytesMax),
                              one_line(value.bytes, gossip::kValueBytesMax));
      }
    }
    if (const auto known = known_.find(member.id); known != known_.end()) {
      row.since = now - known->second.since;
      row.heard = member.id == self_ ? Duration() : now - known->second.heard;
    }
    if (!is_gone(row.life)) present.insert(row.name);
    rows.push_back(std::move(row));
  });
  std::erase_if(rows, [&](const MemberRow& row) { return is_gone(row.life) && present.contains(row.name); });
  std::ranges::sort(rows, {}, [](const MemberRow& row) { return std::tie(row.name, row.id); });
  return rows;
}

bool Roster::cut_off() const {
  if (gossip_.hears_anybody()) return false;
  bool misses_others = false;
  for_each([&](const Member& member) { misses_others |= member.id != self_ && !is_gone(listed_life(member)); });
  return misses_others;
}

void Roster::add_rows(const Member& member, std::string_view service, bool is_cut_off, Instant now,
                      std::vector<ServiceRow>* rows) const {
  const auto known = known_.find(member.id);
  if (known == known_.end()) return;
  for (const auto& [key, one] : known->second.described) {
    if (!service.empty() && one.service.name != service) continue;
    const auto told = known->second.services.find(key);
    rows->push_back({.service = on_member(one.service, member),
                     .member = name_of(member),
                     .member_id = member.id,
                     .host = host_of(member.address),
                     .life = listed_life(member),
                     .since = told == known->second.services.end() ? Duration() : now - told->second.since,
                     .heard = member.id == self_ ? Duration() : now - known->second.heard,
                     .version = one.version,
                     .cut_off = is_cut_off && member.id != self_});
  }
}

std::vector<ServiceRow> Roster::services_on(MemberId id, Instant now) const {
  std::vector<ServiceRow> rows;
  if (const Member* const member = gossip_.table().find(id))
    add_rows(*member, {}, !gossip_.hears_anybody(), now, &rows);
  return rows;
}

std::vector<ServiceRow> Roster::services(Instant now, std::string_view service) const {
  std::vector<ServiceRow> rows;
  for_each([&](const Member& member) {
    if (!is_gone(listed_life(member))) add_rows(member, service, !gossip_.hears_anybody(), now, &rows);
  });
  std::ranges::sort(rows, {}, [](const ServiceRow& row) {
    return std::tie(row.service.name, row.member, row.member_id, row.service.id);
  });
  return rows;
}

std::vector<EventRow> Roster::events(Instant now, uint64_t after) const {
  std::vector<EventRow> rows;
  if (after > last_event_) after = 0;
  for (const Event& event : events_) {
    if (event.row.number <= after) continue;
    rows.push_back(event.row);
    rows.back().age = now - event.at;
  }
  return rows;
}

}  // namespace conclave::registry
