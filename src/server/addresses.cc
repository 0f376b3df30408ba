// Where each member is found: its entry in the list of members, and the settings of what listens here.
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string_view>
#include <utility>

#include "server/configuration.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::server {
namespace {

bool every_interface(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

bool is_number(std::string_view host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == host.npos;
}

// conclave.chubby.server.N of zoo.cfg, for which server.N has no place. The lines may come in any order.
void place_lock_service_addresses(std::vector<settings::MemberSetting>& members, settings::Report& report) {
  constexpr std::string_view kPrefix = "conclave.chubby.server.";
  std::map<int64_t, std::pair<env::Address, settings::SourceLine>> given;
  for (const settings::Property& property : report.properties()) {
    const std::string_view key = settings::without_prefix(property.key);
    if (!key.starts_with(kPrefix)) continue;
    const settings::SourceLine where = report.line_of(property);
    const auto id = settings::parse_integer(key.substr(kPrefix.size()));
    const auto address = settings::parse_address(property.value);
    if (!id) {
      report.error(where, fmt::format("{}: the server ID at the end of this key is not a number", key));
    } else if (!address) {
      report.error(where, fmt::format("{}: {}", key, address.error().message));
    } else {
      given[*id] = {*address, where};  // in properties the last of a key holds
    }
  }
  for (const auto& [id, address] : given) {
    const auto member = std::ranges::find(members, id, &settings::MemberSetting::id);
    if (member == members.end() || member->peer_addresses.empty()) {
      report.error(address.second, fmt::format("{}{}: the configuration has no server.{} line", kPrefix, id, id));
    } else {
      member->chubby_address = address.first;
      member->chubby_where = address.second;
    }
  }
}

void check_own_lock_service_address(const Configuration& configuration, settings::Report& report) {
  const auto& members = configuration.cell.members;
  const auto self = std::ranges::find(members, configuration.replica.id, &settings::MemberSetting::id);
  if (self == members.end() || !self->chubby_address || !configuration.locks.enabled) return;
  const int64_t port = self->chubby_address->port;
  if (configuration.locks.port != 0 && port != configuration.locks.port) {
    report.error("chubby.port", fmt::format("the configured port {} differs from the lock service port {} of member {}",
                                            configuration.locks.port, port, self->id));
  }
  const settings::SourceLine where =
      self->chubby_where.file.empty() ? report.line_of("chubby.port") : self->chubby_where;
  const env::Address listen = *configuration.locks_listen();
  const auto collides = [&](const env::Address& other) {
    return other.port == port && (other.host == listen.host || other.host.empty() || listen.host.empty());
  };
  if (collides({configuration.clients.address, static_cast<uint16_t>(configuration.clients.port)})) {
    report.error(where, fmt::format("the lock service port {} is already the port for ZooKeeper clients", port));
  }
  if (!self->peer_addresses.empty() && collides(self->peer_addresses.front())) {
    report.error(where, fmt::format("the lock service port {} is already the port for peers", port));
  }
}

}  // namespace

// The client address may stand with this replica's member entry or in the settings for clients, or, if equal, in both.
void check_client_address(Configuration& configuration, settings::Report& report) {
  auto& clients = configuration.clients;
  auto& members = configuration.cell.members;
  const auto self = std::ranges::find(members, configuration.replica.id, &settings::MemberSetting::id);
  if (self == members.end()) return;
  if (!self->client_address) {
    self->client_address = env::Address{clients.address, static_cast<uint16_t>(clients.port)};
    return;
  }
  const bool port_given = report.given("clients.port");
  if (port_given && self->client_address->port != clients.port) {
    report.error("clients.port", fmt::format("the configured port {} differs from the client port {} of member {}",
                                             clients.port, self->client_address->port, self->id));
  }
  const std::string& listed = self->client_address->host;
  const bool address_given = report.given("clients.address") && !every_interface(clients.address);
  clients.port = self->client_address->port;
  if (!address_given) {
    clients.address = listed;
  } else if (!every_interface(listed) && listed != clients.address) {
    const std::string reason = fmt::format("the configured address {} differs from the client address {} of member {}",
                                           clients.address, listed, self->id);
    // A name may well mean the same.
    if (is_number(listed) && is_number(clients.address)) return report.error("clients.address", reason);
    report.warn("clients.address", reason + ", which takes precedence");
    clients.address = listed;
  }
}

// The lock service is at the master, so either every full voter has an address for it or none has.
void check_lock_service_addresses(Configuration& configuration, settings::Report& report) {
  place_lock_service_addresses(configuration.cell.members, report);
  const LocksSettings& chubby = configuration.locks;
  auto& members = configuration.cell.members;
  const bool wanted = chubby.port != 0 || std::ranges::any_of(members, [](const settings::MemberSetting& member) {
                        return member.chubby_address.has_value();
                      });
  if (!wanted) return;
  std::map<env::Address, int64_t> taken;
  for (settings::MemberSetting& member : members) {
    const settings::SourceLine& where = member.chubby_where.file.empty() ? member.where : member.chubby_where;
    if (!member.chubby_address && chubby.port != 0) {
      const std::string host = member.peer_addresses.empty() ? "" : member.peer_addresses.front().host;
      member.chubby_address = env::Address{host, static_cast<uint16_t>(chubby.port)};
    }
    if (!member.chubby_address) {
      if (!member.voter || member.witness) continue;
      report.error(where, fmt::format("replica {} has no lock service address (chubby), but other replicas do: the "
                                      "lock service would be unreachable while that replica is the master",
                                      member.id));
      continue;
    }
    const auto [other, fresh] = taken.emplace(*member.chubby_address, member.id);
    if (!fresh) {
      report.error(where, fmt::format("the lock service address {} of replica {} is also used by replica {}",
                                      env::to_string(*member.chubby_address), member.id, other->second));
    }
  }
  check_own_lock_service_address(configuration, report);
}

}  // namespace conclave::server
