#include "server/consul/catalog.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "server/consul/objects.h"

namespace conclave::server::consul {
namespace {

using gossip::Life;
using registry::MemberRow;
using registry::ServiceRow;

constexpr Duration kDefaultWait = Duration::seconds(300);  // Both are Consul's.
constexpr Duration kLongestWait = Duration::seconds(600);

enum class Call : uint8_t { services, nodes, state, health, instances, checks };
// A path that ends with a slash is followed by a name.
constexpr std::pair<std::string_view, Call> kCalls[] = {
    {"/v1/catalog/services", Call::services},  {"/v1/catalog/nodes", Call::nodes},
    {"/v1/health/state/", Call::state},        {"/v1/health/service/", Call::health},
    {"/v1/catalog/service/", Call::instances}, {"/v1/health/checks/", Call::checks}};

}  // namespace

struct Catalog::Query {
  http::Request request;
  Call call = Call::services;
  std::string name;  // of a service or state, in lower case
  std::vector<std::string> tags;
  std::vector<std::pair<std::string, std::string>> node_meta;
  std::string near;  // The entries of the machine of this name come first.
  bool passing = false;
  uint64_t index = 0;
  Duration wait = kDefaultWait;
  uint64_t key = 0;  // Queries with the same key have the same result.

  bool names_service() const { return call >= Call::health; }

  Result<> read(const std::string& own_name) {
    auto known = call == Call::health      ? check_parameters(request, {"index", "node-meta", "tag", "near", "passing"})
                 : call == Call::instances ? check_parameters(request, {"index", "node-meta", "tag", "near"})
                 : call == Call::services  ? check_parameters(request, {"index", "node-meta"})
                                           : check_parameters(request, {"index", "node-meta", "near"});
    if (!known) return known;
    if (names_service() && name.empty()) return bad_request("the service name is missing");
    if (call == Call::state && name != "any" && !parse_status(name)) {
      return bad_request("the state must be any, passing, warning or critical");
    }
    const auto only_passing = flag(request, "passing");
    if (!only_passing) return std::unexpected(only_passing.error());
    passing = *only_passing;
    near = parameter(request, "near");
    if (near == "_agent") near = own_name;
    if (const std::string text = parameter(request, "index"); !text.empty()) {
      const auto number = parse_number<uint64_t>(text);
      if (!number) return bad_request("the parameter \"index\" must be a number");
      index = *number;
    }
    if (const std::string text = parameter(request, "wait"); !text.empty()) {
      const auto duration = parse_duration(text);
      if (!duration) return bad_request(R"(the parameter "wait" must be a duration such as "30s")");
      if (*duration > Duration()) wait = std::min(*duration, kLongestWait);
    }
    for (const auto& [what, value] : request.parameters) {
      std::string_view rest = value;
      if (what == "tag") tags.push_back(lower_case(value));
      if (what != "node-meta") continue;
      const std::string_view meta_key = take_until(':', &rest);
      node_meta.emplace_back(meta_key, rest);
    }
    key = xxh3_64(fmt::format("{} {:?} {} {} {:?} {}", std::to_underlying(call), name, tags, node_meta, near, passing));
    return {};
  }

  bool selects(const MemberRow& member) const {
    return std::ranges::all_of(node_meta, [&](const auto& pair) { return std::ranges::contains(member.tags, pair); });
  }
  bool selects(const registry::Service& service) const {
    return std::ranges::all_of(tags, [&](const std::string& tag) {
      return std::ranges::contains(service.tags, tag, [](const std::string& own) { return lower_case(own); });
    });
  }
};

// A copy of the roster, which all queries share until it changes. As in Consul, the services of a dead machine stay
// listed with a critical check, so that monitoring keeps its targets.
struct Catalog::Contents {
  struct Instance {
    const MemberRow* member = nullptr;
    ServiceRow row;
  };
  struct Instances {
    std::vector<Instance> all;
    uint64_t version = 0;  // a hash of everything that a query about them depends on
  };

