#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cli/agent/agent.h"
#include "cli/agent/ask.h"
#include "cli/commands/addresses.h"
#include "cli/commands/cell_arguments.h"
#include "cli/commands/commands.h"
#include "cli/terminal/print_text.h"
#include "client/chubby/names.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/network/socket.h"
#include "server/configuration.h"
#include "server/registry/files.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

constexpr char kLocalAgent[] = "127.0.0.1";

// --- agent

struct AgentArguments {
  std::string name;
  std::string group = "default";
  std::string listen = kLocalAgent;
  std::string advertise;
  std::string http = kLocalAgent;
  std::vector<std::string> join;
  std::vector<std::string> tags;
  std::string keys;
  std::string services;
  std::string state;
  std::string meet;
  std::string log_level = "info";
  std::string log_file;
};

std::unexpected<Error> misused(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

Result<AgentCommandOptions> agent_options(const AgentArguments& arguments) {
  AgentCommandOptions options;
  registry::AgentOptions& agent = options.agent;
  agent.name = arguments.name.empty() ? machine_name() : arguments.name;
  if (auto good = registry::check_name(agent.name, registry::kMemberNameMax); !good) {
    return misused(fmt::format("--name: {}", good.error().message));
  }
  agent.group = arguments.group;
  auto listen = one_address("--listen", arguments.listen, server::kGossipPort);
  if (!listen) return std::unexpected(listen.error());
  agent.listen = *std::move(listen);
  if (!arguments.advertise.empty()) {
    auto advertise = one_address("--advertise", arguments.advertise, agent.listen.port);
    if (!advertise) return std::unexpected(advertise.error());
    if (os::resolve_literal(*advertise).empty()) {
      return misused(fmt::format("--advertise: {} is a name: give the address", advertise->host));
    }
    agent.advertise = *std::move(advertise);
  }
  auto http = one_address("--http", arguments.http, server::kAgentPort);
  if (!http) return std::unexpected(http.error());
  options.http = *std::move(http);
  for (const std::string& text : arguments.join) {
    auto addresses = parse_servers(text, server::kGossipPort);
    if (!addresses) return misused(fmt::format("--join: {}", addresses.error().message));
    std::ranges::move(*addresses, std::back_inserter(agent.join));
  }
  for (const std::string& text : arguments.tags) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos) return misused(fmt::format("--tag {}: write KEY=VALUE", text));
    std::string key = text.substr(0, equals);
    std::string value = text.substr(equals + 1);
    for (const std::string& part : {key, value}) {
      if (auto good = registry::check_tag(part); !good) return misused(fmt::format("--tag: {}", good.error().message));
    }
    agent.tags.emplace_back(std::move(key), std::move(value));
  }
  if (agent.tags.size() > registry::kTagsMax) return misused(fmt::format("--tag: more than {}", registry::kTagsMax));
  options.keys_file = arguments.keys;
  options.services_file = arguments.services;
  options.state_directory = arguments.state;
  options.cell_file = arguments.meet;
  if (const auto file = chubby::parse_name(arguments.meet); !arguments.meet.empty() && !file) {
    return misused(fmt::format("--meet: {}", file.error().message));
  }
  auto keys = server::load_keys(arguments.keys);
  if (!keys) return misused(fmt::format("--keys: {}", keys.error().message));
  agent.keys = *std::move(keys);
  return options;
}

int run_agent(const AgentArguments& arguments, const CellArguments& cell) {
  const auto refuse = [](std::string_view why, int code) {
    print_text(stderr, fmt::format("conclave agent: {}\n", why));
    return code;
  };
  CellOptions at;
  if (const int code = cell_options(cell, &at); code != 0) return code;
  at.unreachable = kAgentCannotStart;
  auto options = agent_options(arguments);
  if (!options) return refuse(options.error().message, kExitUsage);
  auto services = server::load_services(arguments.services);
  if (!services) return refuse(services.error().message, kExitUsage);
  auto file = os::LogFile::open(arguments.log_file);
  if (!file) return refuse(file.error().message, kAgentCannotStart);
  log::Level level = log::Level::info;
  os::parse_level_name(arguments.log_level, &level);
  os::install_log(*file, level);
  return run_on_cell(std::move(at),
                     [&](CellRun& on) { return std::make_shared<AgentCommand>(on, *options, *services, *file); });
}

