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
       "Address to listen on for clients. Empty: every interface."},
      {"clients.port", "clientPort", &s.port, "port", "Port to listen on for clients.", 1, 65'535},
      {"clients.connections_per_address_max", "maxClientCnxns", &limits.connections_per_address_max, "connections",
       "Connections from one client address; 0: no limit.", 0, kMany},
      {"clients.connections_max", "maxCnxns", &limits.connections_max, "connections",
       "Connections in total; 0: no limit.", 0, kMany},
      {"clients.newcomers_max", "", &s.newcomers.in_all, "connections",
       "Connections that have not made their first request yet, those to the lock service included. If more arrive, "
       "the oldest of them is closed.",
       1, kMany},
      {"clients.newcomers_per_address_max", "", &s.newcomers.per_address, "connections",
       "The same limit for one address, or one /64 network of IPv6.", 1, kMany},
      {"clients.frame_bytes_max", "jute.maxbuffer", &limits.frame_bytes_max, "bytes",
       "Longest client request, and so the largest data of a node.", 1'024, 256 * kMiB},
      {"clients.outstanding_max", "globalOutstandingLimit", &limits.outstanding_requests_max, "requests",
       "Unanswered requests of one connection before the server stops reading from it.", 1, 1'000'000},
      {"clients.outstanding_bytes_max", "", &limits.outstanding_bytes_max, "bytes",
       "Total size of a connection's unanswered requests before the server stops reading from it.", 4'096,
       1'024 * kMiB},
      {"clients.connect_timeout_ms", "", &limits.connect_timeout, "ms",
       "Time in which a new connection must send its first request completely; otherwise it is closed.", 1, kDay},
      {"clients.partial_frame_timeout_ms", "", &limits.partial_frame_timeout, "ms",
       "Time in which a connection must complete a request that it has begun; otherwise it is closed. Each 10 kB "
       "received add a second.",
       1, kDay},
      {"clients.watches_per_connection_max", "", &limits.watches.watches_per_watcher_max, "watches",
       "Watches of one connection. A connection that asks for more is closed.", 1, kMany},
      {"clients.watch_bytes_max", "", &limits.watches.bytes_max, "bytes",
       "Memory for the watches of all connections: about 150 bytes and the path for each watched node, 50 for each "
       "further watch of it. A connection that asks for more is closed.",
       kMiB, int64_t{1} << 40},
      {"clients.unsent_bytes_max", "", &limits.unsent_bytes_max, "bytes",
       "Size of unread watch events at which a client is disconnected. Answers to its own requests are not limited.",
       4'096, 1'024 * kMiB},
      {"clients.long_answers_bytes_max", "", &limits.long_answers_bytes_max, "bytes",
       "Memory for what all clients have not read, or have sent in part. Near it, long answers slow down and stalled "
       "connections are closed. At least unsent_bytes_max plus twice frame_bytes_max is used.",
       kMiB, int64_t{1} << 40},
      {"clients.quota_error", "", &s.options.quota_error, "",
       "Refuse requests above a quota or a limit with error -125. False: with -1, for clients that do not know that "
       "code."},
      {"clients.four_letter_words", "4lw.commands.whitelist", &s.options.four_letter_words, "words",
       "Four-letter words that the server answers; `*`: all of them."},
      {"clients.super_digest", "DigestAuthenticationProvider.superDigest", &s.options.super_digest, "super:hash",
       "Digest of the super user, who may do everything. Empty: there is none."},
      {"clients.read_only_mode", "readonlymode.enabled", &s.options.read_only_mode_enabled, "",
       "Serve reads to clients that ask for read-only mode while no master is known. A session that starts in this "
       "mode ends with it, unless sessions may be local."},
      {"clients.zookeeper_release", "", &s.zookeeper_release, "release",
       "Release of ZooKeeper, 3.8.x or 3.9.x, to behave like where releases differ. From 3.8.4 and 3.9.2 on, `exists` "
       "needs permission to read. Empty: 3.8.0; for `migrate join`, the release of the ensemble."},
  };
}

std::vector<settings::Setting> sessions_section(ClientsSettings& s, Duration& touch_interval) {
  using namespace settings;
  return {
      {"sessions.tick_ms", "tickTime", &s.options.tick_time_ms, "ms",
       "The tick: unit of the default session time-outs, and of some values of zoo.cfg.", 1, kDay},
      {"sessions.timeout_min_ms", "minSessionTimeout", &s.options.session_timeout_min_ms, "ms",
       "Shortest session time-out a client can get; 0 (zoo.cfg: -1): two ticks.", 0, kMany},
      {"sessions.timeout_max_ms", "maxSessionTimeout", &s.options.session_timeout_max_ms, "ms",
       "Longest session time-out a client can get; 0 (zoo.cfg: -1): twenty ticks.", 0, kMany},
      {"sessions.local", "localSessionsEnabled", &s.options.local_sessions_enabled, "",
       "Keep new sessions on their replica only until they need to be global. A cell of one replica has no local "
       "sessions."},
      {"sessions.local_upgrade", "localSessionsUpgradingEnabled", &s.options.local_sessions_upgrading_enabled, "",
       "A local session becomes global when it creates its first ephemeral node."},
      {"sessions.touch_interval_ms", "", &touch_interval, "ms",
       "How often a replica reports to the master which of its sessions are alive.", 10, 60'000},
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
                 fmt::format("the shortest session time-out, {} ms, is above the longest, {} ms",
                             sessions.session_timeout_min_ms, sessions.session_timeout_max_ms));
  }
  if (sessions.local_sessions_upgrading_enabled && !sessions.local_sessions_enabled) {
    report.warn("sessions.local_upgrade", "has no effect while local sessions are off");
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
                                                "crst", "srst", "hash", "gtmk", "stmk", "cell"};
  for (const std::string& word : clients.options.four_letter_words) {
    if (std::ranges::find(kWords, word) == std::end(kWords)) {
      report.warn("clients.four_letter_words", fmt::format("there is no word \"{}\"", word));
    }
  }
  // "super:" and the base64 of a SHA-1: 28 characters. The value itself is a secret of a kind and is not repeated.
  if (!clients.options.super_digest.empty()) {
    const std::string_view digest = clients.options.super_digest;
    const size_t colon = digest.find(':');
    const auto base64 = [](unsigned char c) { return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '='; };
    const bool good = colon != std::string_view::npos && colon > 0 && digest.size() - colon - 1 == 28 &&
                      std::ranges::all_of(digest.substr(colon + 1), base64);
    constexpr std::string_view kForm = "is not of the form user:hash, with 28 characters of base64 as the hash";
    if (!good && report.is_zoo_cfg()) {  // ZooKeeper starts, and knows nobody by it
      report.warn("clients.super_digest", fmt::format("{}: nobody is the super user", kForm));
    } else if (!good) {
      report.error("clients.super_digest", kForm);
    }
  }
  const frontend::zookeeper::Limits& limits = clients.options.limits;
  if (limits.connections_max != 0 && limits.connections_per_address_max > limits.connections_max) {
    report.warn(report.given_of({"clients.connections_per_address_max", "clients.connections_max"}),
                fmt::format("{} connections from one address are more than the {} allowed in all",
                            limits.connections_per_address_max, limits.connections_max));
  }
}

}  // namespace conclave::server
