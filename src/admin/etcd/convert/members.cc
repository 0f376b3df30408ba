// The member list. Each member converts its own configuration, so IDs and the cell's name follow from the list alone.
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <tuple>
#include <utility>

#include "admin/etcd/convert/parts.h"
#include "base/checksum.h"
#include "base/codec/text.h"
#include "settings/spelling/scalars.h"
#include "wire/http/server.h"

namespace conclave::cli::etcd_convert {
namespace {

using Members = std::map<std::string, Url>;

constexpr std::string_view kDefaultPeerUrl = "http://localhost:2380";
constexpr std::string_view kUseMembers = "list all current members with --members NAME=PEER_URL,...";
constexpr const char* kDiscoverySettings[] = {"discovery", "discovery-srv", "discovery-endpoints", "discovery-config"};

bool is_same_host(std::string_view a, std::string_view b) {
  return a == b || (http::is_loopback(a) && http::is_loopback(b));
}

// Of several URLs it keeps the same one in any order, and prefers one with TLS.
void add_peer_url(Conversion& c, std::string_view setting, const std::string& name, const Url& url, Members* members) {
  const auto [known, is_new] = members->emplace(name, url);
  if (is_new) return;
  const bool is_better = wire::etcd::choose_peer_url({url.text(), known->second.text()}) == url;
  const Url other = is_better ? std::exchange(known->second, url) : url;
  c.warn(setting, fmt::format("{} is not converted: member {} can have only one peer URL", other.text(), name));
}

Members parse_members(Conversion& c, std::string_view setting, std::string_view list) {
  Members members;
  for (std::string_view entry : settings::parse_list(list)) {
    const std::string name(trimmed(take_until('=', &entry)));
    if (entry.empty()) {
      c.error(setting, "expected NAME=PEER_URL for each member");
    } else if (const auto url = c.parse_url(setting, entry)) {
      add_peer_url(c, setting, name, *url, &members);
    }
  }
  return members;
}

// etcd reads these settings only at its first start, so they may no longer describe the cluster.
Members initial_members(Conversion& c, const std::string& own_name, const std::vector<Url>& advertised) {
  const std::string state = c.text("initial-cluster-state", "new");
  if (state == "existing") {
    c.error("initial-cluster-state",
            fmt::format("the member joined an existing cluster, so the others may have different member lists: {}",
                        kUseMembers));
  } else if (state != "new") {
    c.error("initial-cluster-state", "expected new or existing");
  }
  const std::string list = c.text("initial-cluster");
  Members members = parse_members(c, "initial-cluster", list);
  if (list.empty()) {
    for (const char* const name : kDiscoverySettings) {
      if (!c.peek(name).empty()) c.error(name, fmt::format("the cell does not discover its members: {}", kUseMembers));
    }
    for (const Url& url : advertised) add_peer_url(c, "initial-advertise-peer-urls", own_name, url, &members);
  }
  if (members.size() == 1) {
    c.warn("initial-cluster", fmt::format("the cell has only one member. If others have joined etcd, {}", kUseMembers));
  }
  return members;
}

// The replica listens where etcd did, so it does not matter what its own name resolves to.
void convert_peer_listener(Conversion& c, const Url& own) {
  constexpr std::string_view kName = "listen-peer-urls";
  const std::vector<Url> urls = c.urls(kName, kDefaultPeerUrl);
  if (urls.empty()) return c.error(kName, "an http:// or https:// URL is required");
  const Url chosen = std::ranges::max(urls, {}, [&](const Url& url) {
    const std::string& host = url.address.host;
    return std::tuple(url.tls == own.tls, url.address.port == own.address.port, is_every_interface(host),
                      is_same_host(host, own.address.host), !http::is_loopback(host));
  });
  for (const Url& url : urls) {
    if (url != chosen) c.warn(kName, url.text() + " is not converted: a replica has one listener for peers");
  }
  if (chosen.tls && !own.tls) c.require_consent(kName, fmt::format("peers connect to {} without TLS", own.text()));
  const std::string host = listen_host(chosen);
  if (host.empty()) c.set_toml("replica.listen_on_all_addresses", "true");
  if (chosen.address.port == own.address.port && (host.empty() || host == own.address.host)) return;
  c.set_text("replica.peer_listen_address", env::to_string({host.empty() ? "0.0.0.0" : host, chosen.address.port}));
}

}  // namespace

OwnMember convert_members(Conversion& c, std::string_view members) {
  const std::string own_name = c.text("name", "default");
  const std::vector<Url> advertised = c.urls("initial-advertise-peer-urls", kDefaultPeerUrl);
  const Members all =
      members.empty() ? initial_members(c, own_name, advertised) : parse_members(c, "--members", members);
  for (const char* const replaced : {"initial-cluster", "initial-cluster-state"}) c.text(replaced);
  const auto own = all.find(own_name);
  if (own == all.end()) {
    c.error("name", fmt::format("the member list has no member named '{}'", own_name));
    return {};
  }
  const Url& own_url = own->second;
  if (!c.peek("initial-advertise-peer-urls").empty() &&
      std::ranges::count(advertised, own_url.text(), &Url::text) == 0) {
    c.warn("initial-advertise-peer-urls", "not converted: the member list has " + own_url.text());
  }
  std::string description;
  for (const auto& [name, url] : all) description += url.text() + ",";
  c.set_text("cell.name", fmt::format("etcd-{:08x}", xxh3_64(description) >> 32));
  c.set_toml("cell.reconfig", "true");

  OwnMember self{.peers_use_tls = own_url.tls};
  int64_t id = 0;
  for (const auto& [name, url] : all) {
    c.add_member(++id, name, url.address);
    if (name == own_name) c.set_number("replica.id", id);
    if (is_same_host(url.address.host, own_url.address.host) && name < own_name) ++self.place_on_host;
  }
  if (std::ranges::any_of(all, [&](const auto& member) { return member.second.tls != own_url.tls; })) {
    c.error(members.empty() ? "initial-cluster" : "--members", "either all members or none must use https://");
  }
  convert_peer_listener(c, own_url);
  return self;
}

OwnMember place_members(Conversion& c, const Placement& placement) {
  for (const char* const name :
       {"name", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "initial-advertise-peer-urls"})
    c.text(name);
  c.set_text("cell.name", "etcd");
  c.set_text("cell.incarnation", fmt::format("{:016x}", placement.cluster_id));
  c.set_toml("cell.reconfig", "true");
  const Url& own = std::ranges::find(placement.members, placement.self, &Placement::Member::replica)->peer;
  for (const Placement::Member& member : placement.members) {
    c.add_member(member.replica, "", member.peer.address, member.is_voter);
    if (member.peer.tls == own.tls) continue;
    c.error("peer URLs", fmt::format("either all members or none must use https://, but {} and {} differ", own.text(),
                                     member.peer.text()));
  }
  c.set_number("replica.id", placement.self);
  convert_peer_listener(c, own);
  return {.peers_use_tls = own.tls, .placement = &placement};
}

// The URLs keep their spelling, because etcd derives the IDs from it.
void read_initial_cluster(Conversion& c, MemberSettings* member) {
  const std::string state = c.text("initial-cluster-state", "new"), list = c.text("initial-cluster");
  if (state != "new" && state != "existing") c.error("initial-cluster-state", "expected new or existing");
  member->is_joining = state == "existing";
  member->token = c.text("initial-cluster-token", "etcd-cluster");
  parse_members(c, "initial-cluster", list);
  for (std::string_view entry : settings::parse_list(list)) {
    const std::string name(trimmed(take_until('=', &entry)));
    member->initial_cluster[name].emplace_back(trimmed(entry));
  }
  const auto is_given = [&](const char* name) { return !c.peek(name).empty(); };
  if (!list.empty() || std::ranges::any_of(kDiscoverySettings, is_given)) return;
  c.urls("initial-advertise-peer-urls");
  member->initial_cluster[member->name] = settings::parse_list(c.text("initial-advertise-peer-urls", kDefaultPeerUrl));
}

}  // namespace conclave::cli::etcd_convert
