#include "services/agent/agent.h"

#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "server/registry/files.h"
#include "settings/server_line.h"

namespace conclave::cli {
namespace {

constexpr Duration kKeepMemoryEvery = Duration::seconds(60);
constexpr size_t kRememberedMax = 32;

}  // namespace

AgentCommand::AgentCommand(CellRun& run, AgentCommandOptions options,
                           const std::vector<registry::ServiceSpec>& services, process::Process& process)
    : run_(run), options_(std::move(options)), programs_(run.world().loop()) {
  run_.reached();  // nothing here waits for a cell
  const auto finish = [this] { run_.finish(kCellDone); };
  process.on_stop([this, finish] { checks_ == nullptr ? finish() : agent_->leave(finish); }, finish);
  process.on_readiness(nullptr);
  if (const auto started = start(services); !started) {
    run_.complain(started.error().message);
    run_.finish(kAgentCannotStart);
    return;
  }
  process.on_reload([this] { reload(); });
}

Result<> AgentCommand::start(const std::vector<registry::ServiceSpec>& services) {
  const env::World world = run_.world().env();
  if (auto known = remember_who_it_is(); !known) return known;
  const auto listen = run_.world().network().local_addresses({options_.agent.listen});
  if (!listen) return std::unexpected(listen.error());
  options_.agent.listen = listen->front();
  auto agent = registry::Agent::start(
      {.clock = world.clock, .executor = world.executor, .network = world.network, .entropy = world.entropy},
      options_.agent);
  if (!agent) return fail(agent.error().kind, fmt::format("--listen: {}", agent.error().message));
  agent_ = *std::move(agent);

  auto http = http::Server::listen(
      world.executor, world.network, options_.http, [this, &clock = world.clock](const http::Request& request) {
        return server::answer({.agent = *agent_,
                               .clock = clock,
                               .renew = [this](const std::string& service,
                                               const Result<>& health) { return checks_->renew(service, health); }},
                              request);
      });
  if (!http) {
    agent_.reset();  // before others hear of a member that is none
    return fail(http.error().kind, fmt::format("--http: {}", http.error().message));
  }
  http_ = *std::move(http);

  std::vector<env::Address> others;
  for (const std::string& other : memory_.others) {
    if (auto address = settings::parse_address(other)) others.push_back(*std::move(address));
  }
  agent_->look_at(std::move(others));

  checks_ = std::make_unique<registry::Checks>(
      registry::Checks::Outside{
          .clock = world.clock,
          .executor = world.executor,
          .network = world.network,
          .run_command = [this](const registry::CommandCheck& check,
                                registry::CheckDone done) { return programs_.run(check, std::move(done)); }},
      [this](const std::string& key, const registry::Service* service) { on_service(key, service); });
  checks_->use(services);

  log::info("registry", "gossips",
            {{"name", agent_->name()},
             {"id", fmt::format("{:016x}", agent_->id().value)},
             {"address", agent_->address()},
             {"http", env::to_string(http_->address())},
             {"sealed", options_.agent.keys.empty() ? "no" : "yes"}});
  if (options_.agent.keys.empty() && !http::is_loopback(options_.agent.listen.host)) {
    log::warning("registry",
                 "gossip is not authenticated, so anyone who can reach the gossip port can forge registry updates: "
                 "give a file of shared keys with --keys");
  }
  if (!options_.cell_file.empty()) {
    meeting_ = std::make_unique<Meeting>(run_.service(), run_.executor(), *agent_, options_.cell_file);
  }
  if (files_ != nullptr) keep_memory();
  return {};
}

Result<> AgentCommand::remember_who_it_is() {
  if (options_.state_directory.empty()) return {};
  auto files = os::Files::open_directory(options_.state_directory);
  if (!files) return std::unexpected(files.error());
  files_ = *std::move(files);
  if (auto locked = files_->lock(); !locked) return locked;
  auto memory = registry::read_memory(*files_);
  if (!memory) {
    return fail(memory.error().kind, fmt::format("{}: {}", options_.state_directory, memory.error().message));
  }
  memory_ = *std::move(memory);
  while (memory_.id == gossip::MemberId()) memory_.id = gossip::MemberId(run_.world().env().entropy.u64());
  options_.agent.id = memory_.id;
  return {};
}

void AgentCommand::keep_memory() {
  run_.executor().schedule(kKeepMemoryEvery, [this] { keep_memory(); });
  registry::Memory memory{.id = agent_->id(), .others = agent_->addresses(kRememberedMax)};
  if (memory.others.empty()) memory.others = memory_.others;  // those of before may come back
  if (std::exchange(is_kept_, true) && memory == memory_) return;
  memory_ = memory;
  run_.world().env().snapshot_worker.submit(
      [files = files_, memory = std::move(memory)] {
        if (const auto written = registry::write_memory(*files, memory); !written) {
          log::warning("registry", "cannot save the agent's member ID and known members in its state directory",
                       {{"reason", written.error().message}});
        }
      },
      [] {});
}

void AgentCommand::on_service(const std::string& key, const registry::Service* service) {
  if (service == nullptr) return agent_->withdraw(key);
  log::info("registry", service->passing ? "a service passes its health checks" : "a service fails its health checks",
            {{"service", key}, {"reason", service->reason}});
  if (!agent_->announce(*service)) {
    log::error("registry", "cannot register a service: the limit on services per agent is reached", {{"service", key}});
  }
}

// What is wrong changes nothing.
void AgentCommand::reload() {
  auto keys = server::load_keys(options_.keys_file);
  auto services = server::load_services(options_.services_file);
  if (!keys || !services) {
    return log::error("registry", "reload failed; keeping the previous gossip keys and service definitions",
                      {{"reason", keys ? services.error().message : keys.error().message}});
  }
  log::info("registry", "reloaded the gossip keys and the service definitions",
            {{"keys", keys->size()}, {"services", services->size()}});
  agent_->use_keys(*std::move(keys));
  checks_->use(*services);
}

}  // namespace conclave::cli
