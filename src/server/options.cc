#include "server/options.h"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "base/server_number.h"
#include "base/version/version.h"
#include "env/address.h"
#include "frontend/etcd/core/members.h"
#include "os/network/socket.h"
#include "os/open_files.h"
#include "os/peers/peer_wire.h"
#include "process/metrics.h"
#include "server/process/process_figures.h"
#include "state/txn/member_number.h"
#include "wire/peer/frame.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::server {
namespace {

// A fact is longer than its request: the scheme `auth` stands for all that the client has proved.
constexpr size_t kFactOverheadBytes = 64 << 10;
constexpr size_t kFactGrowth = 2;

static_assert(wire::peer::kFrameBytesMax <= os::kFrameBytesOnce, "what a replica makes is dropped on its way");

// The members and what follows from other values.
void complete(const Configuration& configuration, uint64_t seed, consensus::Config* config) {
  config->self = replica_id_of(configuration.replica.id);
  for (const settings::MemberSetting& member : configuration.cell.members) {
    config->members.push_back({.id = replica_id_of(member.id), .voter = member.voter, .witness = member.witness});
  }
  std::ranges::sort(config->members, {}, &consensus::Member::id);
  config->witness = configuration.self().witness;
  config->seed = seed;
  // So that a lease outlives two heartbeats that are lost.
  config->promise = std::min(config->heartbeat * 3 + config->tick, config->election_timeout_min);
}

state::HostPort at(const env::Address& address) {
  return {.host = address.host, .port = address.port};
}

// Client addresses only where the list of members has them: what the cell shows is the same at every replica.
state::MemberAddress address_of(const settings::MemberSetting& member) {
  state::MemberAddress address;
  for (const env::Address& peer : member.peer_addresses) address.peers.push_back(at(peer));
  if (!address.peers.empty()) carry_number(member.id, &address);
  address.election_port = member.election_port;
  if (member.client_listed) address.client = at(*member.client_address);
  if (member.chubby_address) address.front_ends[kLockService] = at(*member.chubby_address);
  return address;
}

}  // namespace

state::EvaluatorSettings evaluator_settings(const Configuration& configuration) {
  state::EvaluatorSettings settings = configuration.replica.options.evaluator;
  settings.transaction_bytes_max =
      kFactGrowth * configuration.clients.options.limits.frame_bytes_max + kFactOverheadBytes;
  // A trusted proxy of the lock service may vouch for users of either kind.
  if (!configuration.locks.options.proxies.empty()) return settings;
  const LoginSettings& login = configuration.login;
  if (!login.sasl_offered() && !login.has_sasl_provider && login.lock_users.empty()) {
    settings.disabled_schemes.emplace_back("sasl");
  }
  if (!configuration.tls.offered()) settings.disabled_schemes.emplace_back("x509");
  return settings;
}

os::WorldOptions world_options(const Configuration& configuration) {
  os::WorldOptions options;
  options.data_directory = configuration.replica.data_directory;
  options.journal_directory = configuration.replica.journal_directory;
  // At most half of the files that may be open.
  const auto most = static_cast<size_t>(std::max<int64_t>(os::open_files_max() / 2, 1));
  const os::NewcomerLimits& newcomers = configuration.clients.newcomers;
  options.newcomers = os::NewcomerLimits{.in_all = std::min(newcomers.in_all, most),
                                         .per_address = std::min(newcomers.per_address, most)};
  const settings::MemberSetting& self = configuration.self();
  if (self.peer_addresses.empty()) return options;  // a cell of one
  os::PeerOptions peers;
  peers.self = replica_id_of(self.id);
  peers.cell = configuration.cell.id();
  peers.engine = consensus::number_of(configuration.replica.options.engine);
  peers.engine_title = consensus::title_of;
  const size_t in_flight = configuration.replica.options.consensus.bytes_in_flight_max;
  peers.queue_bytes_max = configuration.memory.share(8, 2 * in_flight, peers.queue_bytes_max);
  peers.listen = env::parse_address(configuration.replica.peer_listen_address).value_or(self.peer_addresses.front());
  if (configuration.replica.listen_on_all_addresses) peers.listen.host.clear();
  options.peers = std::move(peers);
  return options;
}

int64_t connections_max(const Configuration& configuration) {
  const size_t of_locks = configuration.locks_listen() ? configuration.locks.options.limits.connections_max : 0;
  const size_t of_etcd = configuration.etcd.port != 0 ? configuration.etcd.options.limits.connections_max : 0;
  return static_cast<int64_t>(configuration.clients.options.limits.connections_max + of_locks + of_etcd);
}

replica::MemberAddresses addresses_of(const Configuration& configuration) {
  replica::MemberAddresses addresses;
  for (const settings::MemberSetting& member : configuration.cell.members)
    addresses[replica_id_of(member.id)] = address_of(member);
  for (const auto& [replica, id] : configuration.etcd.member_ids) {
    addresses.at(replica).front_ends[frontend::etcd::kEtcdMember] = frontend::etcd::member_label(id);
  }
  return addresses;
}

