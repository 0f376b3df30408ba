#include "registry/zone.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "registry/roster.h"

namespace conclave::registry {
namespace {

// "A" or "AAAA". REQUIRES: `host` is a literal address.
std::string address_record(std::string_view host) {
  return fmt::format("{} {}", host.contains(':') ? "AAAA" : "A", host);
}

// SRV records need a name for a service's own IP address.
std::string name_of_address(std::string address) {
  std::ranges::replace_if(address, [](char c) { return c == '.' || c == ':'; }, '-');
  return fmt::format("ip-{}.addr", lower_case(address));
}

}  // namespace

std::string write_zone(const std::vector<MemberRow>& members, const std::vector<ServiceRow>& services) {
  std::string out;
  std::map<std::string, size_t> machines;  // by name
  for (const MemberRow& row : members) {
    if (row.life <= gossip::Life::suspected) ++machines[row.name];
  }
  // Where several machines have one name a port would be looked for at all of them.
  const auto target = [&](const std::string& name, gossip::MemberId id) {
    return machines[name] > 1 ? fmt::format("{:016x}", id.value) : name;
  };
  std::set<std::string> healthy;
  std::set<std::string> own_addresses;
  for (const ServiceRow& row : services) {
    if (row.preferred()) healthy.insert(row.service.name);
  }
  for (const ServiceRow& row : services) {
    const std::string& name = row.service.name;
    if (!row.service.passing || (healthy.contains(name) && !row.preferred())) continue;
    const std::string& own = row.service.address;
    if (!is_host_name(own)) out += fmt::format("{} {}\n", name, address_record(row.address()));
    if (row.service.port == 0 && !is_host_name(own)) continue;
    std::string place = target(row.member, row.member_id) + ".member";
    if (is_host_name(own)) {
      place = own.ends_with('.') ? own : own + ".";
    } else if (row.address() != row.host) {
      place = name_of_address(own);
      own_addresses.insert(own);
    }
    const std::string record = fmt::format("SRV 0 10 {} {}", row.service.port, place);
    out += fmt::format("{} {}\n_{}._tcp {}\n", name, record, name, record);
  }
  for (const std::string& own : own_addresses) out += fmt::format("{} {}\n", name_of_address(own), address_record(own));
  for (const MemberRow& row : members) {
    if (row.life > gossip::Life::suspected) continue;
    const std::string host = row.address.substr(0, row.address.rfind(':'));
    const bool brackets = host.starts_with('[') && host.ends_with(']');
    const std::string address = address_record(brackets ? host.substr(1, host.size() - 2) : host);
    out += fmt::format("{}.member {}\n", row.name, address);
    if (machines[row.name] > 1) out += fmt::format("{}.member {}\n", target(row.name, row.id), address);
  }
  return out;
}

std::vector<ZoneRecord> read_zone(std::string_view text) {
  std::vector<ZoneRecord> records;
  if (text.starts_with(kZoneIncomplete)) text.remove_prefix(kZoneIncomplete.size());
  while (!text.empty()) {
    std::string_view line = take_until('\n', &text);
    const std::string_view name = take_until(' ', &line);
    records.push_back({.name = name, .record = line});
  }
  return records;
}

std::string zone_mark(std::string_view text) {
  return fmt::format("{:016x}", xxh3_64(text));
}

std::string zone_question(std::string_view known, Duration wait) {
  return fmt::format("{}?known={}&wait_ms={}", kZonePath, zone_mark(known), wait.ms());
}

}  // namespace conclave::registry
