#include "cli/commands/named_servers.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "cli/chubby/cell_run.h"
#include "cli/chubby/files.h"
#include "cli/commands/commands.h"
#include "cli/status/ask.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli {
namespace {

constexpr Duration kPatience = Duration::seconds(2);

// Who names the servers of one command knows which. With the usual port among them nobody is asked.
bool may_be_others(const std::string& text, const std::vector<env::Address>& servers, uint16_t usual_port) {
  const char* const variable = std::getenv(kServersVariable);
  return variable != nullptr && text == variable &&
         std::ranges::none_of(servers, [&](const env::Address& server) { return server.port == usual_port; });
}

// Of a command of the lock service whose output is kept.
class Kept final : public Run {
 public:
  explicit Kept(CellRun& run, std::string* text) : run_(run), text_(*text) {}

  chubby::LockService& service() override { return run_.service(); }
  env::Executor& executor() override { return run_.executor(); }
  bool json() const override { return false; }
  bool terminal() const override { return false; }
  void print(std::string_view text) override { text_ += text; }
  void complain(std::string_view /*text*/) override {}
  void reached() override { run_.reached(); }
  void finish(int code) override { run_.finish(code); }

 private:
  CellRun& run_;
  std::string& text_;
};

std::vector<env::Address> ask_lock_service(const std::vector<env::Address>& servers) {
  CellOptions options;
  options.quiet = true;
  options.servers = servers;
  options.patience = kPatience;
  options.patience_is_for_all = true;
  std::string text;
  run_on_cell(std::move(options), [&text](CellRun& run) {
    const auto kept = std::make_shared<Kept>(run, &text);
    run_cat(*kept, "/zookeeper/config");
    return kept;
  });
  std::vector<env::Address> clients;
  const auto members = wire::zookeeper::parse_member_config(text);
  if (!members) return clients;
  for (const wire::zookeeper::ServerLine& member : members->servers) {
    const bool everywhere = !member.client || member.client->host.empty() || member.client->host == "0.0.0.0";
    if (member.witness || (everywhere && member.peers.empty())) continue;
    clients.push_back({.host = everywhere ? member.peers.front().host : member.client->host,
                       .port = member.client ? member.client->port : kZooKeeperPort});
  }
  return clients;
}

}  // namespace

Result<std::vector<env::Address>> zookeeper_servers(const std::string& text, const TlsFiles& files) {
  auto servers = parse_servers(text);
  if (!servers || !files.authorities.empty() || !may_be_others(text, *servers, kZooKeeperPort)) return servers;
  const auto cell = ask_replicas(*servers, nullptr, kPatience);
  const bool others = cell && std::ranges::any_of(cell->replicas, &ReplicaReport::foreign) &&
                      std::ranges::none_of(cell->replicas, &ReplicaReport::serves);
  if (!others) return servers;
  auto clients = ask_lock_service(*servers);
  return clients.empty() ? *std::move(servers) : std::move(clients);
}

Result<std::vector<env::Address>> lock_servers(const std::string& text, const TlsFiles& files) {
  auto servers = parse_servers(text, kChubbyPort);
  if (!servers || !may_be_others(text, *servers, kChubbyPort)) return servers;
  TlsContext tls;
  if (!files.authorities.empty()) {
    const auto read =
        blocking::read_context({.authorities = files.authorities, .certificate = files.certificate, .key = files.key});
    if (!read) return servers;  // who connects says what is wrong
    tls = *read;
  }
  const auto cell = ask_replicas(*servers, tls, kPatience);
  if (!cell) return servers;
  for (const ReplicaReport& replica : cell->replicas) {
    if (auto named = parse_servers(std::string(replica.text("lock_service")), kChubbyPort)) return named;
  }
  return servers;
}

}  // namespace conclave::cli
