#include "frontend/zookeeper/four_letter/four_letter_words.h"

#include <algorithm>
#include <cstring>
#include <fmt/ranges.h>
#include <map>

#include "base/codec/byte_order.h"
#include "base/printing/printable.h"
#include "base/server_number.h"
#include "frontend/zookeeper/four_letter/four_letter_figures.h"
#include "frontend/zookeeper/server_mode.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::frontend::zookeeper {
namespace {

using Line = std::back_insert_iterator<Bytes>;

constexpr std::string_view kNotServing = "This ZooKeeper instance is not currently serving requests\n";

bool serving(const ServerView& view) {
  return view.hub.replica.serving() || view.read_only;
}

std::string socket_address(const env::Address& address) {
  const bool bare_v6 = address.host.find(':') != std::string::npos;
  return bare_v6 ? fmt::format("/[{}]:{}", address.host, address.port)
                 : fmt::format("/{}:{}", address.host, address.port);
}

template <class Use>
void for_each_alike(const ServerView& view, Use use) {
  for (Connection* connection : view.connections) {
    if (connection->is_encrypted() == view.encrypted) use(*connection);
  }
}

void connection_line(const Connection& connection, bool brief, Bytes* out) {
  const ConnectionStatistics& s = connection.statistics();
  fmt::format_to(Line(*out), " {}[1](queued={},recved={},sent={}", socket_address(connection.peer()),
                 connection.outstanding(), s.received, s.sent);
  if (!brief && connection.session() != SessionId()) {
    fmt::format_to(Line(*out),
                   ",sid=0x{:x},lop={},est={},to={},lcxid=0x{:x},lzxid=0x{:x},lresp={},llat={},minlat={},avglat={},"
                   "maxlat={}",
                   static_cast<uint64_t>(connection.session().value), s.last_operation, s.established_ms,
                   connection.timeout_ms(), static_cast<uint64_t>(int64_t{s.last_xid}), s.last_zxid, s.last_response_ms,
                   s.last_latency_ms, s.latencies.min_ms, static_cast<int64_t>(s.latencies.average_ms()),
                   s.latencies.max_ms);
  }
  *out += ")\n";
}

void srvr(const ServerView& view, bool with_clients, Bytes* out) {
  if (!serving(view)) {
    *out += kNotServing;
    return;
  }
  const ServerStatistics& s = view.hub.statistics;
  const state::Service& state = view.hub.replica.state();
  const replica::Status status = view.hub.replica.status();
  const ServerMode mode = server_mode(status, view.read_only);
  fmt::format_to(Line(*out), "Zookeeper version: {}\n", view.hub.settings.version);
  if (view.read_only) *out += "READ-ONLY mode; serving only read-only clients\n";
  if (with_clients) {
    *out += "Clients:\n";
    for_each_alike(view, [&](const Connection& connection) { connection_line(connection, /*brief=*/true, out); });
    *out += "\n";
  }
  fmt::format_to(Line(*out),
                 "Latency min/avg/max: {}/{}/{}\nReceived: {}\nSent: {}\nConnections: {}\nOutstanding: {}\n"
                 "Zxid: 0x{:x}\nMode: {}\nNode count: {}\n",
                 s.latencies.min_ms, decimal(s.latencies.average_ms()), s.latencies.max_ms, s.received, s.sent,
                 view.connections.size(), s.outstanding, state.last_zxid().value, name_of(mode), state.node_count());
  if (mode != ServerMode::leader) return;
  const replica::MessageSizes& sizes = status.proposals;
  fmt::format_to(Line(*out), "Proposal sizes last/min/max: {}/{}/{}\n", sizes.last, sizes.min, sizes.max);
}

void mntr(const ServerView& view, Bytes* out) {
  if (serving(view) || view.hub.replica.status().witness) return write_figures(view, out);
  *out += kNotServing;
  if (view.hub.replica.healing()) write_healing(view, out);
}

// What ZooKeeper tells of a server of an ensemble. Nothing here goes by an election port or an algorithm: they are what
// its configuration and its only algorithm have.
void write_ensemble(const ServerView& view, ReplicaId self, std::string_view members, Bytes* out) {
  fmt::format_to(Line(*out), "initLimit={}\nsyncLimit={}\nelectionAlg=3\n", view.hub.settings.init_limit,
                 view.hub.settings.sync_limit);
  const auto servers = wire::parse_server_lines(members).value_or(std::vector<wire::ServerLine>());
  const auto server = std::ranges::find(servers, int64_t{number_of(self)}, &wire::ServerLine::id);
  if (server != servers.end()) {
    std::vector<uint16_t> ports;
    for (const wire::HostPort& peer : server->peers) ports.push_back(peer.port);
    fmt::format_to(Line(*out), "electionPort={}\nquorumPort={}\npeerType={}\n",
                   server->election_port != 0 ? server->election_port : ports.front(), fmt::join(ports, "|"),
                   server->observer ? 1 : 0);
  }
  fmt::format_to(Line(*out), "membership: \n{}", members);
}

void conf(const ServerView& view, Bytes* out) {
  const Settings& settings = view.hub.settings;
  const replica::Status status = view.hub.replica.status();
  const ProcessFigures process = settings.process_figures ? settings.process_figures() : ProcessFigures{};
  const int client_port = settings.listen.empty() || view.addresses.empty() ? -1 : view.addresses.front().port;
  fmt::format_to(
      Line(*out),
      "clientPort={}\nsecureClientPort={}\ndataDir={}\ndataDirSize={}\ndataLogDir={}\ndataLogSize={}\ntickTime={}\n"
      "maxClientCnxns={}\nminSessionTimeout={}\nmaxSessionTimeout={}\nclientPortListenBacklog=-1\n"
      "serverId={}\n",
      client_port, settings.secure_port, settings.data_directory, process.snapshot_bytes, settings.journal_directory,
      process.journal_bytes, settings.tick_time_ms, settings.limits.connections_per_address_max,
      settings.session_timeout_min_ms, settings.session_timeout_max_ms, number_of(status.self));
  if (status.peers.size() <= 1) return;
  const auto members = view.hub.replica.state().get("/zookeeper/config", state::super_identities());
  if (members) write_ensemble(view, status.self, members->data, out);
}

void cons(const ServerView& view, Bytes* out) {
  for_each_alike(view, [&](const Connection& connection) { connection_line(connection, /*brief=*/false, out); });
  *out += "\n";
}

void dump(const ServerView& view, Bytes* out) {
  const state::Service& state = view.hub.replica.state();
  const auto sessions = state.sessions();
  fmt::format_to(Line(*out), "SessionTracker dump:\nGlobal Sessions({}):\n", sessions.size());
  size_t owners = 0;
  Bytes owned;
  for (const state::SessionView& session : sessions) {
    const auto id = static_cast<uint64_t>(session.id.value);
    fmt::format_to(Line(*out), "0x{:x}\t{}ms\n", id, session.timeout_ms);
    const auto paths = state.ephemerals(session.id);
    if (paths.empty()) continue;
    ++owners;
    fmt::format_to(Line(owned), "0x{:x}:\n", id);
    for (const std::string& path : paths) fmt::format_to(Line(owned), "\t{}\n", path);
  }
  fmt::format_to(Line(*out), "ephemeral nodes dump:\nSessions with Ephemerals ({}):\n{}", owners, owned);
  size_t count = 0;
  Bytes connections;
  for_each_alike(view, [&](const Connection& connection) {
    ++count;
    fmt::format_to(Line(connections), "\tip: {} sessionId: 0x{:x}\n", socket_address(connection.peer()),
                   static_cast<uint64_t>(connection.session().value));
  });
  fmt::format_to(Line(*out), "Connections dump:\nConnections ({}):\n{}", count, connections);
}

std::map<WatcherId, uint64_t> session_of(const ServerView& view) {
  std::map<WatcherId, uint64_t> out;
  for (const Connection* c : view.connections) out[c->number()] = static_cast<uint64_t>(c->session().value);
  return out;
}

void wchs(const ServerView& view, Bytes* out) {
  const WatchManager& watches = view.hub.watches;
  fmt::format_to(Line(*out), "{} connections watching {} paths\nTotal watches:{}\n", watches.watcher_count(),
                 watches.path_count(), watches.watch_count());
}

void wchp(const ServerView& view, Bytes* out) {
  const auto sessions = session_of(view);
  for (const auto& row : view.hub.watches.list()) {
    fmt::format_to(Line(*out), "{}\n", printable(row.path));  // a watch may have any path
    for (const WatcherId watcher : row.watchers) fmt::format_to(Line(*out), "\t0x{:x}\n", sessions.at(watcher));
  }
  *out += "\n";
}

void wchc(const ServerView& view, Bytes* out) {
  const auto sessions = session_of(view);
  std::map<WatcherId, std::vector<std::string_view>> paths;
  const auto rows = view.hub.watches.list();
  for (const auto& row : rows) {
    for (const WatcherId watcher : row.watchers) paths[watcher].push_back(row.path);
  }
  for (const auto& [watcher, watched] : paths) {
    fmt::format_to(Line(*out), "0x{:x}\n", sessions.at(watcher));
    for (const std::string_view path : watched) fmt::format_to(Line(*out), "\t{}\n", printable(path));
  }
  *out += "\n";
}

void envi(const ServerView& view, Bytes* out) {
  fmt::format_to(Line(*out), "Environment:\nzookeeper.version={}\n", view.hub.settings.version);
  if (!view.hub.settings.environment_lines) return;
  for (const std::string& line : view.hub.settings.environment_lines()) fmt::format_to(Line(*out), "{}\n", line);
}

void gtmk(const ServerView& view, Bytes* out) {
  fmt::format_to(Line(*out), "{}", view.hub.trace_mask);
}

void past(const ServerView& view, Bytes* out) {
  if (view.hub.settings.past) *out += view.hub.settings.past(view.argument);
}

void stmk(const ServerView& view, Bytes* out) {
  if (view.argument.size() < sizeof(view.hub.trace_mask)) return;
  std::memcpy(&view.hub.trace_mask, view.argument.data(), sizeof(view.hub.trace_mask));
  view.hub.trace_mask = big_endian(view.hub.trace_mask);
  gtmk(view, out);
}

void dirs(const ServerView& view, Bytes* out) {
  const ProcessFigures process =
      view.hub.settings.process_figures ? view.hub.settings.process_figures() : ProcessFigures{};
  fmt::format_to(Line(*out), "datadir_size: {}\nlogdir_size: {}\n", process.snapshot_bytes, process.journal_bytes);
}

void isro(const ServerView& view, Bytes* out) {
  *out += !serving(view) ? "null" : view.read_only ? "ro" : "rw";
}

void hash(const ServerView& view, Bytes* out) {
  for (const auto& [zxid, digest] : view.hub.replica.digests()) {
    fmt::format_to(Line(*out), "{:x}: {}\n", zxid.value, digest);
  }
}

void crst(const ServerView& view, Bytes* out) {
  for_each_alike(view, [](Connection& connection) { connection.reset_statistics(); });
  *out += "Connection stats reset.\n";
}

void srst(const ServerView& view, Bytes* out) {
  view.hub.statistics.reset();
  *out += "Server stats reset.\n";
}

struct Word {
  std::string_view name;
  void (*run)(const ServerView& view, Bytes* out);
};
constexpr Word kWords[] = {
    {"cell", write_cell},
    {"conf", conf},
    {"cons", cons},
    {"crst", crst},
    {"dirs", dirs},
    {"dump", dump},
    {"envi", envi},
    {"gtmk", gtmk},
    {"hash", hash},
    {"isro", isro},
    {"mntr", mntr},
    {"past", past},
    {"ruok", [](const ServerView&, Bytes* out) { *out += "imok"; }},
    {"srst", srst},
    {"srvr", [](const ServerView& view, Bytes* out) { srvr(view, /*with_clients=*/false, out); }},
    {"stat", [](const ServerView& view, Bytes* out) { srvr(view, /*with_clients=*/true, out); }},
    {"wchc", wchc},
    {"wchp", wchp},
    {"stmk", stmk},
    {"wchs", wchs},
};

}  // namespace

bool word_allowed(std::string_view word, const Settings& settings) {
  // mntr told what cell does in the first release, and past is about as harmless: one must know what to ask for.
  if ((word == "cell" || word == "past") && word_allowed("mntr", settings)) return true;
  if (word == "srvr" || (word == "isro" && settings.read_only_mode_enabled)) return true;
  return std::any_of(settings.four_letter_words.begin(), settings.four_letter_words.end(),
                     [&](const std::string& entry) { return entry == "*" || entry == word; });
}

std::optional<Bytes> answer_four_letter_word(std::string_view word, const ServerView& view) {
  for (const Word& known : kWords) {
    if (known.name != word) continue;
    if (!word_allowed(word, view.hub.settings)) {
      return fmt::format("{} is not executed because it is not in the whitelist.\n", word);
    }
    Bytes out;
    known.run(view, &out);
    return out;
  }
  return std::nullopt;
}

}  // namespace conclave::frontend::zookeeper
