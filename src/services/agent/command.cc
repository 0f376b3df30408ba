#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "client/chubby/names.h"
#include "os/network/socket.h"
#include "process/process.h"
#include "server/configuration.h"
#include "server/registry/files.h"
#include "services/agent/agent.h"
#include "services/agent/ask.h"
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
  std::vector<std::string> http_writers;
  std::vector<std::string> join;
  std::vector<std::string> tags;
  std::string keys;
  std::string services;
  std::string state;
  std::string meet;
  process::Options process;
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
      return misused(fmt::format("--advertise: {} is a host name: give an IP address", advertise->host));
    }
    agent.advertise = *std::move(advertise);
  }
  auto http = one_address("--http", arguments.http, server::kAgentPort);
  if (!http) return std::unexpected(http.error());
  options.http = *std::move(http);
  for (const std::string& text : arguments.http_writers) {
    options.http_writers.append_range(settings::parse_list(text));
  }
  for (const std::string& network : options.http_writers) {
    if (auto good = server::check_writers(network); !good) {
      return misused(fmt::format("--http-writers: {}", good.error().message));
    }
  }
  for (const std::string& text : arguments.join) {
    auto addresses = parse_servers(text, server::kGossipPort);
    if (!addresses) return misused(fmt::format("--join: {}", addresses.error().message));
    std::ranges::move(*addresses, std::back_inserter(agent.join));
  }
  for (const std::string& text : arguments.tags) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos) return misused(fmt::format("--tag {}: expected KEY=VALUE", text));
    std::string key = text.substr(0, equals);
    std::string value = text.substr(equals + 1);
    for (const std::string& part : {key, value}) {
      if (auto good = registry::check_tag(part); !good) return misused(fmt::format("--tag: {}", good.error().message));
    }
    agent.tags.emplace_back(std::move(key), std::move(value));
  }
  if (agent.tags.size() > registry::kTagsMax)
    return misused(fmt::format("--tag: too many tags; the limit is {}", registry::kTagsMax));
  options.keys_file = arguments.keys;
  options.services_file = arguments.services;
  options.state_directory = arguments.state;
  options.cell_file = arguments.meet;
  agent.meets = !arguments.meet.empty();
  if (const auto file = chubby::parse_name(arguments.meet); !arguments.meet.empty() && !file) {
    return misused(fmt::format("--meet: {}", file.error().message));
  }
  auto keys = server::load_keys(arguments.keys);
  if (!keys) return misused(fmt::format("--keys: {}", keys.error().message));
  agent.keys = *std::move(keys);
  return options;
}

int run_agent(const AgentArguments& arguments, const CellArguments& cell) {
  CellOptions at;
  if (const int code = cell_options(cell, &at); code != 0) return code;
  at.unreachable = kAgentCannotStart;
  auto options = agent_options(arguments);
  if (!options) return refuse(options.error());
  auto services = server::load_services(arguments.services);
  if (!services) return refuse(services.error());
  process::Process process("agent", arguments.process);
  return serve_on_cell(process, std::move(at),
                       [&](CellRun& on) { return std::make_shared<AgentCommand>(on, *options, *services, process); });
}

// --- registry

struct RegistryArguments {
  std::string agent = kLocalAgent;
  std::string service;
  std::string member;
  bool json = false;
};

void add_agent_option(CommandLine* command, RegistryArguments* arguments) {
  command
      ->add_option("--agent", arguments->agent,
                   fmt::format("agent's HTTP address (default {}:{})", kLocalAgent, server::kAgentPort))
      ->value_name("HOST[:PORT]")
      ->environment("CONCLAVE_AGENT");
}

void add_question(CommandLine* registry, const std::string& name, const std::string& what) {
  CommandLine* command = registry->add_subcommand(name, what);
  auto* arguments = command->make<RegistryArguments>();
  if (name == "services") command->add_option("name", arguments->service, "show only this service")->value_name("NAME");
  add_agent_option(command, arguments);
  add_json_option(command, &arguments->json);
  command->footer = "Exit codes: 0 done; 1 refused; 2 bad arguments; 3 the agent did not answer.";
  command->run = [=] {
    const auto agent = one_address("--agent", arguments->agent, server::kAgentPort);
    const auto named =
        arguments->service.empty() ? Result<>() : registry::check_name(arguments->service, registry::kServiceNameMax);
    if (!agent || !named) return refuse(agent ? named.error().message : agent.error().message);
    const std::string below = arguments->service.empty() ? "" : "/" + arguments->service;
    return ask_agent(*agent, fmt::format("/v1/{}{}{}", name, below, arguments->json ? "" : "?text"));
  };
}

