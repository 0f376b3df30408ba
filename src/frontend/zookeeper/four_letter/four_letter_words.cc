#include "frontend/zookeeper/four_letter/four_letter_words.h"

#include <algorithm>
#include <cstring>
#include <fmt/ranges.h>

#include "base/codec/byte_order.h"
#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "base/server_number.h"
#include "frontend/zookeeper/authentication.h"
#include "frontend/zookeeper/four_letter/four_letter_figures.h"
#include "frontend/zookeeper/server_mode.h"
#include "wire/admin/conditions.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr std::string_view kNotServing = "This ZooKeeper instance is not currently serving requests\n";

bool serving(const ServerView& view) {
  return view.hub.replica.serving() || view.read_only;
}

// Load balancers and `zkServer.sh status` use srvr, stat and isro as readiness probes.
bool passes_probe(const ServerView& view) {
  return view.read_only || (view.hub.replica.serving() && view.hub.settings.is_ready());
}

std::string socket_address(const env::Address& address) {
  const bool bare_v6 = address.host.find(':') != std::string::npos;
  return bare_v6 ? fmt::format("/[{}]:{}", address.host, address.port)
                 : fmt::format("/{}:{}", address.host, address.port);
}

// Calls `use(Connection&, Bytes* out)` for each connection like the asking one.
template <class Use>
Listing::Rows for_each_alike(const ServerView& view, const Use& use) {
  return [&all = view.connections, encrypted = view.encrypted, use, number = WatcherId(0)](Bytes* out) mutable {
    Connection* const connection = next_connection(all, &number);
    if (connection != nullptr && connection->is_encrypted() == encrypted) use(*connection, out);
    return connection != nullptr;
  };
}

// Calls `use(const state::SessionView&, Bytes* out)` for each session.
template <class Use>
Listing::Rows for_each_session(const ServerView& view, const Use& use) {
  return [&replica = view.hub.replica, use, last = std::optional<SessionId>()](Bytes* out) mutable {
    const auto next = replica.state().sessions_after(last, 1);
    if (next.empty()) return false;
    last = next.front().id;
    use(next.front(), out);
    return true;
  };
}

uint64_t id_of(SessionId session) {
  return static_cast<uint64_t>(session.value);
}

void connection_line(const Connection& connection, bool brief, Bytes* out) {
  const ConnectionStatistics& s = connection.statistics();
  *out += fmt::format(" {}[1](queued={},recved={},sent={}", socket_address(connection.peer()), connection.outstanding(),
                      s.received, s.sent);
  if (!brief && connection.session() != SessionId()) {
    *out += fmt::format(
        ",sid=0x{:x},lop={},est={},to={},lcxid=0x{:x},lzxid=0x{:x},lresp={},llat={},minlat={},avglat={},"
        "maxlat={}",
        static_cast<uint64_t>(connection.session().value), s.last_operation, s.established_ms, connection.timeout_ms(),
        static_cast<uint64_t>(int64_t{s.last_xid}), s.last_zxid, s.last_response_ms, s.last_latency_ms,
        s.latencies.min_ms, static_cast<int64_t>(s.latencies.average_ms()), s.latencies.max_ms);
  }
  *out += ")\n";
}

