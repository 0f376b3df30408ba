#include "server/registry/part.h"

#include <fmt/format.h>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/codec/text.h"
#include "base/log.h"
#include "base/server_number.h"
#include "env/address.h"
#include "replica/vitals/report.h"
#include "server/registry/files.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::server {
namespace {

constexpr Duration kLookAroundEvery = Duration::seconds(1);
constexpr char kLoopback[] = "127.0.0.1";
// Tags by which the replicas of a cell know each other.
constexpr char kCellTag[] = "cell";
constexpr char kReplicaTag[] = "replica";  // its number
constexpr char kPeersTag[] = "peers";      // the port for its peers

// Small letters, digits, - and _, as names of members are.
std::string member_name(const ReplicaOnShow& replica) {
  std::string name = fmt::format("{}-{}", lower_case(replica.cell), replica.number);
  return registry::check_name(name, registry::kMemberNameMax) ? name : fmt::format("replica-{}", replica.number);
}

// With a port or without, which "[::1]" is.
Result<env::Address> member_address(const std::string& text) {
  const bool has_port = text.contains(':') && !text.ends_with(']');
  return settings::parse_address(has_port ? text : fmt::format("{}:{}", text, kGossipPort));
}

// Nothing: others have said something else.
template <class Number>
std::optional<Number> tag_of(const registry::MemberRow& row, std::string_view name) {
  for (const auto& [key, text] : row.tags) {
    const auto value = parse_number<Number>(text);
    if (key == name && value) return value;
  }
  return std::nullopt;
}

std::string peer_host(const settings::MemberSetting& self) {
  return self.peer_addresses.empty() ? kLoopback : self.peer_addresses.front().host;
}

// As configured: names are not looked up yet. `host`: the usual one. Errors: an address or a file.
Result<registry::AgentOptions> agent_options(const RegistrySettings& settings, const std::string& host) {
  registry::AgentOptions options;
  options.group = settings.group;
  options.listen = {.host = settings.address.empty() ? host : settings.address,
                    .port = static_cast<uint16_t>(settings.port)};
  auto keys = load_keys(settings.keys);
  if (!keys) return std::unexpected(keys.error());
  options.keys = *std::move(keys);
  for (const std::string& text : settings.join) {
    auto address = member_address(text);
    if (!address) return fail(ErrorKind::invalid_argument, fmt::format("registry.join: {}", address.error().message));
    options.join.push_back(*std::move(address));
  }
  return options;
}

}  // namespace

Places places_of(const RegistrySettings& settings, const settings::MemberSetting& self) {
  if (!settings.enabled) return {};
  const auto options = agent_options(settings, peer_host(self));
  return {{.kind = Place::Kind::datagrams,
           .setting = "registry",
           .path = {},
           .address = options ? options->listen : env::Address(),
           .required = false,
           .fault = options ? "" : options.error().message}};
}

Result<registry::AgentOptions> RegistryPart::options() const {
  auto options = agent_options(settings_, shown_.host);
  if (!options) return options;
  options->name = member_name(shown_);
  options->tags = {{kCellTag, to_string(shown_.cell_id)}, {kReplicaTag, std::to_string(shown_.number)}};
  const auto addresses = world_.network().local_addresses({options->listen});
  if (!addresses) return std::unexpected(addresses.error());
  options->listen = addresses->front();
  if (options->keys.empty() && !http::is_loopback(options->listen.host)) {
    return fail(ErrorKind::invalid_argument,
                "registry.keys is required unless the registry listens on a loopback address");
  }
  if (world_.peers() != nullptr) options->tags.emplace_back(kPeersTag, std::to_string(world_.peers()->local().port));
  return options;
}

void RegistryPart::begin() {
  if (!settings_.enabled) return;
  if (const auto joined = join(); !joined) {
    log::error("server", "cannot join the service registry", {{"reason", joined.error().message}});
  }
}

