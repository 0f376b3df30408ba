#include "server/http/commands.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/server_number.h"
#include "frontend/zookeeper/four_letter/four_letter_words.h"
#include "server/http/metrics.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::server {
namespace {

namespace zookeeper = frontend::zookeeper;
using OrderedJson = nlohmann::ordered_json;
using zookeeper::ServerMode;

struct Asked {
  const Figures& figures;
  const ProcessUsage& process;
  const zookeeper::Settings& settings;
  const Listings& listings;
  std::shared_ptr<Listings::Listing>& lists;  // null: the command has none

  // Lists come before the other members of the answer.
  Listings::Listing* begin_lists() const {
    lists = std::make_shared<Listings::Listing>();
    lists->add_text("{");
    return lists.get();
  }
};

OrderedJson sizes(const replica::MessageSizes& sizes) {
  return {{"last_buffer_size", sizes.last}, {"min_buffer_size", sizes.min}, {"max_buffer_size", sizes.max}};
}

void configuration(const Asked& asked, OrderedJson& out) {
  const zookeeper::Settings& settings = asked.settings;
  out["client_port"] = settings.listen.empty() ? -1 : settings.listen.front().port;
  out["data_dir"] = settings.data_directory;
  out["data_log_dir"] = settings.journal_directory;
  out["tick_time"] = settings.tick_time_ms;
  out["max_client_cnxns"] = settings.limits.connections_per_address_max;
  out["min_session_timeout"] = settings.session_timeout_min_ms;
  out["max_session_timeout"] = settings.session_timeout_max_ms;
  out["server_id"] = number_of(asked.figures.replica.self);
  out["client_port_listen_backlog"] = -1;
}

void dirs(const Asked& asked, OrderedJson& out) {
  out["datadir_size"] = asked.figures.replica.disk.snapshot_bytes;
  out["logdir_size"] = asked.figures.replica.disk.journal_bytes;
}

void environment(const Asked& asked, OrderedJson& out) {
  out["zookeeper.version"] = asked.settings.version;
  if (!asked.settings.environment_lines) return;
  for (const std::string& line : asked.settings.environment_lines()) {
    const size_t equals = line.find('=');
    if (equals != std::string::npos) out[line.substr(0, equals)] = line.substr(equals + 1);
  }
}

void is_read_only(const Asked& asked, OrderedJson& out) {
  out["read_only"] = asked.figures.mode == ServerMode::read_only;
}

void leader(const Asked& asked, OrderedJson& out) {
  const replica::Status& replica = asked.figures.replica;
  if (!in_ensemble(asked.figures.mode)) {
    out["error"] = "server is not initialized";
    return;
  }
  const auto master = std::ranges::find(replica.peers, replica.master, &replica::PeerStatus::id);
  out["is_leader"] = replica.standing == replica::Standing::master;
  out["leader_id"] = number_of(replica.master);
  out["leader_ip"] = master == replica.peers.end() ? "" : master->peer_address.host;
}

void monitor(const Asked& asked, OrderedJson& out) {
  out["version"] = asked.settings.version;
  const ServerMode mode = asked.figures.mode;
  out["server_state"] = name_of(mode);
  if (asked.figures.serving && in_ensemble(mode)) out["peer_state"] = peer_state(mode);
  double sum = 0;
  for (const Metric& metric : metrics_of(asked.figures, asked.process)) {
    if (!metric.labels.empty()) continue;
    std::visit([&](auto value) { out[fmt::format("{}{}", metric.name, metric.part)] = value; }, metric.value);
    const double value = std::visit([](auto known) { return static_cast<double>(known); }, metric.value);
    if (metric.part == "_sum") sum = value;
    if (metric.part != "_count") continue;
    // As ZooKeeper names the parts when no metrics provider is configured.
    out["avg_" + metric.name] = value == 0 ? 0.0 : sum / value;
    out["cnt_" + metric.name] = static_cast<int64_t>(value);
    out["sum_" + metric.name] = sum;
  }
}

void server_stats(const Asked& asked, OrderedJson& out) {
  const zookeeper::ServerStatistics& s = asked.figures.clients;
  out["version"] = asked.settings.version;
  out["read_only"] = asked.figures.mode == ServerMode::read_only;
  out["server_stats"] = {
      {"packets_sent", s.sent},
      {"packets_received", s.received},
      {"client_response_stats", sizes(s.responses)},
      {"server_state", name_of(asked.figures.mode)},
      {"data_dir_size", asked.figures.replica.disk.snapshot_bytes},
      {"log_dir_size", asked.figures.replica.disk.journal_bytes},
      {"last_processed_zxid", asked.figures.replica.zxid.value},
      {"outstanding_requests", s.outstanding},
      {"min_latency", s.latencies.min_ms},
      {"avg_latency", s.latencies.average_ms()},
      {"max_latency", s.latencies.max_ms},
      {"num_alive_client_connections", asked.figures.connections},
      {"uptime", asked.figures.uptime.ms()},
      {"auth_failed_count", s.auth_failed},
  };
  out["client_response"] = sizes(s.responses);
  if (asked.figures.mode == ServerMode::leader) out["proposal_stats"] = sizes(asked.figures.replica.proposals);
  out["node_count"] = asked.figures.nodes;
}

std::vector<wire::zookeeper::ServerLine> servers_of(const Figures& figures) {
  return wire::zookeeper::parse_server_lines(figures.members).value_or(std::vector<wire::zookeeper::ServerLine>());
}

void voting_view(const Asked& asked, OrderedJson& out) {
  OrderedJson& config = out["current_config"] = OrderedJson::object();
  if (!in_ensemble(asked.figures.mode)) return;
  for (const wire::zookeeper::ServerLine& server : servers_of(asked.figures)) {
    if (server.observer) continue;
    OrderedJson peers = OrderedJson::array(), elections = OrderedJson::array();
    for (const wire::zookeeper::HostPort& peer : server.peers) {
      peers.push_back(wire::zookeeper::format_host_port(peer));
      elections.push_back(
          wire::zookeeper::format_host_port({peer.host, server.election_port != 0 ? server.election_port : peer.port}));
    }
    config[std::to_string(server.id)] = {
        {"server_addresses", peers},
        {"election_addresses", elections},
        {"client_address", server.client ? wire::zookeeper::format_host_port(*server.client) : ""},
        {"learner_type", "participant"}};
  }
}

void zabstate(const Asked& asked, OrderedJson& out) {
  const replica::Status& replica = asked.figures.replica;
  const auto self = std::ranges::find(replica.peers, replica.self, &replica::PeerStatus::id);
  const bool member = in_ensemble(asked.figures.mode);
  if (member) {
    out["myid"] = number_of(replica.self);
    out["is_leader"] = replica.standing == replica::Standing::master;
  }
  out["voting"] = member && self != replica.peers.end() && self->voter;
  if (member) {
    out["last_zxid"] = fmt::format("0x{:x}", replica.zxid.value);
    out["zab_epoch"] = replica.zxid.epoch().value;
    out["zab_counter"] = replica.zxid.counter();
  }
  out["zabstate"] = !member ? "" : replica.standing == replica::Standing::seeking ? "election" : "broadcast";
}

void connections(const Asked& asked, OrderedJson&) {
  asked.listings.add_connections(/*brief=*/false, asked.begin_lists());
}

void stats(const Asked& asked, OrderedJson& out) {
  server_stats(asked, out);
  if (!zookeeper::word_allowed("stat", asked.settings)) return;
  asked.listings.add_connections(/*brief=*/true, asked.begin_lists());
}

// Only the master knows when a session expires, and that is put off all the time.
void dump(const Asked& asked, OrderedJson& out) {
  out["expiry_time_to_session_ids"] = OrderedJson::object();
  asked.listings.add_sessions(asked.begin_lists());
}

void hash(const Asked& asked, OrderedJson& out) {
  out["digests"] = {{{"zxid", asked.figures.replica.zxid.value}, {"digest", asked.figures.digest}}};
}

void last_snapshot(const Asked& asked, OrderedJson& out) {
  const replica::Status& replica = asked.figures.replica;
  const bool taken = replica.snapshot_taken_ms > 0;
  out["zxid"] = fmt::format("{:x}", taken ? replica.snapshot_zxid.value : ~uint64_t{0});
  out["timestamp"] = taken ? replica.snapshot_taken_ms / 1000 : -1;
}

void watch_summary(const Asked& asked, OrderedJson& out) {
  out["num_connections"] = asked.figures.watching_connections;
  out["num_paths"] = asked.figures.watched_paths;
  out["num_total_watches"] = asked.figures.watches;
}

void watches(const Asked& asked, OrderedJson&) {
  asked.listings.add_watches(/*by_path=*/false, asked.begin_lists());
}

void watches_by_path(const Asked& asked, OrderedJson&) {
  asked.listings.add_watches(/*by_path=*/true, asked.begin_lists());
}

enum class Who : uint8_t {
  anybody,
  as_word,  // allowed if the four-letter word is: it shows what each client does
};

struct Command {
  std::string_view name;
  std::string_view short_name;
  bool when_serving;  // else it is refused
  void (*run)(const Asked& asked, OrderedJson& out);
  Who who = Who::anybody;
};
constexpr Command kCommands[] = {
    {"configuration", "conf", true, configuration},
    {"connections", "cons", true, connections, Who::as_word},
    {"dirs", "dirs", true, dirs},
    {"dump", "dump", true, dump, Who::as_word},
    {"environment", "envi", false, environment},
    {"hash", "hash", true, hash},
    {"is_read_only", "isro", true, is_read_only},
    {"last_snapshot", "lsnp", true, last_snapshot},
    {"leader", "lead", true, leader},
    {"monitor", "mntr", false, monitor},
    {"ruok", "ruok", true, [](const Asked&, OrderedJson&) {}},
    {"server_stats", "srvr", true, server_stats},
    {"stats", "stat", true, stats},
    {"voting_view", "voting_view", true, voting_view},
    {"watch_summary", "wchs", true, watch_summary},
    {"watches", "wchc", true, watches, Who::as_word},
    {"watches_by_path", "wchp", true, watches_by_path, Who::as_word},
    {"zabstate", "zabstate", false, zabstate},
};

// Names that ZooKeeper has besides.
std::string_view usual_name(std::string_view name) {
  return name == "config" ? "conf" : name == "env" ? "envi" : name;
}

}  // namespace