void srvr(const ServerView& view, bool with_clients, Listing* listing) {
  if (!passes_probe(view)) return listing->add_text(Bytes(kNotServing));
  Bytes text;
  Bytes* const out = &text;
  const ServerStatistics& s = view.hub.statistics;
  const state::Service& state = view.hub.replica.state();
  const replica::Status status = view.hub.replica.status();
  const ServerMode mode = server_mode(status, view.read_only);
  *out += fmt::format("Zookeeper version: {}\n", view.hub.settings.version);
  if (view.read_only) *out += "READ-ONLY mode; serving only read-only clients\n";
  if (with_clients) {
    listing->add_text(std::exchange(text, "\n") + "Clients:\n");
    listing->add_rows(
        for_each_alike(view, [](const Connection& one, Bytes* to) { connection_line(one, /*brief=*/true, to); }));
  }
  *out += fmt::format(
      "Latency min/avg/max: {}/{}/{}\nReceived: {}\nSent: {}\nConnections: {}\nOutstanding: {}\n"
      "Zxid: 0x{:x}\nMode: {}\nNode count: {}\n",
      s.latencies.min_ms, decimal(s.latencies.average_ms()), s.latencies.max_ms, s.received, s.sent,
      view.connections.size(), s.outstanding, state.last_zxid().value, name_of(mode), state.node_count());
  if (mode == ServerMode::leader) {
    const replica::MessageSizes& sizes = status.proposals;
    *out += fmt::format("Proposal sizes last/min/max: {}/{}/{}\n", sizes.last, sizes.min, sizes.max);
  }
  listing->add_text(std::move(text));
}

void mntr(const ServerView& view, Bytes* out) {
  if (serving(view) || view.hub.replica.status().witness) return write_figures(view, out);
  *out += kNotServing;
  if (view.hub.replica.healing()) write_healing(view, out);
}

// What ZooKeeper tells of a server of an ensemble. Nothing here goes by an election port or an algorithm: they are what
// its configuration and its only algorithm have.
void write_ensemble(const ServerView& view, ReplicaId self, std::string_view members, Bytes* out) {
  *out += fmt::format("initLimit={}\nsyncLimit={}\nelectionAlg=3\n", view.hub.settings.init_limit,
                      view.hub.settings.sync_limit);
  const auto servers = wire::parse_server_lines(members).value_or(std::vector<wire::ServerLine>());
  const auto server = std::ranges::find(servers, int64_t{number_of(self)}, &wire::ServerLine::id);
  if (server != servers.end()) {
    std::vector<uint16_t> ports;
    for (const wire::HostPort& peer : server->peers) ports.push_back(peer.port);
    *out += fmt::format("electionPort={}\nquorumPort={}\npeerType={}\n",
                        server->election_port != 0 ? server->election_port : ports.front(), fmt::join(ports, "|"),
                        server->observer ? 1 : 0);
  }
  *out += fmt::format("membership: \n{}", members);
}

void conf(const ServerView& view, Bytes* out) {
  const Settings& settings = view.hub.settings;
  const replica::Status status = view.hub.replica.status();
  const int client_port = settings.listen.empty() || view.addresses.empty() ? -1 : view.addresses.front().port;
  *out += fmt::format(
      "clientPort={}\nsecureClientPort={}\ndataDir={}\ndataDirSize={}\ndataLogDir={}\ndataLogSize={}\ntickTime={}\n"
      "maxClientCnxns={}\nminSessionTimeout={}\nmaxSessionTimeout={}\nclientPortListenBacklog=-1\n"
      "serverId={}\n",
      client_port, settings.secure_port, settings.data_directory, status.disk.snapshot_bytes,
      settings.journal_directory, status.disk.journal_bytes, settings.tick_time_ms,
      settings.limits.connections_per_address_max, settings.session_timeout_min_ms, settings.session_timeout_max_ms,
      number_of(status.self));
  if (status.peers.size() <= 1) return;
  const auto members = view.hub.replica.state().get("/zookeeper/config", state::super_identities());
  if (members) write_ensemble(view, status.self, members->data, out);
}

void cons(const ServerView& view, Listing* listing) {
  listing->add_rows(
      for_each_alike(view, [](const Connection& one, Bytes* out) { connection_line(one, /*brief=*/false, out); }));
  listing->add_text("\n");
}

Listing::Rows ephemeral_rows(const replica::ReplicaPort& replica) {
  return [&replica, at = EphemeralPosition()](Bytes* out) mutable {
    const bool is_first = at.path.empty();
    if (!at.advance(replica.state())) return false;
    if (at.path.empty()) return true;
    if (is_first) *out += fmt::format("0x{:x}:\n", id_of(*at.session));
    *out += fmt::format("\t{}\n", at.path);
    return true;
  };
}

