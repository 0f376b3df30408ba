#include "admin/migrate/core/advice.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

#include "base/codec/text.h"

namespace conclave::migrate {
namespace {

template <class Take>
void each_line(const std::optional<std::string>& text, Take take) {
  std::string_view rest = text ? std::string_view(*text) : std::string_view();
  while (!rest.empty()) take(take_line(&rest));
}

ServerFacts read(const ServerAnswers& answers) {
  ServerFacts facts{.address = answers.address, .release = {}, .role = {}, .figures = {}, .settings = {}};
  const auto value_of = [](std::string_view line, std::string_view key) {
    return line.starts_with(key) ? std::optional(line.substr(key.size())) : std::nullopt;
  };
  each_line(answers.srvr, [&](std::string_view line) {
    if (const auto release = value_of(line, "Zookeeper version: ")) {
      facts.release = wire::zookeeper::parse_release(*release);
      facts.is_conclave = release->contains("-conclave");
    }
    if (const auto zxid = value_of(line, "Zxid: 0x")) facts.last_zxid = parse_hex<uint64_t>(*zxid).value_or(0);
    for (const std::string_view role : {"leader", "follower", "observer", "standalone"}) {
      if (value_of(line, "Mode: ") == role) facts.role = role;
    }
  });
  each_line(answers.mntr, [&](std::string_view line) {
    const size_t tab = line.find('\t');
    if (line.starts_with("zk_") && tab != std::string_view::npos) {
      facts.figures.emplace(line.substr(3, tab - 3), line.substr(tab + 1));
    }
  });
  each_line(answers.conf, [&](std::string_view line) {
    const size_t equals = line.find('=');
    if (equals != std::string_view::npos) facts.settings.emplace(line.substr(0, equals), line.substr(equals + 1));
  });
  return facts;
}

struct KnownBug {
  std::array<Release, 2> fixed;  // in each line of releases that has it fixed; the last one in all later ones, too
  std::string_view what;
};
constexpr KnownBug kBugs[] = {
    {{{{3, 8, 5}, {3, 9, 3}}},
     "ZOOKEEPER-2623: a client that sends `check` outside a transaction stops the leader permanently. Common clients "
     "never send this request"},
    {{{{3, 8, 5}, {3, 9, 2}}},
     "ZOOKEEPER-4643, 4646: a rejoining server acknowledges transactions before they are on its disk. Replace one "
     "server at a time, and wait until it is a follower before you continue"},
    {{{{3, 8, 5}, {3, 9, 4}}},
     "ZOOKEEPER-4846: a server may not start again after a crash, since its snapshot lacks an access list. If that "
     "happens, start it with an empty dataDir while all other servers are up, so that it copies their data"},
    {{{{3, 9, 3}, {3, 9, 3}}},
     "ZOOKEEPER-4394, 4712: a server that rejoins while clients write may fail to synchronize, and then miss "
     "transactions or apply them twice. Pause writes during the migration, or check that zk_digest_mismatches_count "
     "stays 0"},
};
constexpr std::string_view kStrayed =
    "A server that was briefly the leader may keep nodes that no other server has. After each change of leader, check "
    "that zk_digest_mismatches_count stays 0";

bool has(const KnownBug& bug, const Release& release) {
  for (const Release& fixed : bug.fixed) {
    if (release.major == fixed.major && release.minor == fixed.minor) return release < fixed;
  }
  return release < bug.fixed.back();
}

class Adviser {
 public:
  explicit Adviser(const std::vector<ServerAnswers>& answers) {
    for (const ServerAnswers& server : answers) advice_.servers.push_back(read(server));
  }

  Advice advise() {
    for (const ServerFacts& server : advice_.servers) look_at(server);
    look_at_all();
    look_at_releases();
    advice_.different.emplace_back("There is no AdminServer, and only the last three snapshots are kept");
    return std::move(advice_);
  }

 private:
  void first(const ServerFacts& server, std::string_view what) {
    advice_.first.push_back(fmt::format("{}: {}", server.address, what));
  }

  void look_at(const ServerFacts& server) {
    if (server.role.empty())
      return first(server, "this server is not serving requests. All servers have to be up before the migration");
    if (server.role == "standalone")
      return first(server, "this server is standalone: migrate it with one restart (conclave migrate join --finish)");
    if (server.release && *server.release < Release{3, 5, 0}) {
      first(server,
            "releases before 3.5 use a different quorum protocol: upgrade this server, or migrate its data files "
            "instead (conclave migrate import)");
    }
    if (server.settings.empty() || server.figures.empty()) {
      first(server,
            "this server does not answer `conf` and `mntr`: allow these four-letter commands (4lw.commands.whitelist), "
            "or check manually that the server has no local sessions");
    }
    if (server.figure("local_sessions").value_or(0) > 0) {
      first(server,
            "this server has local sessions: set localSessionsEnabled=false on all servers, and let the clients "
            "reconnect");
    }
    if (server.figure("digest_mismatches_count").value_or(0) > 0) {
      first(server,
            "this server's tree has differed from the leader's (digest mismatch): while all other servers are up, stop "
            "this server, empty its dataDir except for myid, and start it again");
    }
  }