Result<> RegistryPart::join() {
  auto wanted = options();
  if (!wanted) return std::unexpected(wanted.error());
  const env::World world = world_.env();
  auto agent = registry::Agent::start(
      {.clock = world.clock, .executor = world.executor, .network = world.network, .entropy = world.entropy},
      *std::move(wanted));
  if (!agent) return std::unexpected(agent.error());
  agent_ = *std::move(agent);
  look();
  log::info("registry", "gossips", {{"name", agent_->name()}, {"address", agent_->address()}});

  const auto port = static_cast<uint16_t>(settings_.http_port);
  if (port == 0) return {};
  api_ = std::make_unique<RegistryApi>(RegistryApi::Parts{.agent = *agent_, .clock = world.clock});
  auto http = http::Server::listen(
      world.executor, world.network, {.host = kLoopback, .port = port},
      [this](const http::Request& request) { return api_->answer(request); }, RegistryApi::kLimits);
  if (http) {
    http_ = *std::move(http);
  } else {
    log::error("registry", "cannot start the HTTP API of the registry", {{"reason", http.error().message}});
  }
  return {};
}

void RegistryPart::reload() {
  if (agent_ == nullptr) return;
  auto keys = load_keys(settings_.keys);
  if (!keys)
    return log::error("registry", "cannot load the new registry keys; keeping the old ones",
                      {{"reason", keys.error().message}});
  agent_->use_keys(*std::move(keys));
}

void RegistryPart::leave(const std::function<void()>& done) {
  if (agent_ != nullptr) {
    world_.loop().cancel(timer_);
    is_leaving_ = true;
    agent_->leave([this] {
      is_leaving_ = false;
      if (after_farewell_) after_farewell_();
    });
  }
  done();
}

void RegistryPart::await_farewell(Task done) {
  if (!is_leaving_) return done();
  after_farewell_ = std::move(done);
}

void RegistryPart::look() {
  timer_ = world_.loop().schedule(kLookAroundEvery, [this] { look(); });
  announce();
  hear();
}

void RegistryPart::announce() {
  registry::Service service{.name = {}, .port = 0, .tags = {}, .passing = replica_.replica().serving(), .reason = {}};
  if (!service.passing) {
    service.reason = "the replica is not serving";
  } else if (replica::report_of(replica_.replica()).has_failed()) {
    service.passing = false;
    service.reason = "the replica makes no progress";
  }
  if (registry::check_tag(shown_.cell)) service.tags = {shown_.cell};
  for (const auto& [name, listen] : shown_.services) {
    service.name = name;
    service.port = listen.port;
    // Clients may have another network than the replicas. A loopback address means nothing to other machines.
    const bool is_own = !env::is_every_address(listen.host) && !registry::is_host_name(listen.host) &&
                        (!http::is_loopback(listen.host) || http::is_loopback(shown_.host));
    service.address = is_own ? listen.host : "";
    agent_->announce(service);
  }
}

void RegistryPart::hear() {
  std::map<ReplicaId, bool> now;
  const std::string cell = to_string(shown_.cell_id);
  for (const registry::MemberRow& row : agent_->roster().members(world_.env().clock.now(), {kCellTag, cell})) {
    const auto number = tag_of<int64_t>(row, kReplicaTag);
    if (!number || *number == shown_.number) continue;
    const ReplicaId id = replica_id_of(*number);
    const bool is_there = row.life == gossip::Life::alive;
    now[id] = now[id] || is_there;  // a restarted member is listed twice for a while
    const auto port = tag_of<uint16_t>(row, kPeersTag);
    auto address = settings::parse_address(row.address);
    if (!is_there || !port || !address || world_.peers() == nullptr) continue;
    if (!shown_.replicas_are_proved && !http::is_loopback(address->host)) continue;
    address->port = *port;
    world_.peers()->also_at(id, *std::move(address));
  }
  for (const auto& [id, is_there] : now) {
    const auto before = others_.find(id);
    if (before != others_.end() && before->second && !is_there) replica_.replica().suspected(id);
  }
  others_ = std::move(now);
}

}  // namespace conclave::server