replica::Options replica_options(const Configuration& configuration, uint64_t seed) {
  replica::Options options = configuration.replica.options;
  options.cell = configuration.cell.id();
  options.restored = !configuration.cell.incarnation.empty();
  complete(configuration, seed, &options.consensus);
  options.addresses = addresses_of(configuration);
  options.front_ends = options.addresses.at(options.consensus.self).front_ends;
  options.evaluator = evaluator_settings(configuration);
  options.member_lines = member_lines;
  options.zone = configuration.replica.zone;
  options.finalizes_new_cell = true;
  options.may_repair = configuration.cell.reconfig;
  options.awaits_observers = configuration.cell.reconfig;
  return options;
}

frontend::zookeeper::Settings front_end_settings(const Configuration& configuration) {
  const ClientsSettings& clients = configuration.clients;
  frontend::zookeeper::Settings settings = clients.options;
  if (!configuration.tls.only) settings.listen = {env::Address{clients.address, static_cast<uint16_t>(clients.port)}};
  if (configuration.tls.port != 0) settings.secure_port = configuration.tls.port;
  settings.limits.unsent_bytes_pause =
      std::min(settings.limits.unsent_bytes_pause, settings.limits.unsent_bytes_max / 2);

  const LoginSettings& login = configuration.login;
  settings.login.principal_names = login.principal_names;
  settings.login.super_users = login.super_users;
  settings.login.super_subject = login.super_subject;
  if (login.required) settings.login.schemes = login.schemes;

  const ReplicaSettings& replica = configuration.replica;
  settings.skip_acl = replica.options.evaluator.skip_acl;
  settings.reconfig_enabled = configuration.cell.reconfig;
  settings.data_directory = replica.data_directory;
  settings.journal_directory = replica.journal();
  settings.init_limit = std::max<int64_t>(replica.join_warning.ms() / settings.tick_time_ms, 1);
  settings.sync_limit = std::max<int64_t>(replica.options.serving_grace.ms() / settings.tick_time_ms, 1);
  settings.version = zookeeper_version();
  settings.version.replace(0, settings.version.find('-'), to_string(settings.release));
  settings.environment_lines = environment_lines;
  settings.open_files = [] {
    return frontend::zookeeper::ProcessFigures{process::file_descriptors_open(), os::open_files_max()};
  };
  settings.lacks_descriptors = [] { return os::lacks_descriptors(); };
  return settings;
}

std::vector<env::Address> secure_addresses(const Configuration& configuration) {
  const TlsSettings& tls = configuration.tls;
  if (tls.port == 0) return {};
  // Behind address translation, the address that clients know is not one of this machine.
  const bool everywhere = tls.address_from_member && !os::datagrams_on({.host = tls.address, .port = 0});
  return {env::Address{everywhere ? "" : tls.address, static_cast<uint16_t>(tls.port)}};
}

frontend::chubby::Settings chubby_settings(const Configuration& configuration) {
  frontend::chubby::Settings settings = configuration.locks.options;
  if (const auto listen = configuration.locks_listen()) settings.listen = {*listen};
  settings.cell = configuration.cell.name;
  const LoginSettings& login = configuration.login;
  settings.login.super_users = login.super_users;
  settings.login.super_subject = login.super_subject;
  settings.login.super_digest = configuration.clients.options.super_digest;
  if (login.required) settings.login.schemes = login.schemes;
  return settings;
}

Places ports_of(const Configuration& c) {
  Places places;
  const auto add = [&places](std::string_view setting, const env::Address& address) {
    places.push_back({.setting = setting, .path = {}, .address = address});
  };
  for (const env::Address& address : front_end_settings(c).listen) add("clients.port", address);
  for (const env::Address& address : secure_addresses(c)) add("tls.port", address);
  if (const auto address = c.locks_listen()) add("the lock service", *address);
  if (const auto peers = world_options(c).peers) add("the peer port", peers->listen);
  return places;
}

std::string member_lines(const replica::CellMembers& members) {
  std::vector<wire::zookeeper::ServerLine> servers;
  for (const consensus::Member& member : members.membership.members) {
    const auto address = members.addresses.find(member.id);
    if (address == members.addresses.end() || address->second.peers.empty()) continue;
    wire::zookeeper::ServerLine& line = servers.emplace_back();
    line.id = state::number_of(member.id, address->second);
    for (const state::HostPort& peer : address->second.peers) {
      if (peer.port != 0) line.peers.push_back({peer.host, peer.port});
    }
    line.election_port = address->second.election_port;
    line.observer = !member.voter;
    line.witness = member.witness;
    if (const auto& client = address->second.client) line.client = {client->host, client->port};
  }
  std::ranges::sort(servers, {}, &wire::zookeeper::ServerLine::id);
  return format_member_lines(servers);
}

}  // namespace conclave::server
