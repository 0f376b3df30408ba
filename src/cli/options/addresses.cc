#include "cli/options/addresses.h"

#include <fmt/format.h>
#include <unistd.h>

#include "base/codec/text.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

bool has_port(const std::string& text) {
  if (text.starts_with('[')) return text.contains("]:");
  return text.contains(':');
}

}  // namespace

Result<std::vector<env::Address>> parse_servers(const std::string& text, uint16_t default_port) {
  if (text.contains('=')) {
    return fail(ErrorKind::invalid_argument,
                "this command works on one cell, not on a list of cells: give --servers HOST:PORT,...");
  }
  std::vector<env::Address> servers;
  for (const std::string& item : settings::parse_list(text)) {
    if (item.find_first_not_of("0123456789") == std::string::npos) {
      return fail(ErrorKind::invalid_argument, fmt::format("{0} is a port without a host: write HOST:{0}", item));
    }
    auto address = settings::parse_address(has_port(item) ? item : fmt::format("{}:{}", item, default_port));
    if (!address) return std::unexpected(address.error());
    servers.push_back(*std::move(address));
  }
  if (servers.empty()) return fail(ErrorKind::invalid_argument, "no server address was given");
  return servers;
}

Result<env::Address> one_address(const char* option, const std::string& text, uint16_t port) {
  const auto addresses = parse_servers(text, port);
  if (addresses && addresses->size() == 1) return addresses->front();
  const std::string why =
      addresses ? fmt::format("expected one address, but {} were given", addresses->size()) : addresses.error().message;
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", option, why));
}

std::string machine_name() {
  char name[256] = {};
  if (::gethostname(name, sizeof name - 1) != 0) return {};
  const std::string whole = lower_case(name);
  return whole.substr(0, whole.find('.'));
}

}  // namespace conclave::cli
