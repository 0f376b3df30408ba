#include "server/page/guards.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "security/login/identities.h"
#include "server/http/proxies.h"
#include "state/service/acl/ip_range.h"
#include "wire/http/own_host.h"
#include "wire/http/server.h"

namespace conclave::server {
namespace {

constexpr std::string_view kBearer = "Bearer ";

// As it was named, without the port.
std::string_view host_name(std::string_view host) {
  const size_t end = host.starts_with('[') ? host.find(']') + 1 : host.find(':');
  return host.substr(0, end);
}

std::string way_in(const HttpRequest& request, const PageDoor& door) {
  const std::string at = door.address.empty() ? "127.0.0.1" : door.address;
  return fmt::format(
      "remote browsers see only metrics, because this port is not encrypted. For the full console, set http.tls_port, "
      "or run "
      "`ssh -L {0}:{1}:{0} {2}`, and open http://127.0.0.1:{0}/",
      door.port, at.contains(':') ? "[" + at + "]" : at, host_name(request.header("Host")));
}

bool is_over_tls(const HttpRequest& request, const PageDoor& door) {
  return request.is_encrypted ||
         (is_from_proxy(request, door.proxies) && forwarded(request, "X-Forwarded-Proto") == "https");
}

// If a proxy does not name the browser, `ip` access lists must not take the proxy for it.
env::Address browser_of(const HttpRequest& request, const PageDoor& door) {
  if (!is_from_proxy(request, door.proxies)) return request.from;
  std::string_view address = forwarded(request, "X-Forwarded-For");
  // Some proxies append the port, as in 10.0.0.1:4711 and [::1]:4711.
  if (address.starts_with('[')) {
    address = address.substr(1, address.find(']') - 1);
  } else if (std::ranges::count(address, ':') == 1) {
    address = address.substr(0, address.find(':'));
  }
  const std::string named = login::ip_id(address);
  return {state::parse_ip(named) ? named : "0.0.0.0", request.from.port};
}

std::string_view token_of(const HttpRequest& request) {
  const std::string_view own = request.header("X-Conclave-Token"), standard = request.header("Authorization");
  return own.empty() && standard.starts_with(kBearer) ? standard.substr(kBearer.size()) : own;
}

bool is_json(std::string_view type) {
  return lower_case(trimmed(take_until(';', &type))) == "application/json";
}

}  // namespace

bool is_from_here(const HttpRequest& request) {
  const std::string from = login::ip_id(request.from.host);
  return http::is_loopback(from) || (!from.empty() && from == login::ip_id(request.at.host));
}

std::optional<HttpAnswer> refuse_host(const HttpRequest& request, const PageDoor& door) {
  const std::string_view host = request.header("Host");
  if (http::is_own_host(host, door.hosts) || is_over_tls(request, door)) return std::nullopt;
  return refusal(403, fmt::format("the host name \"{}\" is not allowed: use the server's IP address or localhost, or "
                                  "add the name to http.hosts in its configuration",
                                  host_name(host)));
}

HttpAnswer answer_guarded(const HttpRequest& request, const PageDoor& door, const Paths& paths,
                          const Identify& identify) {
  const auto has_path = [&](const Path& one) { return one.path == request.path; };
  const auto fits = [&](const Path& one) { return has_path(one) && one.method == request.method; };
  const auto found = std::ranges::find_if(paths, fits);
  if (found == paths.end()) {
    const auto other = std::ranges::find_if(paths, has_path);
    if (other == paths.end()) return refusal(404, fmt::format("no such endpoint: {}", request.path));
    return refusal(405, fmt::format("{} accepts only {}", request.path, other->method));
  }
  const bool is_remote = is_over_tls(request, door);
  const bool from_here = !is_remote && is_from_here(request) && !is_from_proxy(request, door.proxies);
  const bool may_log_in = from_here || is_remote;
  if (found->access != Access::anybody && !may_log_in) return refusal(403, way_in(request, door));
  if (request.method == "POST" && !is_json(request.header("Content-Type"))) {
    return refusal(415, fmt::format("{} accepts only application/json", request.path));
  }
  Question question{.http = request,
                    .token = may_log_in ? token_of(request) : "",
                    .from_here = from_here,
                    .is_remote = is_remote,
                    .from = browser_of(request, door)};
  if (found->access == Access::user && question.token.empty()) return refusal(401, "log in to make changes");
  std::expected<Viewer, HttpAnswer> viewer = std::unexpected(refusal(403, "authentication is not configured"));
  if (may_log_in && identify && found->access != Access::local) viewer = identify(question.token, question.from);
  if (is_remote && viewer && !viewer->is_verified) viewer = std::unexpected(refusal(401, "log in to use the console"));
  const bool leads_to_login = found->access == Access::local || found->path == "/v1/page";
  if (viewer) {
    question.viewer = *std::move(viewer);
  } else if (found->access >= Access::reader || (is_remote && !leads_to_login)) {
    return viewer.error();
  }
  return found->answer(question);
}

}  // namespace conclave::server
