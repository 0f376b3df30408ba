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

bool is_same_host(std::string_view a, std::string_view b) {
  return a == b || (http::is_loopback(a) && http::is_loopback(b));
}

// Of several URLs it keeps the same one in any order, and prefers one with TLS.
void add_peer_url(Conversion& c, std::string_view setting, const std::string& name, const Url& url, Members* members) {
  const auto [known, is_new] = members->emplace(name, url);
  if (is_new) return;
  const auto rank = [](const Url& one) {
    return std::tuple(!one.tls, http::is_loopback(one.address.host), one.text());
  };
  const Url other = rank(url) < rank(known->second) ? std::exchange(known->second, url) : url;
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
    for (const char* const name : {"discovery", "discovery-srv", "discovery-endpoints", "discovery-config"}) {
      if (!c.peek(name).empty()) c.error(name, fmt::format("the cell does not discover its members: {}", kUseMembers));
    }
    for (const Url& url : advertised) add_peer_url(c, "initial-advertise-peer-urls", own_name, url, &members);
  }
  if (members.size() == 1) {
    c.warn("initial-cluster", fmt::format("the cell has only one member. If others have joined etcd, {}", kUseMembers));
  }
  return members;
}

void convert_peer_listener(Conversion& c, const Url& own) {
  constexpr std::string_view kName = "listen-peer-urls";
  const std::string& host = own.address.host;
  const bool is_dns_name =
      host != "localhost" && !host.contains(':') && host.find_first_not_of("0123456789.") != host.npos;
  bool is_covered = false, is_everywhere = false;
  for (const Url& url : c.urls(kName, kDefaultPeerUrl)) {
    const bool fits = url.address.port == own.address.port && url.tls == own.tls;
    if (fits && (is_every_interface(url.address.host) || is_same_host(url.address.host, host))) {
      is_covered = true;
      is_everywhere = is_everywhere || is_every_interface(url.address.host);
    } else if (fits && is_dns_name && !http::is_loopback(url.address.host)) {
      is_covered = true;
      c.warn(kName, fmt::format("the replica listens on {}: check that this machine resolves the name to {}", host,
                                url.address.host));
    } else {
      c.warn(kName, url.text() + " is not converted: a replica listens on its address in the member list");
    }
  }
  if (is_everywhere) c.set_toml("replica.listen_on_all_addresses", "true");
  if (is_covered) return;
  c.require_consent(
      kName,
      fmt::format("the replica listens on {}, where etcd did not (behind NAT, set replica.listen_on_all_addresses)",
                  own.text()));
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

  OwnMember self{.peers_use_tls = own_url.tls};
  int64_t id = 0;
  for (const auto& [name, url] : all) {
    c.add_member(++id, name, url.address);
    if (name == own_name) c.set_number("replica.id", id);
    if (!is_same_host(url.address.host, own_url.address.host)) {
      self.has_remote_peers = true;
    } else if (name < own_name) {
      ++self.place_on_host;
    }
  }
  if (std::ranges::any_of(all, [&](const auto& member) { return member.second.tls != own_url.tls; })) {
    c.error(members.empty() ? "initial-cluster" : "--members", "either all members or none must use https://");
  }
  convert_peer_listener(c, own_url);
  return self;
}

}  // namespace conclave::cli::etcd_convert
