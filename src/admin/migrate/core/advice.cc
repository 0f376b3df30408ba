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
     "ZOOKEEPER-2623: a client that sends `check` outside a transaction ends the leader for good. Usual clients do "
     "not"},
    {{{{3, 8, 5}, {3, 9, 2}}},
     "ZOOKEEPER-4643, 4646: a server that comes back acknowledges before its log is on the disk. Replace one at a "
     "time, "
     "and go on when it follows"},
    {{{{3, 8, 5}, {3, 9, 4}}},
     "ZOOKEEPER-4846: a server may not start again after a crash, since its snapshot lacks an access list. Then it "
     "takes "
     "the data of the others, from an empty dataDir, while all of these are up"},
    {{{{3, 9, 3}, {3, 9, 3}}},
     "ZOOKEEPER-4394, 4712: a server that comes back while clients write may break off. Then it lacks transactions, or "
     "has them twice. Let clients rest meanwhile, or see that zk_digest_mismatches_count stays 0"},
};
constexpr std::string_view kStrayed =
    "A server that led for a moment may keep nodes that no other has. After each change of leader see that "
    "zk_digest_mismatches_count stays 0";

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
    if (server.role.empty()) return first(server, "it does not serve. All servers have to be up");
    if (server.role == "standalone") return first(server, "it is no ensemble: go by files (conclave migrate import)");
    if (server.release && *server.release < Release{3, 5, 0}) {
      first(server, "releases before 3.5 speak otherwise: update it, or go by files (conclave migrate import)");
    }
    if (server.settings.empty() || server.figures.empty()) {
      first(
          server,
          "it does not answer `conf` and `mntr`: allow them (4lw.commands.whitelist), or see for yourself that it uses "
          "neither TLS nor local sessions");
    }
    const auto port = server.settings.find("secureClientPort");
    if (port != server.settings.end() && port->second != "-1" && port->second != "0") {
      first(server,
            "it serves clients within TLS, which `migrate join` does not: go by files (conclave migrate import)");
    }
    if (server.figure("local_sessions").value_or(0) > 0) {
      first(server, "it has local sessions: set localSessionsEnabled=false everywhere, and let the clients come again");
    }
    if (server.figure("digest_mismatches_count").value_or(0) > 0) {
      first(server,
            "its tree has differed from that of its leader: stop it, empty its dataDir but for myid while all "
            "others are up, and start it again");
    }
  }

  void look_at_all() {
    const auto& servers = advice_.servers;
    const auto leads = [](const ServerFacts& server) { return server.role == "leader"; };
    const auto leader = std::ranges::find_if(servers, leads);
    if (std::ranges::count_if(servers, leads) != 1) {
      advice_.first.emplace_back("Not exactly one of them leads: name all servers of one ensemble, and no others");
    }
    if (leader == servers.end()) return;
    int64_t voters = 0;
    for (const auto& [key, value] : leader->settings) {
      voters += key.starts_with("server.") && value.find(":observer") == std::string::npos;
    }
    if (static_cast<int64_t>(servers.size()) < voters) {
      advice_.first.push_back(fmt::format("The ensemble has {} voters: name all of them", voters));
    }
    const auto followers = leader->figure("synced_followers");
    if (voters > 0 && followers && *followers < voters - 1) {
      first(*leader, fmt::format("{} of its {} followers are in step: wait for the others", *followers, voters - 1));
    }
    for (const std::string_view name : {"tickTime", "initLimit", "syncLimit"}) {
      std::set<std::string_view> values;
      for (const ServerFacts& server : servers) {
        if (const auto value = server.settings.find(name); value != server.settings.end()) values.insert(value->second);
      }
      if (values.size() > 1) advice_.first.push_back(fmt::format("{} is not the same at all servers: set it", name));
    }
  }

  void look_at_releases() {
    std::set<Release> releases;
    for (const ServerFacts& server : advice_.servers) {
      if (server.release && !server.is_conclave) releases.insert(*server.release);
    }
    if (releases.size() > 1) {
      advice_.first.emplace_back(
          "They are of several releases: bring them to one, since leaders of later ones write what "
          "earlier ones lose (ZOOKEEPER-4026)");
    }
    if (releases.contains(Release{3, 9, 3})) {
      advice_.first.emplace_back("Update 3.9.3: as a leader it may leave out transactions (ZOOKEEPER-4925)");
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
    if (multi_has_create2(release)) changes.emplace_back("create2 in a multi returns no stat");
    if (watch_kinds_are_exact(release)) changes.emplace_back("removing a one-shot watch removes a persistent one too");
    if (check_needs_multi(release)) changes.emplace_back("`check` is served outside a multi");
    if (release >= Release{3, 9, 6}) changes.emplace_back("setWatches reports changes of unreadable nodes");
    if (changes.empty()) return;
    advice_.different.push_back(fmt::format(
        "By default a cell behaves like 3.8.0: {}. Set clients.zookeeper_release to {} (in zoo.cfg: "
        "conclave.clients.zookeeper_release). `migrate join` does so by itself if it reaches another server's client "
        "port",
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