// Two of its headings have a count, which takes a pass of its own.
void dump(const ServerView& view, Listing* listing) {
  const replica::ReplicaPort& replica = view.hub.replica;
  const auto count = std::make_shared<size_t>(0);
  const auto heading = [count](std::string_view text) {
    return [count, text](Bytes* out) {
      *out += fmt::format("{} ({}):\n", text, std::exchange(*count, 0));
      return false;
    };
  };
  listing->add_text(fmt::format("SessionTracker dump:\nGlobal Sessions({}):\n", replica.state().session_count()));
  listing->add_rows(for_each_session(view, [count, &replica](const state::SessionView& session, Bytes* out) {
    *out += fmt::format("0x{:x}\t{}ms\n", id_of(session.id), session.timeout_ms);
    if (replica.state().ephemeral_count(session.id) > 0) ++*count;
  }));
  listing->add_rows(heading("ephemeral nodes dump:\nSessions with Ephemerals"));
  listing->add_rows(ephemeral_rows(replica));
  listing->add_rows(for_each_alike(view, [count](const Connection&, Bytes*) { ++*count; }));
  listing->add_rows(heading("Connections dump:\nConnections"));
  listing->add_rows(for_each_alike(view, [](const Connection& one, Bytes* out) {
    *out += fmt::format("\tip: {} sessionId: 0x{:x}\n", socket_address(one.peer()), id_of(one.session()));
  }));
}

void wchs(const ServerView& view, Bytes* out) {
  const WatchManager& watches = view.hub.watches;
  *out += fmt::format("{} connections watching {} paths\nTotal watches:{}\n", watches.watcher_count(),
                      watches.path_count(), watches.watch_count());
}

void list_watches(const ServerView& view, bool by_path, Listing* listing) {
  listing->add_rows([&watches = view.hub.watches, &all = view.connections, by_path, at = WatchManager::Watch(),
                     heading = std::optional<Bytes>()](Bytes* out) mutable {
    if (!(by_path ? watches.next_by_path(&at) : watches.next_by_watcher(&at))) return false;
    const Connection* const connection = find_watcher(all, at.watcher);
    if (connection == nullptr) return true;
    const Bytes path = printable(at.path);  // a watch may have any path
    const Bytes session = fmt::format("0x{:x}", id_of(connection->session()));
    if (const Bytes& key = by_path ? path : session; key != heading) out->append(heading.emplace(key)).append("\n");
    out->append("\t").append(by_path ? session : path).append("\n");
    return true;
  });
  listing->add_text("\n");
}

void envi(const ServerView& view, Bytes* out) {
  *out += fmt::format("Environment:\nzookeeper.version={}\n", view.hub.settings.version);
  if (!view.hub.settings.environment_lines) return;
  for (const std::string& line : view.hub.settings.environment_lines()) *out += fmt::format("{}\n", line);
}

void gtmk(const ServerView& view, Bytes* out) {
  *out += fmt::format("{}", view.hub.trace_mask);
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
  const replica::DiskStatus disk = view.hub.replica.status().disk;
  *out += fmt::format("datadir_size: {}\nlogdir_size: {}\n", disk.snapshot_bytes, disk.journal_bytes);
}

void isro(const ServerView& view, Bytes* out) {
  *out += !passes_probe(view) ? "null" : view.read_only ? "ro" : "rw";
}

void hash(const ServerView& view, Bytes* out) {
  for (const auto& [zxid, digest] : view.hub.replica.digests()) {
    *out += fmt::format("{:x}: {}\n", zxid.value, digest);
  }
}

void crst(const ServerView& view, Listing* listing) {
  listing->add_rows(for_each_alike(view, [](Connection& connection, Bytes*) { connection.reset_statistics(); }));
  listing->add_text("Connection stats reset.\n");
}

void srst(const ServerView& view, Bytes* out) {
  view.hub.statistics.reset();
  *out += "Server stats reset.\n";
}

void ruok(const ServerView&, Bytes* out) {
  *out += "imok";
}

