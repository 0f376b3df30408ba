// The ports for clients and metrics. Other machines can reach the replica only where they could reach etcd.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <tuple>

#include "admin/etcd/convert/parts.h"
#include "base/printing/json.h"
#include "wire/http/server.h"

namespace conclave::cli::etcd_convert {
namespace {

bool is_remote(const Url& url) {
  return !http::is_loopback(url.address.host);
}

bool is_same_port(const Url& a, const Url& b) {
  return a.tls == b.tls && a.address.port == b.address.port;
}

void convert_advertised(Conversion& c, const std::vector<Url>& urls, const Url& listener) {
  if (urls.empty()) return;
  const Url chosen = std::ranges::max(urls, {}, [&](const Url& url) {
    return std::tuple(url.tls == listener.tls, is_same_port(url, listener), is_remote(url));
  });
  c.set_text("etcd.url", chosen.text());
  for (const Url& url : urls) {
    if (url.text() == chosen.text()) continue;
    c.warn("advertise-client-urls", url.text() + " is not converted: a member advertises one URL");
  }
}

void convert_metrics(Conversion& c, bool clients_use_tls) {
  constexpr std::string_view kName = "listen-metrics-urls";
  std::vector<std::string> urls;
  for (const Url& url : c.urls(kName)) {
    if (!url.tls || clients_use_tls) {
      urls.push_back(url.text());
    } else {
      c.warn(kName, url.text() + " is not converted: it needs a client URL with https://");
    }
  }
  if (!urls.empty()) c.set_toml("etcd.metrics_urls", json_strings(urls));
}

}  // namespace

bool convert_listeners(Conversion& c, const OwnMember& self) {
  constexpr std::string_view kName = "listen-client-urls";
  constexpr int64_t kZooKeeperPort = 2181;
  const std::vector<Url> urls = c.urls(kName, "http://localhost:2379"), advertised = c.urls("advertise-client-urls");
  if (urls.empty()) {
    c.error(kName, "an http:// or https:// URL is required");
    return false;
  }
  const Url chosen = std::ranges::max(
      urls, {}, [](const Url& url) { return std::tuple(url.tls, is_remote(url), url.address.port == 2379); });
  std::set<std::string> hosts;
  for (const Url& url : urls) {
    if (is_same_port(url, chosen)) {
      hosts.insert(listen_host(url));
    } else {
      const std::string why =
          fmt::format("{} is not converted: all addresses share the port and scheme of {}", url.text(), chosen.text());
      // A server that takes etcd's place gives the operator no other chance to notice it.
      self.placement != nullptr ? c.require_consent(kName, why) : c.warn(kName, why);
    }
  }
  c.set_number("etcd.port", chosen.address.port);
  c.set_text("etcd.address", hosts.contains("") ? "" : fmt::format("{}", fmt::join(hosts, ",")));
  if (self.placement == nullptr) convert_advertised(c, advertised, chosen);
  c.set_toml("clients.address", R"("127.0.0.1"  # for ZooKeeper clients and administration commands)");
  c.set_number("clients.port",
               self.placement != nullptr ? self.placement->admin_port : kZooKeeperPort + self.place_on_host);
  c.set_toml("clients.local_administration", "true");
  c.set_toml("http.enabled", "false  # The console would show the keys to local users.");
  convert_metrics(c, chosen.tls);
  return chosen.tls;
}

}  // namespace conclave::cli::etcd_convert
