#include "server/configuration.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/assert.h"

namespace conclave::server {
namespace {

constexpr int64_t kZooKeeperDefaultTickMs = 3'000;

std::vector<std::string_view> zoo_keys_of_checks() {
  std::vector<std::string_view> keys = {"conclave.chubby.server.*"};
  keys.insert(keys.end(), std::begin(kCellZooKeys), std::end(kCellZooKeys));
  keys.insert(keys.end(), std::begin(kTlsZooKeys), std::end(kTlsZooKeys));
  keys.insert(keys.end(), std::begin(kLoginZooKeys), std::end(kLoginZooKeys));
  return keys;
}

void check_all(Configuration& c, const settings::FileReader& read, settings::Report& report) {
  check(c.cell, c.replica, report);
  const auto& members = c.cell.members;
  const auto found = std::ranges::find(members, c.replica.id, &settings::MemberSetting::id);
  const settings::MemberSetting* const self = found == members.end() ? nullptr : &*found;
  const bool has_peers =
      std::ranges::any_of(members, [](const settings::MemberSetting& m) { return !m.peer_addresses.empty(); });
  if (self != nullptr && self->witness) c.etcd.port = 0;  // one file may serve all members
  if (self != nullptr && self->witness) c.backup.directory.clear();
  c.tls.for_etcd = c.etcd.tls && c.etcd.port != 0;
  if (c.http.tls_port != 0 && !c.tls.offered())
    c.tls.client_certificates = "none";  // browsers send no client certificate
  c.tls.for_console = c.http.tls_port != 0;
  check(c.tls, c.peer_tls, self, report);
  check_client_address(c, report);
  check_lock_service_addresses(c, report);
  check(c.clients, report);
  check(c.login, c.tls.offered() && c.tls.client_certificates != "none", report);
  check(c.peer_tls, c.tls, has_peers, report);
  check(c.http, report);
  const bool has_host = self != nullptr && !self->peer_addresses.empty();
  check(c.etcd, has_host ? self->peer_addresses.front().host : "127.0.0.1", c.tls.only, report);
  check(c.audit, report);
  check(c.backup, c.replica, report);
  check(c.memory, read, report);
  check(c.network, c.memory.bytes, read, report);
  check_across(c, report);
}

Configuration load(const std::string& path, settings::Report::Format format, const settings::FileReader& read,
                   settings::Problems* problems) {
  Configuration configuration;
  const settings::Table table = table_of(configuration);
  settings::Report report(path, format, table, problems);
  const settings::Form form{
      .table = table, .members = configuration.cell.members, .other_zoo_keys = zoo_keys_of_checks()};
  if (report.is_zoo_cfg()) configuration.clients.options.tick_time_ms = kZooKeeperDefaultTickMs;
  const bool there = report.is_zoo_cfg() ? read_zoo_cfg(read, form, &report) : read_toml(read, form, &report);
  if (there) check_all(configuration, read, report);
  return configuration;
}

}  // namespace

const settings::MemberSetting& Configuration::self() const {
  const auto found = std::ranges::find(cell.members, replica.id, &settings::MemberSetting::id);
  CONCLAVE_ASSERT(found != cell.members.end());
  return *found;
}

std::optional<env::Address> Configuration::locks_listen() const {
  const settings::MemberSetting& member = self();
  if (!locks.enabled || !member.chubby_address) return std::nullopt;
  // A derived address says where others reach us, which need not be an interface of ours.
  const bool listed = !member.chubby_where.file.empty();
  if (!locks.address.empty() || !listed) return env::Address{locks.address, member.chubby_address->port};
  return member.chubby_address;
}

settings::Table table_of(Configuration& c) {
  std::vector<settings::Setting> all;
  for (std::vector<settings::Setting>& section : sections_of(c)) {
    std::ranges::move(section, std::back_inserter(all));
  }
  return settings::Table(std::move(all));
}

Configuration load_toml(const std::string& path, const settings::FileReader& read, settings::Problems* problems) {
  return load(path, settings::Report::Format::toml, read, problems);
}

Configuration load_zoo_cfg(const std::string& path, const settings::FileReader& read, settings::Problems* problems) {
  return load(path, settings::Report::Format::zoo_cfg, read, problems);
}

}  // namespace conclave::server
