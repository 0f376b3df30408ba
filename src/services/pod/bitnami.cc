#include "services/pod/bitnami.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <string_view>
#include <vector>

#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

struct BitnamiKey {
  const char *variable, *key, *unless_given;
  bool is_switch = false;
};
constexpr std::array<BitnamiKey, 15> kBitnamiKeys = {{
    {"ZOO_TICK_TIME", "tickTime", "2000"},
    {"ZOO_INIT_LIMIT", "initLimit", "10"},
    {"ZOO_SYNC_LIMIT", "syncLimit", "5"},
    {"ZOO_PRE_ALLOC_SIZE", "preAllocSize", ""},
    {"ZOO_SNAPCOUNT", "snapCount", ""},
    {"ZOO_DATA_LOG_DIR", "dataLogDir", ""},
    {"ZOO_PORT_NUMBER", "clientPort", "2181"},
    {"ZOO_MAX_CNXNS", "maxCnxns", ""},
    {"ZOO_MAX_CLIENT_CNXNS", "maxClientCnxns", ""},
    {"ZOO_AUTOPURGE_RETAIN_COUNT", "autopurge.snapRetainCount", ""},
    {"ZOO_4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist", "srvr, mntr"},
    {"ZOO_MAX_SESSION_TIMEOUT", "maxSessionTimeout", "40000"},
    {"ZOO_PEER_TYPE", "peerType", ""},
    {"ZOO_RECONFIG_ENABLED", "reconfigEnabled", "", true},
    {"ZOO_LISTEN_ALLIPS_ENABLED", "quorumListenOnAllIPs", "", true},
}};

std::string variable_or(const Environment& environment, const std::string& name, const char* unless_given = "") {
  const auto found = environment.find(name);
  return found == environment.end() || found->second.empty() ? unless_given : found->second;
}

bool says_yes(std::string_view value) {
  return value == "1" || settings::parse_boolean(value).value_or(false);
}

std::vector<std::string> words_in(std::string_view text, std::string_view separators) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) words.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

}  // namespace

Result<> check_bitnami(const Environment& environment) {
  for (const char* name :
       {"ZOO_ENABLE_AUTH", "ZOO_TLS_CLIENT_ENABLE", "ZOO_ENABLE_QUORUM_AUTH", "ZOO_TLS_QUORUM_ENABLE"}) {
    if (!says_yes(variable_or(environment, name))) continue;
    return fail(ErrorKind::unsupported,
                fmt::format("{} is enabled: an ensemble with authentication or TLS cannot be migrated pod by pod; roll "
                            "back (kubectl rollout undo), and migrate by importing the ensemble's data files",
                            name));
  }
  return {};
}

Result<std::string> bitnami_zoo_cfg(const Environment& environment, const std::string& data) {
  std::string text = fmt::format("dataDir={}\n", data);
  for (const BitnamiKey& one : kBitnamiKeys) {
    const std::string value = variable_or(environment, one.variable, one.unless_given);
    if (value.empty()) continue;
    text += fmt::format("{}={}\n", one.key, !one.is_switch ? value : says_yes(value) ? "true" : "false");
  }
  // "host:2888:3888::ID", or without ids, which count from 1 then.
  const std::vector<std::string> servers = words_in(variable_or(environment, "ZOO_SERVERS"), ";, \n");
  if (servers.size() < 2) {
    return fail(ErrorKind::invalid_argument,
                "ZOO_SERVERS lists fewer than two servers: migrate a single server by importing its data files "
                "(conclave migrate import)");
  }
  for (size_t i = 0; i < servers.size(); ++i) {
    const size_t mark = servers[i].rfind("::");
    const std::string id = mark == std::string::npos ? std::to_string(i + 1) : servers[i].substr(mark + 2);
    text += fmt::format("server.{}={};{}\n", id, servers[i].substr(0, mark),
                        variable_or(environment, "ZOO_PORT_NUMBER", "2181"));
  }
  constexpr std::string_view kAnyKey = "ZOO_CFG_";
  for (const auto& [name, value] : environment) {
    if (!name.starts_with(kAnyKey)) continue;
    std::string key = name.substr(kAnyKey.size());
    std::ranges::replace(key, '_', '.');
    text += fmt::format("{}={}\n", key, value);
  }
  return text;
}

std::string bitnami_java_properties(const Environment& environment) {
  std::string text;
  for (const std::string& flag : words_in(variable_or(environment, "JVMFLAGS"), " \t\n")) {
    const bool of_zookeeper = flag.starts_with("-Dzookeeper.") || flag.starts_with("-Djute.") ||
                              flag.starts_with("-Dznode.") || flag.starts_with("-Dreadonlymode.");
    if (of_zookeeper) text += flag.substr(2) + "\n";
  }
  return text;
}

}  // namespace conclave::cli
