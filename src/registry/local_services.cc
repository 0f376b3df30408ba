#include "registry/local_services.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <variant>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/log.h"

namespace conclave::registry {
namespace {

// The key of a service has room only for a short label, so other IDs are hashed.
void choose_id(ServiceSpec* spec) {
  const size_t room = kServiceKeyMax - std::min(spec->name.size(), kServiceNameMax) - 1;
  if (spec->given_id == spec->name) {
    spec->id.clear();
  } else if (check_name(spec->given_id, room)) {
    spec->id = spec->given_id;
  } else {
    spec->id = fmt::format("{:016x}", xxh3_64(spec->given_id)).substr(0, room);
  }
}

// Returns what two services must not have in common (L1), or nothing.
std::optional<std::string> clash_of(const Service& one, const Service& other) {
  if (one.api_id() == other.api_id()) return fmt::format("the ID \"{}\"", one.api_id());
  if (one.key() == other.key()) return fmt::format("the name and ID \"{}\"", one.key());
  for (size_t i = 0; i < one.checks.size(); ++i) {
    const std::string id = one.check_id(i);
    for (size_t j = 0; j < other.checks.size(); ++j) {
      if (id == other.check_id(j)) return fmt::format("the check ID \"{}\"", id);
    }
  }
  return std::nullopt;
}

std::unexpected<Error> unknown_id(std::string_view what, std::string_view id) {
  return fail(ErrorKind::not_found,
              fmt::format("this agent has no {} with the ID \"{}\"", what, one_line(id, kIdBytesMax)));
}

}  // namespace

LocalServices::LocalServices(Agent& agent, Checks::Outside outside, std::function<void()> changed)
    : agent_(agent),
      clock_(outside.clock),
      changed_(std::move(changed)),
      checks_({.clock = outside.clock,
               .executor = outside.executor,
               .network = outside.network,
               .run_command = std::move(outside.run_command),
               .expired = [this](const std::string& key) { on_expired(key); }},
              [this](const std::string& key, const Service* service) { on_service(key, service); }) {}

void LocalServices::on_service(const std::string& key, const Service* service) {
  if (service == nullptr) return agent_.withdraw(key);
  log::info("registry",
            service->maintenance ? "a service is in maintenance"
            : service->passing   ? "a service passes its health checks"
                                 : "a service fails its health checks",
            {{"service", key}, {"reason", service->reason}});
  agent_.announce(*service);  // L1
}

void LocalServices::on_expired(const std::string& key) {
  log::warning("registry", "deregistering a service whose health check has been critical for too long",
               {{"service", key}});
  Entries entries = entries_;
  std::erase_if(entries, [&](const Entry& entry) { return entry.service.key() == key; });
  const auto removed = use(std::move(entries));
  CONCLAVE_ASSERT(removed.has_value());
}

Result<> LocalServices::use(Entries entries) {
  std::vector<Service> services;
  std::vector<ServiceSpec> specs;
  for (const Entry& entry : entries) {
    services.push_back(entry.service);
    specs.push_back(entry.spec);
  }
  if (auto fits = agent_.check_room(services); !fits) return fits;
  entries_ = std::move(entries);
  checks_.use(specs);
  changed_();
  return {};
}

Result<> LocalServices::use_file(std::vector<ServiceSpec> services) {
  Entries entries;
  for (ServiceSpec& spec : services) {
    Service service = spec.service();
    entries.push_back({.spec = std::move(spec), .service = std::move(service), .from_file = true});
  }
  std::vector<std::string> displaced;
  for (const Entry& entry : entries_) {
    if (entry.from_file) continue;
    const auto clashes = [&](const Entry& other) { return clash_of(entry.service, other.service).has_value(); };
    std::ranges::any_of(entries, clashes) ? displaced.push_back(entry.service.api_id()) : entries.push_back(entry);
  }
  if (auto used = use(std::move(entries)); !used) return used;
  for (const std::string& id : displaced) {
    log::warning("registry", "a service of the services file has replaced a registered service", {{"service", id}});
  }
  return {};
}

Result<> LocalServices::restore(const LocalState& state) {
  agent_.set_maintenance(state.machine_maintenance);
  for (ServiceSpec spec : state.registered) {
    // The initial status applied to the first run. Now a check is critical until a result or heartbeat says otherwise.
    for (CheckSpec& check : spec.checks) check.initial = Status::critical;
    const std::string id = spec.given_id;
    if (auto added = add(std::move(spec), true); !added) {
      if (added.error().kind == ErrorKind::limit) return added;
      log::error("registry", "cannot restore a registered service",
                 {{"service", id}, {"reason", added.error().message}});
    }
  }
  for (const auto& [id, reason] : state.maintenance) {
    if (const Entry* const entry = find(id)) checks_.set_maintenance(entry->service.key(), reason);
  }
  for (const auto& [id, heartbeat] : state.heartbeats) {
    const auto [entry, position] = find_check(id);
    if (entry == nullptr || !entry->spec.checks[position].is_ttl() || heartbeat.expires_ms <= clock_.wall_ms())
      continue;
    const int64_t left_ms = std::min(heartbeat.expires_ms - clock_.wall_ms(), entry->spec.checks[position].every.ms());
    checks_.renew(entry->service.key(), position, heartbeat.result, Duration::millis(left_ms));
  }
  return {};
}

LocalState LocalServices::state() const {
  LocalState state{.machine_maintenance = agent_.maintenance()};
  for (const Entry& entry : entries_) {
    const std::string key = entry.service.key();
    if (!entry.from_file) state.registered.push_back(entry.spec);
    if (!checks_.maintenance(key).empty()) state.maintenance[entry.service.api_id()] = checks_.maintenance(key);
    for (size_t i = 0; i < entry.spec.checks.size(); ++i) {
      const Duration left = checks_.remaining(key, i);
      if (left == Duration()) continue;
      state.heartbeats[entry.service.check_id(i)] = {.result = *checks_.result(key, i),
                                                     .expires_ms = clock_.wall_ms() + left.ms()};
    }
  }
  return state;
}

const LocalServices::Entry* LocalServices::find(std::string_view id) const {
  const auto found = std::ranges::find_if(entries_, [&](const Entry& entry) { return entry.service.api_id() == id; });
  return found == entries_.end() ? nullptr : &*found;
}

std::pair<const LocalServices::Entry*, size_t> LocalServices::find_check(std::string_view check_id) const {
  for (const Entry& entry : entries_) {
    for (size_t i = 0; i < entry.service.checks.size(); ++i) {
      if (entry.service.check_id(i) == check_id) return {&entry, i};
    }
  }
  return {nullptr, 0};
}

Result<const LocalServices::Entry*> LocalServices::find_registered(std::string_view id) const {
  const Entry* const entry = find(id);
  if (entry == nullptr) return unknown_id("service", id);
  if (!entry->from_file) return entry;
  return fail(ErrorKind::already_exists,
              fmt::format("the service \"{}\" is defined in the services file: edit that file and send SIGHUP", id));
}

// A service that registers again has probably been restarted, and needs its full time to become healthy.
Result<> LocalServices::add(ServiceSpec spec, bool replace_checks) {
  const std::string id = spec.given_id;
  const size_t given_checks = spec.checks.size();
  if (auto defined = define(std::move(spec), replace_checks); !defined) return defined;
  for (size_t i = 0; i < given_checks; ++i) checks_.restart_timers(find(id)->service.key(), i);
  changed_();
  return {};
}

Result<> LocalServices::define(ServiceSpec spec, bool replace_checks) {
  const auto before = find_registered(spec.given_id);
  if (!before && before.error().kind != ErrorKind::not_found) return std::unexpected(before.error());
  for (const CheckSpec& check : spec.checks) {
    CONCLAVE_ASSERT(!check.id.empty() && !std::holds_alternative<CommandCheck>(check.what));  // L3
    if (std::ranges::count(spec.checks, check.id, &CheckSpec::id) > 1) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("two checks have the ID \"{}\"", one_line(check.id, kIdBytesMax)));
    }
  }
  if (before && !replace_checks) {
    for (const CheckSpec& check : (*before)->spec.checks) {
      if (!std::ranges::contains(spec.checks, check.id, &CheckSpec::id)) spec.checks.push_back(check);
    }
  }
  choose_id(&spec);
  Service service = spec.service();
  if (auto valid = check_service(service); !valid) return valid;
  Entries entries;
  for (const Entry& other : entries_) {
    if (before && &other == *before) continue;
    if (const auto clash = clash_of(service, other.service)) {
      return fail(ErrorKind::already_exists,
                  fmt::format("the service \"{}\" already has {}", other.service.api_id(), *clash));
    }
    entries.push_back(other);
  }
  // The key changes with the name, but the maintenance belongs to the ID.
  const std::string maintenance = before ? checks_.maintenance((*before)->service.key()) : std::string();
  const std::string key = service.key();
  entries.push_back({.spec = std::move(spec), .service = std::move(service)});
  if (auto used = use(std::move(entries)); !used) return used;
  checks_.set_maintenance(key, maintenance);
  return {};
}