  Contents(const registry::Agent& agent, Instant now)
      : changes(agent.changes()),
        cut_off(agent.roster().cut_off()),
        datacenter(datacenter_of(agent.group())),
        members(agent.roster().members(now)) {
    // A machine that has left may also be listed as dead, under the ID of an earlier run.
    std::map<std::string, uint64_t> left;
    for (const MemberRow& member : members) {
      if (member.life == Life::left) left[member.name] = std::max(left[member.name], member.version);
    }
    std::erase_if(members, [&](const MemberRow& member) {
      return member.life >= Life::left && left.contains(member.name) && member.version <= left.at(member.name);
    });
    for (const MemberRow& member : members) {
      for (ServiceRow& row : agent.roster().services_on(member.id, now)) {
        Instances& named = services[row.service.name];
        named.version = xxh3_64(fmt::format("{} {} {} {} {} {}", member.id.value, member.version, row.version,
                                            row.service.key(), std::to_underlying(row.life), row.cut_off),
                                named.version);
        named.all.push_back({.member = &member, .row = std::move(row)});
      }
    }
  }

  uint64_t version_for(const Query& query) const {
    if (!query.names_service()) return changes;
    const auto found = services.find(query.name);
    return found == services.end() ? 0 : found->second.version;
  }

  Json result(const Query& query) const {
    Json found = unordered_result(query);
    if (query.near.empty()) return found;
    std::ranges::stable_partition(found.get_ref<Json::array_t&>(), [&](const Json& entry) {
      return (query.call == Call::health ? entry["Node"] : entry)["Node"] == query.near;
    });
    return found;
  }

  Json unordered_result(const Query& query) const {
    if (query.call == Call::services) return names(query);
    if (query.call == Call::state) return checks_in_state(query);
    Json list = Json::array();
    if (query.call == Call::nodes) {
      for (const MemberRow& member : members) {
        if (query.selects(member)) list.push_back(node_object(member, datacenter));
      }
      return list;
    }
    const std::vector<const Instance*> instances = selected(query);
    const bool has_preferred = std::ranges::any_of(instances, [](const Instance* one) { return one->row.preferred(); });
    for (const Instance* one : instances) {
      if (query.call == Call::checks) add_checks(*one, &list);
      if (query.call == Call::instances) list.push_back(catalog_entry(*one));
      if (query.call == Call::health) add_health_entry(query, *one, has_preferred, &list);
    }
    return list;
  }

  const uint64_t changes;
  const bool cut_off;
  const std::string datacenter;
  std::vector<MemberRow> members;
  std::map<std::string, Instances> services;  // by name

 private:
  std::vector<const Instance*> selected(const Query& query) const {
    std::vector<const Instance*> instances;
    const auto found = services.find(query.name);
    if (found == services.end()) return instances;
    for (const Instance& one : found->second.all) {
      if (query.selects(*one.member) && query.selects(one.row.service)) instances.push_back(&one);
    }
    return instances;
  }

  Json names(const Query& query) const {
    std::map<std::string, std::set<std::string>> tags;
    for (const auto& [name, instances] : services) {
      for (const Instance& one : instances.all) {
        if (query.selects(*one.member)) tags[one.row.service.api_name()].insert_range(one.row.service.tags);
      }
    }
    return tags;
  }

  static void add_checks(const Instance& one, Json* checks) {
    // A service without checks has no check of its own that fails while its machine is in maintenance.
    if (one.row.service.checks.empty() && !one.row.service.maintenance && !one.member->maintenance.empty()) return;
    add_service_checks(one.member->name, one.row.service, one.row.version, {}, checks);
  }

  // Traefik reads the services again whenever this list changes. The liveness check has the member's version, so that
  // the list also changes for a service without checks.
  Json checks_in_state(const Query& query) const {
    Json checks = Json::array();
    for (const MemberRow& member : members) {
      if (!query.selects(member)) continue;
      add_liveness_check(member.name, member.life == Life::alive, member.version + (cut_off ? 1 : 0), &checks);
      add_machine_maintenance(member.name, member.maintenance, &checks);
    }
    for (const auto& [name, instances] : services) {
      for (const Instance& one : instances.all) {
        if (query.selects(*one.member)) add_checks(one, &checks);
      }
    }
    std::erase_if(checks.get_ref<Json::array_t&>(),
                  [&](const Json& check) { return query.name != "any" && check["Status"] != query.name; });
    return checks;
  }

  Json catalog_entry(const Instance& one) const {
    Json entry = node_object(*one.member, datacenter);
    entry["NodeMeta"] = std::move(entry["Meta"]);
    entry.erase("Meta");
    const Json service = service_object(one.row.service);
    for (const auto& [field, value] : service.items())
      entry[field == "Service" ? "ServiceName" : "Service" + field] = value;
    return entry;
  }