std::vector<std::string_view> command_names() {
  std::vector<std::string_view> names;
  for (const Command& command : kCommands) names.push_back(command.name);
  return names;
}

HttpAnswer answer_command(std::string_view name, const Figures& figures, const ProcessUsage& process,
                          const zookeeper::Settings& settings, Listings& listings) {
  OrderedJson out = OrderedJson::object();
  std::string_view full_name = name;
  std::string error;
  std::shared_ptr<Listings::Listing> lists;
  const auto command = std::ranges::find_if(kCommands, [usual = usual_name(name)](const Command& known) {
    return known.name == usual || known.short_name == usual;
  });
  if (command == std::end(kCommands)) {
    error = fmt::format("Unknown command: {}", name);
  } else if (command->when_serving && !figures.serving && figures.mode != ServerMode::read_only) {
    error = "This ZooKeeper instance is not currently serving requests";
  } else if (command->who == Who::as_word && !zookeeper::word_allowed(command->short_name, settings)) {
    error = fmt::format("{0} is not executed because {0} is not in clients.four_letter_words", command->short_name);
  } else {
    full_name = command->name;
    command->run({figures, process, settings, listings, lists}, out);
  }
  out["command"] = full_name;
  if (!out.contains("error")) out["error"] = error.empty() ? OrderedJson() : OrderedJson(error);
  const auto text = [&out] {
    return out.dump(2, ' ', /*ensure_ascii=*/false, OrderedJson::error_handler_t::replace) + "\n";
  };
  HttpAnswer answer{.type = "application/json", .body = text()};
  if (lists == nullptr) return answer;
  lists->add_text(answer.body.substr(1));
  if (listings.send(std::move(lists), &answer)) return answer;
  out["error"] = "this server's event loop did not respond in time: the server is overloaded, stalled or shutting down";
  answer.body = text();
  return answer;
}

}  // namespace conclave::server
