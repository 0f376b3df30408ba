#include "services/gateway/listening.h"

#include <arpa/inet.h>
#include <fmt/format.h>

namespace conclave::cli {

bool is_loopback(const std::string& host) {
  in_addr v4{};
  if (inet_pton(AF_INET, host.c_str(), &v4) == 1) return (ntohl(v4.s_addr) >> 24) == 127;
  in6_addr v6{};
  if (inet_pton(AF_INET6, host.c_str(), &v6) == 1) return IN6_IS_ADDR_LOOPBACK(&v6);
  return host == "localhost";
}

Result<> check(const Listening& listening) {
  const bool tls = !listening.certificate.empty();
  const auto refuse = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  if (tls != !listening.key.empty()) return refuse("--listen-cert and --listen-key must be given together");
  if (!tls && !listening.client_ca.empty()) return refuse("--tls-client-ca needs --listen-cert and --listen-key");
  if (tls && listening.insecure) return refuse("--insecure and --listen-cert cannot be used together");
  if (tls || listening.insecure || is_loopback(listening.address.host)) return {};
  return refuse(
      fmt::format("{} can be reached from other machines, and passwords and data would be sent unencrypted: give "
                  "--listen-cert and --listen-key, or --insecure if the network is trusted",
                  env::to_string(listening.address)));
}

}  // namespace conclave::cli