void cell(const ServerView& view, Bytes* out) {
  if (view.argument.starts_with(conclave::wire::admin::kPeersArgument) && view.hub.settings.peer_reports) {
    *out += view.hub.settings.peer_reports();
    return;
  }
  write_cell(view, out);
  if (!view.argument.starts_with(conclave::wire::admin::kStatusArgument) || !view.hub.settings.status) return;
  *out += fmt::format("{}{}\n", conclave::wire::admin::kStatusLabel, view.hub.settings.status());
}

// The status request carries its own credentials, because a session would need a quorum.
bool is_from_super_user(const ServerView& view) {
  constexpr int kIdentitiesMax = 8;
  std::string_view lines = view.argument;
  if (take_until('\n', &lines) != conclave::wire::admin::kStatusArgument) return false;
  state::Identities who;
  add_certified(view.subject, view.hub.settings.login, &who);
  for (int i = 0; i < kIdentitiesMax && !lines.empty(); ++i) {
    std::string_view credentials = take_until('\n', &lines);
    const std::string_view scheme = take_until(':', &credentials);
    authenticate(scheme, credentials, view.hub.settings.super_digest, &who);
  }
  return std::ranges::count(who, state::super_identities().front().scheme, &state::Identity::scheme) > 0;
}

// For a word whose answer is short.
template <void (*write)(const ServerView&, Bytes*)>
void at_once(const ServerView& view, Listing* listing) {
  Bytes text;
  write(view, &text);
  listing->add_text(std::move(text));
}

struct Word {
  std::string_view name;
  void (*run)(const ServerView& view, Listing* listing);
};
constexpr Word kWords[] = {
    {"cell", at_once<cell>},
    {"conf", at_once<conf>},
    {"cons", cons},
    {"crst", crst},
    {"dirs", at_once<dirs>},
    {"dump", dump},
    {"envi", at_once<envi>},
    {"gtmk", at_once<gtmk>},
    {"hash", at_once<hash>},
    {"isro", at_once<isro>},
    {"mntr", at_once<mntr>},
    {"past", at_once<past>},
    {"ruok", at_once<ruok>},
    {"srst", at_once<srst>},
    {"srvr", [](const ServerView& view, Listing* out) { srvr(view, /*with_clients=*/false, out); }},
    {"stat", [](const ServerView& view, Listing* out) { srvr(view, /*with_clients=*/true, out); }},
    {"wchc", [](const ServerView& view, Listing* out) { list_watches(view, /*by_path=*/false, out); }},
    {"wchp", [](const ServerView& view, Listing* out) { list_watches(view, /*by_path=*/true, out); }},
    {"stmk", at_once<stmk>},
    {"wchs", at_once<wchs>},
};

}  // namespace

Bytes report_of(std::string_view word, const ServerView& view) {
  Bytes text;
  word == "mntr" ? mntr(view, &text) : write_cell(view, &text);
  return text;
}

bool word_allowed(std::string_view word, const Settings& settings) {
  // mntr told what cell does in the first release, and past is about as harmless: one must know what to ask for.
  if ((word == "cell" || word == "past") && word_allowed("mntr", settings)) return true;
  if (word == "srvr" || (word == "isro" && settings.read_only_mode_enabled)) return true;
  return std::any_of(settings.four_letter_words.begin(), settings.four_letter_words.end(),
                     [&](const std::string& entry) { return entry == "*" || entry == word; });
}

std::unique_ptr<Listing> answer_four_letter_word(std::string_view word, const ServerView& view) {
  const auto known = std::ranges::find(kWords, word, &Word::name);
  if (known == std::end(kWords)) return nullptr;
  auto listing = std::make_unique<Listing>();
  if (word_allowed(word, view.hub.settings) || (word == "cell" && is_from_super_user(view))) {
    known->run(view, listing.get());
  } else {
    listing->add_text(fmt::format("{} is not executed because it is not in the whitelist.\n", word));
  }
  return listing;
}

}  // namespace conclave::frontend::zookeeper