  // As in DNS, an instance on a machine that may be unreachable is used only if no other instance is healthy.
  void add_health_entry(const Query& query, const Instance& one, bool has_preferred, Json* list) const {
    const bool is_sure = one.row.life == Life::alive && !one.row.cut_off;
    Json checks = Json::array();
    add_liveness_check(one.member->name, is_sure || (one.row.life != Life::dead && !has_preferred), 1, &checks);
    add_machine_maintenance(one.member->name, one.member->maintenance, &checks);
    add_checks(one, &checks);
    const auto passes = [](const Json& check) { return check["Status"] == "passing"; };
    if (query.passing && !std::ranges::all_of(checks, passes)) return;
    Json service = service_object(one.row.service);
    service["CreateIndex"] = 1;
    service["ModifyIndex"] = one.row.version;
    list->push_back({{"Node", node_object(*one.member, datacenter)},
                     {"Service", std::move(service)},
                     {"Checks", std::move(checks)}});
  }
};

Catalog::Catalog(const registry::Agent& agent, const env::Clock& clock) : agent_(agent), clock_(clock) {}

Catalog::~Catalog() = default;

const Catalog::Contents& Catalog::contents() {
  if (contents_ == nullptr || contents_->changes != agent_.changes()) {
    contents_ = std::make_unique<Contents>(agent_, clock_.now());
  }
  return *contents_;
}

// C1.
uint64_t Catalog::index_of(const Query& query) {
  if (indexes_.size() >= kIndexesMax && !indexes_.contains(query.key)) {
    indexes_.erase(std::ranges::min_element(indexes_, {}, [](const auto& entry) { return entry.second.used; }));
  }
  Index& index = indexes_[query.key];
  index.used = ++uses_;
  const uint64_t inputs = contents().version_for(query);
  if (index.value != 0 && index.inputs == inputs) return index.value;
  index.inputs = inputs;
  const uint64_t result = xxh3_64(json_response({}, contents().result(query)).body);
  if (std::exchange(index.result, result) != result || index.value == 0) {
    const auto micros = static_cast<uint64_t>(std::max<int64_t>(clock_.wall_ms(), 0)) * 1000;
    index.value = last_index_ = std::max(last_index_ + 1, micros);
  }
  return index.value;
}

std::optional<http::Response> Catalog::poll(const Query& query, Duration waited) {
  if (!agent_.joined()) {  // C2
    if (waited < kJoinTimeout) return std::nullopt;
    return http::Response{.status = 503,
                          .body = "the agent has not joined the registry yet: no other member answers\n"};
  }
  const uint64_t index = index_of(query);
  if (index == query.index && waited < query.wait) return std::nullopt;
  const bool cut_off = contents().cut_off;
  if (cut_off && query.names_service() && !contents().services.contains(query.name) && index != query.index) {  // C3
    return http::Response{.status = 503,
                          .body = "the agent is cut off from the registry, and does not know this service\n"};
  }
  http::Response response = json_response(query.request, contents().result(query));
  response.fields = {{"X-Consul-Index", std::to_string(index)},
                     {"X-Consul-KnownLeader", cut_off ? "false" : "true"},
                     {"X-Consul-LastContact", std::to_string(cut_off ? agent_.roster().silence(clock_.now()).ms() : 0)},
                     {"X-Consul-Effective-Consistency", "stale"}};
  return response;
}

std::optional<http::Reply> Catalog::answer(const http::Request& request) {
  const auto* const call = std::ranges::find_if(kCalls, [&](const auto& one) {
    return one.first.ends_with('/') ? request.path.starts_with(one.first) : request.path == one.first;
  });
  if (call == std::end(kCalls)) return std::nullopt;
  if (request.method != "GET" && request.method != "HEAD") {
    return http::Response{.status = 405, .body = "this call needs the method GET\n", .allow = "GET, HEAD"};
  }
  Query query{.request = request, .call = call->second, .name = lower_case(request.path.substr(call->first.size()))};
  if (const auto read = query.read(agent_.name()); !read) return error_response(read.error());
  if (auto response = poll(query, Duration())) return *std::move(response);
  if (std::cmp_greater(waiting_.use_count(), kWaitingMax)) {
    return http::Response{.status = 429,
                          .body = fmt::format("too many blocking queries: the limit is {}\n", kWaitingMax)};
  }
  return http::Later(
      [this, query = std::move(query), held = waiting_](Duration waited) { return poll(query, waited); });
}

}  // namespace conclave::server::consul
