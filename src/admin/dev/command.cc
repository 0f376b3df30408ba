#include "admin/dev/dev.h"
#include "cli/command/command_line.h"
#include "consensus/factory/engine_kind.h"

namespace conclave::cli {

void declare_dev(CommandLine* command) {
  auto* options = command->make<DevOptions>();
  auto* port = command->make<uint16_t>();
  command->add_option("--replicas,-n", options->replicas, "how many replicas (default 3)")->range(1, 99);
  command->add_option("--data", options->data, "directory to keep the data in (default: a temporary one)")
      ->value_name("DIR");
  Option* base = command->add_option(
      "--base-port", *port,
      "first client port; those of the lock service begin 9 above (200, if there are more replicas than 9), peer ports "
      "100 above, those of HTTP 300 above (default: 2181, or the next usual one that is free)");
  base->range(1, 65'000);
  command->add_option("--engine", options->engine, "consensus engine (default: " + options->engine + ")")
      ->choices(consensus::engine_names(), Option::Case::ignored);
  command->add_flag(
      "--etcd", options->etcd,
      "offer the etcd v3 API too, from port 2379 on (198 above the base port; 500, with more than 9 replicas)");
  command->add_flag("--verbose,-v", options->verbose, "show every line of the replicas' logs");
  command->footer = "Ctrl-C stops the cell. Exit codes: 0 stopped; 1 could not start, or every replica has died.";
  command->example = "--replicas 5 --engine raft";
  command->run = [=] {
    if (base->given) options->base_port = *port;
    return run_dev(*options);
  };
}

}  // namespace conclave::cli
