// Everything that a server is told from outside: the settings of each part, which stand in the part's own folder. A new
// part adds a member here, and its section to the list below.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "env/network.h"
#include "server/audit/settings.h"
#include "server/backup/settings.h"
#include "server/clients/settings.h"
#include "server/etcd/settings.h"
#include "server/http/settings.h"
#include "server/locks/settings.h"
#include "server/log/settings.h"
#include "server/login/settings.h"
#include "server/memory/settings.h"
#include "server/network/settings.h"
#include "server/registry/settings.h"
#include "server/replica/settings.h"
#include "server/tenants/settings.h"
#include "server/tls/settings.h"
#include "settings/load.h"

namespace conclave::server {

struct Configuration {
  CellSettings cell;
  ReplicaSettings replica;
  ClientsSettings clients;
  TlsSettings tls;
  PeerTlsSettings peer_tls;
  LoginSettings login;
  LocksSettings locks;
  HttpSettings http;
  RegistrySettings registry;
  LogSettings log;
  AuditSettings audit;
  MemorySettings memory;
  NetworkSettings network;
  TenantsSettings tenants;
  EtcdSettings etcd;
  BackupSettings backup;

  // The member that this replica is. REQUIRES: checked.
  const settings::MemberSetting& self() const;
  // Where the lock service listens here; nothing: it does not. REQUIRES: checked.
  std::optional<env::Address> locks_listen() const;
};

// Where clients, the lock service's clients and other replicas connect.
Places ports_of(const Configuration& configuration);

// The settings of each part, in the order in which people read them.
inline std::vector<std::vector<settings::Setting>> sections_of(Configuration& c) {
  return {cell_section(c.cell),         replica_section(c.replica),
          clients_section(c.clients),   tls_section(c.tls),
          peer_tls_section(c.peer_tls), login_section(c.login),
          chubby_section(c.locks),      sessions_section(c.clients, c.replica.options.touch_interval),
          tree_section(c.replica),      storage_section(c.replica),
          consensus_section(c.replica), http_section(c.http),
          registry_section(c.registry), log_section(c.log),
          audit_section(c.audit),       memory_section(c.memory),
          network_section(c.network),   tenants_section(c.tenants),
          digests_section(c.replica),   etcd_section(c.etcd, c.replica.options),
          backup_section(c.backup)};
}
// What each needs of the machine, for `conclave server --check`. ports_of: those that several sections decide
// on.
inline std::vector<Places> places_of(const Configuration& c) {
  return {places_of(c.replica), places_of(c.log),   places_of(c.audit),
          ports_of(c),          places_of(c.http),  places_of(c.registry, c.self()),
          places_of(c.etcd),    places_of(c.backup)};
}

// The configuration outlives the table.
settings::Table table_of(Configuration& configuration);

// Each reads a file and checks it. When there is an error among the problems the configuration must not be used.
Configuration load_toml(const std::string& path, const settings::FileReader& read, settings::Problems* problems);
Configuration load_zoo_cfg(const std::string& path, const settings::FileReader& read, settings::Problems* problems);

// Checks between sections. They also fill in what follows from other values.
// Where clients, the lock service's clients and other replicas find each member (addresses.cc).
void check_client_address(Configuration& configuration, settings::Report& report);
void check_lock_service_addresses(Configuration& configuration, settings::Report& report);
// Times and sizes that depend on each other (across.cc).
void check_across(Configuration& configuration, settings::Report& report);

}  // namespace conclave::server