Result<> LocalServices::remove(std::string_view id) {
  const auto entry = find_registered(id);
  if (!entry) return std::unexpected(entry.error());
  Entries entries = entries_;
  entries.erase(entries.begin() + (*entry - entries_.data()));
  return use(std::move(entries));
}

Result<> LocalServices::add_check(std::string_view id, CheckSpec check) {
  const auto entry = find_registered(id);
  if (!entry) return std::unexpected(entry.error());
  ServiceSpec spec = (*entry)->spec;
  spec.checks = {std::move(check)};
  return add(std::move(spec), false);
}

Result<> LocalServices::remove_check(std::string_view check_id) {
  const auto [entry, position] = find_check(check_id);
  if (entry == nullptr) return unknown_id("check", check_id);
  ServiceSpec spec = entry->spec;
  spec.given_id = entry->service.api_id();  // define() refuses a service of the file.
  spec.checks.erase(spec.checks.begin() + static_cast<ptrdiff_t>(position));
  return define(std::move(spec), true);
}

Result<> LocalServices::renew_check(std::string_view check_id, CheckResult result) {
  const auto [entry, position] = find_check(check_id);
  if (entry == nullptr || !entry->spec.checks[position].is_ttl()) return unknown_id("TTL check", check_id);
  checks_.renew(entry->service.key(), position, std::move(result), entry->spec.checks[position].every);
  changed_();
  return {};
}

