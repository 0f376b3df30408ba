// The ports for clients and metrics. Other machines can reach the replica only where they could reach etcd.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <tuple>

#include "admin/etcd/convert/parts.h"
#include "wire/http/server.h"

namespace conclave::cli::etcd_convert {
namespace {

// In Go, 0.0.0.0 includes IPv6, and localhost is one IPv4 address.
std::string listen_host(const Url& url) {
  const std::string& host = url.address.host;
  return is_every_interface(host) ? "" : host == "localhost" ? "127.0.0.1" : host;
}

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

void convert_metrics(Conversion& c) {
  constexpr std::string_view kName = "listen-metrics-urls";
  const std::vector<Url> urls = c.urls(kName);
  const auto chosen =
      std::ranges::max_element(urls, {}, [](const Url& url) { return std::tuple(!url.tls, is_remote(url)); });
  for (const Url& url : urls) {
    if (url.tls || &url != &*chosen) {
      c.warn(kName,
             url.text() +
                 " is not converted: the metrics port has one address and no TLS. The client port serves /metrics too");
      continue;
    }
    c.set_toml("http.exporter", "true");
    c.set_text("http.exporter_address", listen_host(url));
    c.set_number("http.exporter_port", url.address.port);
    c.warn(kName, "this port serves only /metrics: send health checks to the client port");
  }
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
      c.warn(kName, fmt::format("{} is not converted: all addresses share the port and scheme of {}", url.text(),
                                chosen.text()));
    }
  }
  c.set_number("etcd.port", chosen.address.port);
  c.set_text("etcd.address", hosts.contains("") ? "" : fmt::format("{}", fmt::join(hosts, ",")));
  convert_advertised(c, advertised, chosen);
  c.set_toml("clients.address", R"("127.0.0.1"  # for ZooKeeper clients and administration commands)");
  c.set_number("clients.port", kZooKeeperPort + self.place_on_host);
  if (self.has_remote_peers) {
    c.warn("clients.address",
           "the ZooKeeper port listens on loopback, so `conclave status` cannot reach the other replicas: use `etcdctl "
           "endpoint status --cluster`, or open the port");
  }
  c.set_toml("http.enabled", "false  # The console would show the keys to local users.");
  convert_metrics(c);
  return chosen.tls;
}

}  // namespace conclave::cli::etcd_convert