  void look_at_all() {
    const auto& servers = advice_.servers;
    const auto leads = [](const ServerFacts& server) { return server.role == "leader"; };
    const auto leader = std::ranges::find_if(servers, leads);
    if (std::ranges::count_if(servers, leads) != 1) {
      advice_.first.emplace_back(
          "The given servers do not have exactly one leader: list all servers of one ensemble, and no others");
    }
    if (leader == servers.end()) return;
    int64_t voters = 0;
    for (const auto& [key, value] : leader->settings) {
      voters += key.starts_with("server.") && !value.contains(":observer");
    }
    if (static_cast<int64_t>(servers.size()) < voters) {
      advice_.first.push_back(fmt::format("The ensemble has {} voters: list all of them on the command line", voters));
    }
    const auto followers = leader->figure("synced_followers");
    if (voters > 0 && followers && *followers < voters - 1) {
      first(*leader, fmt::format("only {} of this leader's {} followers are in sync: wait for the others to catch up",
                                 *followers, voters - 1));
    }
    for (const std::string_view name : {"tickTime", "initLimit", "syncLimit"}) {
      std::set<std::string_view> values;
      for (const ServerFacts& server : servers) {
        if (const auto value = server.settings.find(name); value != server.settings.end()) values.insert(value->second);
      }
      if (values.size() > 1)
        advice_.first.push_back(fmt::format("{} differs between the servers: set the same value on all of them", name));
    }
  }

  void look_at_releases() {
    std::set<Release> releases;
    for (const ServerFacts& server : advice_.servers) {
      if (server.release && !server.is_conclave) releases.insert(*server.release);
    }
    if (releases.size() > 1) {
      advice_.first.emplace_back(
          "The servers run different releases: upgrade them to the same release, because older followers can lose "
          "transactions that a newer leader writes (ZOOKEEPER-4026)");
    }
    if (releases.contains(Release{3, 9, 3})) {
      advice_.bugs.emplace_back(
          "ZOOKEEPER-4925: a ZooKeeper server that has rejoined and then becomes the leader may skip transactions when "
          "it synchronizes a follower. Replace the leader last, and do not restart ZooKeeper servers during the "
          "migration, or migrate with one restart (conclave migrate join --finish)");
    }
    for (const KnownBug& bug : kBugs) {
      if (std::ranges::any_of(releases, [&](const Release& release) { return has(bug, release); })) {
        advice_.bugs.emplace_back(bug.what);
      }
    }
    if (releases.empty()) return;
    advice_.bugs.emplace_back(kStrayed);
    name_the_setting(nearest_supported(*releases.rbegin()));
  }

  void name_the_setting(const Release& release) {
    std::vector<std::string_view> changes;
    if (exists_needs_read(release)) changes.emplace_back("`exists` needs no permission");
    if (multi_has_create2(release)) changes.emplace_back("a create2 request in a multi returns no stat");
    if (watch_kinds_are_exact(release)) changes.emplace_back("removing a one-shot watch removes a persistent one too");
    if (check_needs_multi(release)) changes.emplace_back("`check` requests are accepted outside a multi");
    if (release >= Release{3, 9, 6}) changes.emplace_back("setWatches does not check read permission");
    if (changes.empty()) return;
    advice_.different.push_back(
        fmt::format("By default a cell behaves like ZooKeeper 3.8.0: {}. Set clients.zookeeper_release to {} (in "
                    "zoo.cfg: conclave.clients.zookeeper_release). `migrate join` chooses the value automatically if "
                    "it can reach another server's client port",
                    fmt::join(changes, "; "), to_string(release)));
  }

  Advice advice_;
};

}  // namespace

std::optional<int64_t> ServerFacts::figure(std::string_view name) const {
  const auto found = figures.find(name);
  return found == figures.end() ? std::nullopt : parse_number<int64_t>(found->second);
}

Advice advise(const std::vector<ServerAnswers>& answers) {
  return Adviser(answers).advise();
}

std::optional<Release> release_to_follow(const std::vector<ServerAnswers>& answers, std::optional<Release> stored) {
  std::optional<Release> of_apache, of_conclave = stored;
  for (const ServerAnswers& server : answers) {
    const ServerFacts facts = read(server);
    std::optional<Release>& newest = facts.is_conclave ? of_conclave : of_apache;
    newest = std::max(newest, facts.release);
  }
  return (of_apache ? of_apache : of_conclave).transform(wire::zookeeper::nearest_supported);
}

}  // namespace conclave::migrate
