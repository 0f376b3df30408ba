// The command agent: a member of a gossiping group for this machine, until SIGINT or SIGTERM.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/session/cell_run.h"
#include "os/files/files.h"
#include "process/process.h"
#include "registry/agent.h"
#include "registry/local_services.h"
#include "registry/memory.h"
#include "server/registry/api.h"
#include "server/registry/service_saver.h"
#include "services/agent/meeting.h"
#include "services/agent/program_run.h"
#include "wire/http/server.h"

namespace conclave::cli {

// Could not start: an address is taken, say.
inline constexpr int kAgentCannotStart = 1;

struct AgentCommandOptions {
  registry::AgentOptions agent;
  env::Address http;
  std::vector<std::string> http_writers;
  std::string keys_file;        // empty: nothing is sealed
  std::string services_file;    // empty: there are none
  std::string state_directory;  // empty: it is a new member each time
  std::string cell_file;        // empty: others are not looked for through a cell
};

class AgentCommand {
 public:
  AgentCommand(CellRun& run, AgentCommandOptions options, const std::vector<registry::ServiceSpec>& services,
               process::Process& process);

 private:
  Result<> start(const std::vector<registry::ServiceSpec>& services);
  Result<> remember_who_it_is();
  void keep_memory();
  Result<> start_services(const std::vector<registry::ServiceSpec>& services);
  Result<> start_http();
  void reload();

  CellRun& run_;
  AgentCommandOptions options_;
  std::shared_ptr<os::Files> files_;  // shared with what the worker still writes
  registry::Memory memory_;
  registry::LocalState saved_;  // until it is restored
  std::unique_ptr<registry::Agent> agent_;
  ProgramRuns programs_;
  std::unique_ptr<server::ServiceSaver> saver_;  // null without a state directory
  std::unique_ptr<registry::LocalServices> services_;
  std::unique_ptr<server::RegistryApi> api_;
  std::unique_ptr<http::Server> http_;
  std::unique_ptr<Meeting> meeting_;
  std::optional<Instant> kept_at_;  // when memory_ was last written
  const std::shared_ptr<std::atomic<bool>> is_unsaved_ = std::make_shared<std::atomic<bool>>();  // That write failed.
};

}  // namespace conclave::cli
