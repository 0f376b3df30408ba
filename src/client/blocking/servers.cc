#include "client/blocking/servers.h"

#include <string>

#include "base/codec/text.h"

namespace conclave::blocking {
namespace {

constexpr std::string_view kSpace = " \t\r\n";

Result<env::Address> parse_server(std::string_view text) {
  const auto wrong = [text](std::string_view what) {
    return fail(ErrorKind::invalid_argument, "server '" + std::string(text) + "': " + std::string(what));
  };
  if (const size_t scheme = text.find("://"); scheme != std::string_view::npos) {
    return wrong("write it without " + std::string(text.substr(0, scheme + 3)));
  }
  if (text.find_first_of(kSpace) != std::string_view::npos) {
    return wrong("the address contains a space: separate addresses with commas");
  }
  std::string_view host = text;
  std::string_view port;
  bool has_port = false;
  if (text.starts_with('[')) {
    const size_t end = text.find(']');
    if (end == std::string_view::npos) return wrong("']' is missing");
    host = text.substr(1, end - 1);
    port = text.substr(end + 1);
    has_port = !port.empty();
    if (has_port && !port.starts_with(':'))
      return wrong("an IPv6 address in brackets must be followed by ':' and a port");
  } else if (const size_t colon = text.find(':'); colon != std::string_view::npos) {
    if (text.find(':', colon + 1) != std::string_view::npos) return wrong("an IPv6 address needs brackets");
    host = text.substr(0, colon);
    port = text.substr(colon);
    has_port = true;
  }
  if (host.empty()) return wrong("the address has no host name");
  env::Address out{.host = std::string(host), .port = kDefaultPort};
  if (!has_port) return out;
  const auto number = parse_number<uint16_t>(port.substr(1), 1);
  if (!number) return wrong("the port must be 1 to 65535");
  out.port = *number;
  return out;
}

}  // namespace

Result<std::vector<env::Address>> parse_servers(std::string_view text) {
  std::vector<env::Address> out;
  if (text.contains('='))
    return fail(ErrorKind::invalid_argument, "expected the servers of one cell, but got a list of cells");
  if (text.empty()) return fail(ErrorKind::invalid_argument, "no server was given: expected HOST:PORT,HOST:PORT,...");
  for (bool more = true; more;) {
    const size_t comma = text.find(',');
    auto server = parse_server(trimmed(text.substr(0, comma), kSpace));
    if (!server) return std::unexpected(server.error());
    out.push_back(*std::move(server));
    more = comma != std::string_view::npos;
    if (more) text.remove_prefix(comma + 1);
  }
  return out;
}

}  // namespace conclave::blocking
