#include <memory>

#include "cli/commands/commands.h"
#include "cli/dev/dev.h"
#include "consensus/factory/engine_kind.h"

namespace conclave::cli {

void add_dev_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("dev", "run a whole cell on this machine");
  const auto options = std::make_shared<DevOptions>();
  const auto port = std::make_shared<uint16_t>();
  command->add_option("--replicas,-n", options->replicas, "how many replicas (default 3)")->check(CLI::Range(1, 99));
  command->add_option("--data", options->data, "directory to keep the data in (default: a temporary one)")
      ->type_name("DIR");
  CLI::Option* base = command->add_option(
      "--base-port", *port,
      "first client port; those of the lock service begin 9 above (200, if there are more replicas than 9), peer ports "
      "100 above, those of HTTP 300 above (default: 2181, or the next usual one that is free)");
  base->check(CLI::Range(1, 65'000));
  command->add_option("--engine", options->engine, "consensus engine (default: " + options->engine + ")")
      ->check(CLI::IsMember(consensus::engine_names(), CLI::ignore_case));
  command->add_flag(
      "--etcd", options->etcd,
      "offer the etcd v3 API too, from port 2379 on (198 above the base port; 500, with more than 9 replicas)");
  command->add_flag("--verbose,-v", options->verbose, "show every line of the replicas' logs");
  command->footer("Ctrl-C stops the cell. Exit codes: 0 stopped; 1 could not start, or every replica has died.");
  command->callback([options, port, base, exit_code] {
    if (base->count() > 0) options->base_port = *port;
    *exit_code = run_dev(*options);
  });
}

}  // namespace conclave::cli
