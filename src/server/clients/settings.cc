#include "server/clients/settings.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <iterator>
#include <string_view>

#include "settings/ranges.h"
#include "wire/zookeeper/release.h"

namespace conclave::server {

std::vector<settings::Setting> clients_section(ClientsSettings& s) {
  using namespace settings;
  frontend::zookeeper::Limits& limits = s.options.limits;
  return {
      {"clients.address", "clientPortAddress", &s.address, "host",
       "Listen address for clients (empty means this member's client address, or else every interface)."},
      {"clients.port", "clientPort", &s.port, "port",
       "Client port. If set, it must match this member's client address.", 1, 65'535},
      {"clients.connections_per_address_max", "maxClientCnxns", &limits.connections_per_address_max, "connections",
       "Maximum number of ZooKeeper connections per address (0 means no limit).", 0, kMany},
      {"clients.connections_max", "maxCnxns", &limits.connections_max, "connections",
       "Maximum number of ZooKeeper connections (0 means no limit); 32 more are reserved for operators.", 0, kMany},
      {"clients.newcomers_max", "", &s.newcomers.in_all, "connections",
       "Maximum number of client connections, of all APIs, that have not sent a request yet. Above "
       "it, or half the open-file limit, the oldest is closed.",
       1, kMany},
      {"clients.newcomers_per_address_max", "", &s.newcomers.per_address, "connections",
       "Maximum number of connections from one address or IPv6 /64 network that have not sent a request yet.", 1,
       kMany},
      {"clients.frame_bytes_max", "jute.maxbuffer", &limits.frame_bytes_max, "bytes",
       "Maximum size of a request, which also limits the data of a node.", 1'024, 256 * kMiB},
      {"clients.outstanding_max", "globalOutstandingLimit", &limits.outstanding_requests_max, "requests",
       "The server stops reading from a connection that has this many pending requests.", 1, 1'000'000},
      {"clients.outstanding_bytes_max", "", &limits.outstanding_bytes_max, "bytes",
       "The server stops reading from a connection whose pending requests reach this size.", 4'096, 1'024 * kMiB},
      {"clients.connect_timeout_ms", "", &limits.connect_timeout, "ms",
       "Timeout for receiving the first request of a new connection.", 1, kDay},
      {"clients.partial_frame_timeout_ms", "", &limits.partial_frame_timeout, "ms",
       "Timeout for receiving the rest of an incomplete request. Every 10 kB received restores up to one second of it.",
       1, kDay},
      {"clients.watches_per_connection_max", "", &limits.watches.watches_per_watcher_max, "watches",
       "Maximum number of watches per connection. Exceeding it closes the connection.", 1, kMany},
      {"clients.watch_bytes_max", "", &limits.watches.bytes_max, "bytes",
       "Memory limit for all watches. A watched node uses about 150 bytes plus its path, and each further watch uses "
       "50 bytes. A connection that exceeds the limit is closed.",
       kMiB, int64_t{1} << 40},
      {"clients.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "A client is disconnected when its unread watch events reach this size; unread responses do not count.", 4'096,
       1'024 * kMiB},
      {"clients.long_answers_bytes_max", "", &limits.long_answers_bytes_max, "bytes",
       "Total buffer memory for unsent responses and incomplete requests. Near the limit, large responses slow down "
       "and stalled connections are closed. The minimum is `unsent_bytes_max` plus twice `frame_bytes_max`.",
       kMiB, int64_t{1} << 40},
      {"clients.quota_error", "", &s.options.quota_error, "",
       "Return ZooKeeper error -125 when a quota is exceeded. If false, error -1 replaces every -125, for clients "
       "that do not recognize it."},
      {"clients.four_letter_words", "4lw.commands.whitelist", &s.options.four_letter_words, "words",
       "Four-letter words to enable (`*` means all); `srvr` is always enabled."},
      {"clients.standalone", "standaloneEnabled", &s.options.standalone_enabled, "",
       "Hide the address of a cell with one member from clients that follow `/zookeeper/config`, such as Curator."},
      {"clients.super_digest", "DigestAuthenticationProvider.superDigest", &s.options.super_digest, "super:hash",
       "Password digest of the super user, who has all permissions, as `super:HASH` (empty disables this login)."},
      {"clients.local_administration", "", &s.local_administration, "",
       "Administer the cell from a replica's machine, without access to the client ports of the others. The replica "
       "passes on the status of its peers. Unless `super_digest` is set, it also writes a new super user password into "
       "its data directory at each start, where commands find it."},
      {"clients.read_only_mode", "readonlymode.enabled", &s.options.read_only_mode_enabled, "",
       "While there is no master, serve reads to clients that allow read-only mode. Sessions created in read-only mode "
       "are closed when the replica leaves that mode, unless `sessions.local` is set."},
      {"clients.zookeeper_release", "", &s.zookeeper_release, "release",
       "ZooKeeper release to emulate, 3.8.x or 3.9.x (empty means 3.8.0, or the ensemble's release during `migrate "
       "join`). Since ZooKeeper 3.8.4 and 3.9.2, `exists` needs read permission."},
  };
}

std::vector<settings::Setting> sessions_section(ClientsSettings& s, Duration& touch_interval) {
  using namespace settings;
  return {
      {"sessions.tick_ms", "tickTime", &s.options.tick_time_ms, "ms",
       "Unit of the default session timeouts and of some zoo.cfg values. The zoo.cfg default is 3000.", 1, kDay},
      {"sessions.timeout_min_ms", "minSessionTimeout", &s.options.session_timeout_min_ms, "ms",
       "Minimum session timeout; 0 (-1 in zoo.cfg) means twice `tick_ms`.", 0, kMany},
      {"sessions.timeout_max_ms", "maxSessionTimeout", &s.options.session_timeout_max_ms, "ms",
       "Maximum session timeout; 0 (-1 in zoo.cfg) means 20 times `tick_ms`.", 0, kMany},
      {"sessions.local", "localSessionsEnabled", &s.options.local_sessions_enabled, "",
       "Create sessions as local sessions, which are not replicated until upgraded. A single-replica cell ignores this "
       "setting."},
      {"sessions.local_upgrade", "localSessionsUpgradingEnabled", &s.options.local_sessions_upgrading_enabled, "",
       "A local session becomes global when it creates its first ephemeral node."},
      {"sessions.touch_interval_ms", "", &touch_interval, "ms",
       "How often a replica reports its live sessions to the master (capped at 100 ms).", 10, 60'000},
  };
}

ClientsSettings::ClientsSettings() {
  options.session_timeout_min_ms = options.session_timeout_max_ms = 0;  // by the tick, which check() does
  options.four_letter_words = {"srvr", "mntr", "ruok", "isro"};
}

void check(ClientsSettings& clients, settings::Report& report) {
  frontend::zookeeper::Settings& sessions = clients.options;
  if (sessions.session_timeout_min_ms == 0) sessions.session_timeout_min_ms = 2 * sessions.tick_time_ms;
  if (sessions.session_timeout_max_ms == 0) sessions.session_timeout_max_ms = 20 * sessions.tick_time_ms;
  if (sessions.session_timeout_min_ms > sessions.session_timeout_max_ms) {
    report.error(report.given_of({"sessions.timeout_min_ms", "sessions.timeout_max_ms"}),
                 fmt::format("the minimum session timeout, {} ms, is above the maximum, {} ms",
                             sessions.session_timeout_min_ms, sessions.session_timeout_max_ms));
  }
  if (sessions.local_sessions_upgrading_enabled && !sessions.local_sessions_enabled) {
    report.warn("sessions.local_upgrade", "this setting has no effect while local sessions are off");
  }
  if (const std::string& text = clients.zookeeper_release; !text.empty()) {
    const auto release = wire::zookeeper::parse_release(text);
    if (release && to_string(*release) == text && nearest_supported(*release) == *release) {
      clients.options.release = *release;
    } else {
      report.error("clients.zookeeper_release",
                   fmt::format("\"{}\" is not a release of ZooKeeper 3.8 or 3.9, such as 3.9.6", text));
    }
  }
  static constexpr std::string_view kWords[] = {"*",    "ruok", "stat", "srvr", "mntr", "conf", "cons",
                                                "dump", "wchs", "wchc", "wchp", "dirs", "envi", "isro",
                                                "crst", "srst", "hash", "gtmk", "stmk", "cell", "past"};
  for (const std::string& word : clients.options.four_letter_words) {
    if (std::ranges::find(kWords, word) == std::end(kWords)) {
      report.warn("clients.four_letter_words", fmt::format("unknown four-letter word \"{}\"", word));
    }
  }
  // "super:" and the base64 of a SHA-1: 28 characters. The value itself is a secret of a kind and is not repeated.
  if (!clients.options.super_digest.empty()) {
    const std::string_view digest = clients.options.super_digest;
    const size_t colon = digest.find(':');
    const auto base64 = [](unsigned char c) { return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '='; };
    const bool good = colon != std::string_view::npos && colon > 0 && digest.size() - colon - 1 == 28 &&
                      std::ranges::all_of(digest.substr(colon + 1), base64);
    constexpr std::string_view kForm =
        "the super user's digest must have the form user:hash, where hash is 28 base64 characters";
    if (!good && report.is_zoo_cfg()) {  // ZooKeeper starts, and knows nobody by it
      report.warn("clients.super_digest", fmt::format("{}: the super user is disabled", kForm));
    } else if (!good) {
      report.error("clients.super_digest", kForm);
    }
  }
  const frontend::zookeeper::Limits& limits = clients.options.limits;
  if (limits.connections_max != 0 && limits.connections_per_address_max > limits.connections_max) {
    report.warn(report.given_of({"clients.connections_per_address_max", "clients.connections_max"}),
                fmt::format("the limit of {} connections per address exceeds the total limit of {}",
                            limits.connections_per_address_max, limits.connections_max));
  }
}

}  // namespace conclave::server
