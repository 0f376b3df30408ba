#include "server/exposure.h"

#include <filesystem>
#include <fmt/format.h>
#include <system_error>
#include <utility>

#include "wire/http/server.h"

namespace conclave::server {

std::string to_string(const OpenPorts& ports) {
  std::string out;
  const auto add = [&out](std::string_view who, std::string_view where) {
    out += fmt::format("{}{} {}", out.empty() ? "" : ", ", who, where);
  };
  using Listening = std::pair<std::string_view, const std::vector<env::Address>*>;
  for (const auto& [who, addresses] : {Listening{"clients", &ports.clients},
                                       {"lock service", &ports.lock_service},
                                       {"etcd", &ports.etcd},
                                       {"replicas", &ports.replicas}}) {
    for (const env::Address& address : *addresses) add(who, env::to_string(address));
  }
  if (ports.http != "off") add("HTTP", ports.http);
  return out.empty() ? "none" : out;
}

OpenPorts remote_ports(OpenPorts ports) {
  for (auto* const addresses : {&ports.clients, &ports.lock_service, &ports.etcd, &ports.replicas}) {
    std::erase_if(*addresses, [](const env::Address& address) { return http::is_loopback(address.host); });
  }
  ports.http = "off";
  return ports;
}

std::string_view rights_of_anybody(const Configuration& configuration) {
  if (configuration.replica.options.evaluator.skip_acl) return "read and write all nodes (tree.skip_acl)";
  if (configuration.login.required) return "not access any node until authenticated (login.required is set)";
  return "read and write nodes without authenticating, unless an ACL forbids it";
}

std::string file_for_others(const std::string& directory) {
  namespace fs = std::filesystem;
  using enum fs::perms;
  std::error_code error;
  const fs::perms way = fs::status(directory, error).permissions();
  for (const char* const part : {"journal", "snapshots"}) {
    const fs::path folder = fs::path(directory) / part;
    const fs::perms whole_way = way & fs::status(folder, error).permissions();
    for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
      std::error_code gone;  // the file may be removed meanwhile
      const fs::perms file = at->status(gone).permissions();
      const auto may = [&](fs::perms enter, fs::perms read) {
        return !gone && (whole_way & enter) != none && (file & read) != none;
      };
      if (may(others_exec, others_read) || may(group_exec, group_read)) return at->path();
    }
  }
  return {};
}

}  // namespace conclave::server