bool LocalServices::renew(const std::string& key, const Result<>& health) {
  if (!checks_.renew(key, health)) return false;
  changed_();
  return true;
}

Result<> LocalServices::set_maintenance(std::string_view id, std::string_view reason) {
  const Entry* const entry = find(id);
  if (entry == nullptr) return unknown_id("service", id);
  checks_.set_maintenance(entry->service.key(), reason);
  changed_();
  return {};
}

void LocalServices::set_machine_maintenance(std::string_view reason) {
  agent_.set_maintenance(reason);
  log::info("registry", reason.empty() ? "this machine is not in maintenance" : "this machine is in maintenance",
            {{"reason", agent_.maintenance()}});
  changed_();
}

bool LocalServices::is_registered(std::string_view key) const {
  return std::ranges::any_of(entries_,
                             [&](const Entry& entry) { return !entry.from_file && entry.service.key() == key; });
}

std::vector<LocalServices::Listed> LocalServices::list() const {
  std::vector<Listed> list;
  for (const Entry& entry : entries_) {
    const std::string key = entry.service.key();
    Listed& listed = list.emplace_back(Listed{.service = entry.service});
    listed.service.reason = checks_.maintenance(key);
    listed.service.maintenance = !listed.service.reason.empty();
    listed.service.passing = !listed.service.maintenance;
    for (size_t i = 0; i < entry.spec.checks.size(); ++i) {
      const CheckResult result = checks_.result(key, i).value_or(CheckResult());
      listed.service.checks[i].status = result.status;
      listed.service.passing &= result.status != Status::critical;
      listed.outputs.push_back(result.output);
    }
  }
  return list;
}

}  // namespace conclave::registry