void add_agent(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand(
      "agent",
      "registry: this machine's member of a group, which knows the machines that are up and their healthy services");
  const auto arguments = std::make_shared<AgentArguments>();
  command->add_option("--name", arguments->name, "name of this machine in the group (default: its host name)");
  command->add_option("--group", arguments->group, "members of other groups are ignored (default \"default\")");
  command
      ->add_option("--listen", arguments->listen,
                   fmt::format("UDP address for other members (default {}:{})", kLocalAgent, server::kGossipPort))
      ->option_text("ADDRESS[:PORT]");
  command->add_option("--advertise", arguments->advertise, "address at which others reach this machine, if it differs")
      ->option_text("ADDRESS[:PORT]");
  command->add_option("--join", arguments->join, "addresses of members, or a DNS name for several; may be repeated")
      ->option_text("HOST[:PORT],...")
      ->expected(1)
      ->take_all();
  command
      ->add_option("--meet", arguments->meet,
                   "find others through this file of the cell that --servers names, e.g. /agents")
      ->type_name("NODE");
  command->add_option("--keys", arguments->keys, "file of the keys that all members share; the first one encrypts")
      ->type_name("FILE");
  command->add_option("--services", arguments->services, "file with this machine's services and their health checks")
      ->type_name("FILE");
  command
      ->add_option("--state", arguments->state,
                   "directory for its identity; without one every start makes a new member")
      ->type_name("DIR");
  command->add_option("--tag", arguments->tags, "tag of this machine that other members see; may be repeated")
      ->option_text("KEY=VALUE")
      ->expected(1)
      ->take_all();
  command
      ->add_option("--http", arguments->http,
                   fmt::format("HTTP address for queries (default {}:{})", kLocalAgent, server::kAgentPort))
      ->option_text("ADDRESS[:PORT]");
  command->add_option("--log-level", arguments->log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
  command->add_option("--log-file", arguments->log_file, "file to log to, instead of standard error")
      ->type_name("FILE");
  const auto cell = add_cell_arguments(command);
  for (const char* meaningless : {"--json", "--output", "--timeout"}) {
    command->remove_option(command->get_option(meaningless));
  }
  command->footer(
      "docs/registry.md explains how to set up a group. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; "
      "2 "
      "bad arguments or files. SIGHUP reads keys and services again and reopens the log file.");
  command->callback([=] { *exit_code = run_agent(*arguments, *cell); });
}

// --- registry

struct RegistryArguments {
  std::string agent = kLocalAgent;
  std::string service;
  std::string member;
  bool json = false;
};

void add_agent_option(CLI::App* command, RegistryArguments* arguments) {
  command
      ->add_option("--agent", arguments->agent,
                   fmt::format("the agent to ask (default {}:{})", kLocalAgent, server::kAgentPort))
      ->option_text("HOST[:PORT]")
      ->envname("CONCLAVE_AGENT");
}

void add_question(CLI::App* registry, const std::string& name, const std::string& what, int* exit_code) {
  CLI::App* command = registry->add_subcommand(name, what);
  const auto arguments = std::make_shared<RegistryArguments>();
  if (name == "services") command->add_option("name", arguments->service, "one of them alone")->type_name("NAME");
  add_agent_option(command, arguments.get());
  add_json_option(command, &arguments->json);
  command->footer("Exit codes: 0 done; 1 refused; 2 bad arguments; 3 the agent did not answer.");
  command->callback([=] {
    const auto agent = one_address("--agent", arguments->agent, server::kAgentPort);
    const auto named =
        arguments->service.empty() ? Result<>() : registry::check_name(arguments->service, registry::kServiceNameMax);
    if (!agent || !named) {
      print_error("conclave registry: {}\n", agent ? named.error().message : agent.error().message);
      *exit_code = kExitUsage;
      return;
    }
    const std::string below = arguments->service.empty() ? "" : "/" + arguments->service;
    *exit_code = ask_agent(*agent, fmt::format("/v1/{}{}{}", name, below, arguments->json ? "" : "?text"));
  });
}

void add_forget(CLI::App* registry, int* exit_code) {
  CLI::App* command = registry->add_subcommand("forget", "remove a machine that is gone for good");
  const auto arguments = std::make_shared<RegistryArguments>();
  command->add_option("member", arguments->member, "its name, or its id")->type_name("MEMBER")->required();
  add_agent_option(command, arguments.get());
  command->footer(
      "All agents remove it. A live member is listed again as soon as it is heard. Exit codes: 0 done; 1 the member is "
      "alive or unknown; 2 bad arguments; 3 the agent did not answer.");
  command->callback([=] {
    const auto agent = one_address("--agent", arguments->agent, server::kAgentPort);
    const auto named = registry::check_name(arguments->member, registry::kMemberNameMax);
    if (!agent || !named) {
      print_error("conclave registry: {}\n", agent ? named.error().message : agent.error().message);
      *exit_code = kExitUsage;
      return;
    }
    *exit_code = ask_agent(*agent, fmt::format("/v1/members/{}/forget", arguments->member), "PUT");
  });
}

}  // namespace

void add_agent_commands(CLI::App& app, int* exit_code) {
  add_agent(app, exit_code);
  CLI::App* registry =
      app.add_subcommand("registry", "ask this machine's agent which machines are up and which services are healthy");
  registry->require_subcommand(1);
  add_question(registry, "members", "who is there", exit_code);
  add_question(registry, "services", "services, their instances and their health", exit_code);
  add_question(registry, "events", "the latest changes, as the agent learned of them", exit_code);
  add_forget(registry, exit_code);
}

}  // namespace conclave::cli