void add_forget(CommandLine* registry) {
  CommandLine* command = registry->add_subcommand("forget", "remove a machine that is permanently gone");
  auto* arguments = command->make<RegistryArguments>();
  command->add_option("member", arguments->member, "name or ID of the machine to remove")
      ->value_name("MEMBER")
      ->required();
  add_agent_option(command, arguments);
  command->footer =
      "All agents remove the machine from the registry. A machine that is still running reappears when it contacts "
      "another agent. Exit codes: 0 done; 1 the member is alive or unknown; 2 bad arguments; 3 the agent did not "
      "answer.";
  command->example = "web3";
  command->run = [=] {
    const auto agent = one_address("--agent", arguments->agent, server::kAgentPort);
    const auto named = registry::check_name(arguments->member, registry::kMemberNameMax);
    if (!agent || !named) return refuse(agent ? named.error().message : agent.error().message);
    return ask_agent(*agent, fmt::format("/v1/members/{}/forget", arguments->member), "PUT");
  };
}

}  // namespace

void declare_agent(CommandLine* command) {
  auto* arguments = command->make<AgentArguments>();
  command->add_option("--name", arguments->name, "name of this machine in the registry (default: short host name)");
  command->add_option("--group", arguments->group, "gossip group to join (default \"default\")");
  command
      ->add_option("--listen", arguments->listen,
                   fmt::format("UDP listen address for gossip (default {}:{})", kLocalAgent, server::kGossipPort))
      ->value_name("ADDRESS[:PORT]");
  command->add_option("--advertise", arguments->advertise, "address advertised to other agents (default: --listen)")
      ->value_name("ADDRESS[:PORT]");
  command->add_option("--join", arguments->join, "addresses or DNS names of agents to join; may be repeated")
      ->value_name("HOST[:PORT],...")
      ->several_values();
  command
      ->add_option("--meet", arguments->meet,
                   "path in the cell where agents discover each other, e.g. /agents (see --servers)")
      ->value_name("NODE");
  command
      ->add_option("--keys", arguments->keys,
                   "file of shared gossip encryption keys; the first key encrypts outgoing messages")
      ->value_name("FILE");
  command->add_option("--services", arguments->services, "file with this machine's services and their health checks")
      ->value_name("FILE");
  command
      ->add_option("--state", arguments->state,
                   "directory that stores the agent's member ID, registered services and maintenance (default: none)")
      ->value_name("DIR");
  command->add_option("--tag", arguments->tags, "metadata tag for this machine; may be repeated")
      ->value_name("KEY=VALUE")
      ->several_values();
  command
      ->add_option("--http", arguments->http,
                   fmt::format("HTTP address for queries (default {}:{})", kLocalAgent, server::kAgentPort))
      ->value_name("ADDRESS[:PORT]");
  command
      ->add_option("--http-writers", arguments->http_writers,
                   "other addresses or networks that may register services over HTTP (default: only this machine)")
      ->value_name("ADDRESS[/BITS],...")
      ->several_values();
  add_process_options(command, &arguments->process);
  auto* cell = add_connection_arguments(command);
  command->footer =
      "docs/addons/registry.md explains how to set up the agents. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could "
      "not start; 2 bad arguments or files. SIGHUP reloads the gossip keys and service definitions, and reopens the "
      "log file.";
  command->example = "--listen 10.0.1.5 --join 10.0.0.1 --keys gossip.keys";
  command->run = [=] { return run_agent(*arguments, *cell); };
}

void declare_registry(CommandLine* registry) {
  add_question(registry, "members", "list the machines and their states");
  add_question(registry, "services", "list services, their instances and their health");
  add_question(registry, "events", "list recent changes to machines and services");
  add_forget(registry);
}

}  // namespace conclave::cli
