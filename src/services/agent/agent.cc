#include "services/agent/agent.h"

#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "os/network/interfaces.h"
#include "server/registry/files.h"
#include "server/registry/saved_services.h"
#include "settings/server_line.h"

namespace conclave::cli {
namespace {

constexpr Duration kKeepMemoryEvery = Duration::seconds(60);
constexpr Duration kCheckContactEvery = Duration::millis(500);
constexpr size_t kRememberedMax = 32;

}  // namespace

AgentCommand::AgentCommand(CellRun& run, AgentCommandOptions options,
                           const std::vector<registry::ServiceSpec>& services, process::Process& process)
    : run_(run), options_(std::move(options)), programs_(run.world().loop()) {
  run_.reached();  // nothing here waits for a cell
  const auto finish = [this] { run_.finish(kCellDone); };
  process.on_stop([this, finish] { http_ == nullptr ? finish() : agent_->leave(finish); }, finish);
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

  if (auto started = start_services(services).and_then([this] { return start_http(); }); !started) {
    // Others must not hear of a member that has failed to start, and its saved state must stay as it is.
    api_.reset();
    services_.reset();
    saver_.reset();
    agent_.reset();
    return started;
  }

  std::vector<env::Address> others;
  for (const std::string& other : memory_.others) {
    if (auto address = settings::parse_address(other)) others.push_back(*std::move(address));
  }
  agent_->remember(std::move(others));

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
  if (!options_.http_writers.empty() && http::is_loopback(http_->address().host)) {
    log::warning("registry", "--http-writers has no effect while the HTTP port listens on loopback: set --http");
  }
  if (!options_.cell_file.empty()) {
    meeting_ = std::make_unique<Meeting>(run_.service(), run_.executor(), *agent_, options_.cell_file);
  }
  if (files_ != nullptr) keep_memory();
  return {};
}

Result<> AgentCommand::start_services(const std::vector<registry::ServiceSpec>& services) {
  const env::World world = run_.world().env();
  if (files_ != nullptr) {
    saver_ = std::make_unique<server::ServiceSaver>(world.executor, world.snapshot_worker, files_,
                                                    [this] { return services_->state(); });
  }
  services_ = std::make_unique<registry::LocalServices>(
      *agent_,
      registry::Checks::Outside{
          .clock = world.clock,
          .executor = world.executor,
          .network = world.network,
          .run_command = [this](const registry::CommandCheck& check,
                                registry::CheckDone done) { return programs_.run(check, std::move(done)); }},
      [this] {
        if (saver_ != nullptr) saver_->changed();
      });
  if (const auto used = services_->use_file(services); !used) {
    return fail(used.error().kind, fmt::format("{}: {}", options_.services_file, used.error().message));
  }
  if (const auto restored = services_->restore(std::exchange(saved_, {})); !restored) {
    return fail(restored.error().kind,
                fmt::format("the services that were registered over HTTP no longer fit beside those of the services "
                            "file: {}. Restore the previous file and deregister some of them",
                            restored.error().message));
  }
  return {};
}

Result<> AgentCommand::start_http() {
  const env::World world = run_.world().env();
  auto http = http::Server::listen(
      world.executor, world.network, options_.http,
      [this](const http::Request& request) { return api_->answer(request); }, server::RegistryApi::kLimits);
  if (!http) return fail(http.error().kind, fmt::format("--http: {}", http.error().message));
  http_ = *std::move(http);
  api_ = std::make_unique<server::RegistryApi>(server::RegistryApi::Parts{.agent = *agent_,
                                                                          .clock = world.clock,
                                                                          .local = services_.get(),
                                                                          .saver = saver_.get(),
                                                                          .writers = options_.http_writers,
                                                                          .own_addresses = os::interface_addresses});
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
  auto saved = server::read_saved_services(*files_);
  if (!saved) return fail(saved.error().kind, fmt::format("{}: {}", options_.state_directory, saved.error().message));
  saved_ = *std::move(saved);
  while (memory_.id == gossip::MemberId()) memory_.id = gossip::MemberId(run_.world().env().entropy.u64());
  options_.agent.id = memory_.id;
  return {};
}

void AgentCommand::keep_memory() {
  run_.executor().schedule(kCheckContactEvery, [this] { keep_memory(); });
  registry::Memory memory{.id = agent_->id(), .others = agent_->addresses(kRememberedMax)};
  if (memory.others.empty() && !agent_->is_last_member()) memory.others = memory_.others;  // They may come back.
  // Whether there are other members is saved at once, because it decides whether the agent waits for them at its start.
  const Instant now = run_.world().env().clock.now();
  const bool is_urgent = memory.others.empty() != memory_.others.empty();
  if (kept_at_ && ((memory == memory_ && !*is_unsaved_) || (!is_urgent && now - *kept_at_ < kKeepMemoryEvery))) return;
  kept_at_ = now;
  memory_ = memory;
  run_.world().env().snapshot_worker.submit(
      [files = files_, memory = std::move(memory), is_unsaved = is_unsaved_] {
        const auto written = registry::write_memory(*files, memory);
        *is_unsaved = !written;
        if (!written) {
          log::warning("registry", "cannot save the agent's member ID and known members in its state directory",
                       {{"reason", written.error().message}});
        }
      },
      [] {});
}

// What is wrong changes nothing.
void AgentCommand::reload() {
  auto keys = server::load_keys(options_.keys_file);
  auto services = server::load_services(options_.services_file);
  const Result<> used = !keys ? std::unexpected(keys.error())
                              : services.and_then([this](const auto& specs) { return services_->use_file(specs); });
  if (!used) {
    return log::error("registry", "reload failed; keeping the previous gossip keys and service definitions",
                      {{"reason", used.error().message}});
  }
  log::info("registry", "reloaded the gossip keys and the service definitions",
            {{"keys", keys->size()}, {"services", services->size()}});
  agent_->use_keys(*std::move(keys));
}

}  // namespace conclave::cli
