#include "admin/dev/dev.h"
#include "cli/command/command_line.h"
#include "consensus/factory/engine_kind.h"

namespace conclave::cli {

void declare_dev(CommandLine* command) {
  auto* options = command->make<DevOptions>();
  auto* port = command->make<uint16_t>();
  command->add_option("--replicas,-n", options->replicas, "number of replicas (default 3)")->range(1, 99);
  command->add_option("--data", options->data, "directory to keep the data in (default: a temporary one)")
      ->value_name("DIR");
  Option* base = command->add_option("--base-port", *port,
                                     "first client port; the lock service, peer and HTTP ports start 9 (200 with more "
                                     "than 9 replicas), 100 and 300 higher (default 2181 if free)");
  base->range(1, 65'000);
  command->add_option("--engine", options->engine, "consensus engine (default: " + options->engine + ")")
      ->choices(consensus::engine_names(), Option::Case::ignored);
  command->add_flag(
      "--etcd", options->etcd,
      "also serve the etcd v3 API, at the base port plus 198 (plus 500 with more than 9 replicas), normally 2379");
  command->add_flag("--verbose,-v", options->verbose, "show the replicas' logs at debug level");
  command->footer =
      "Ctrl-C stops the cell. Exit codes: 0 stopped; 1 could not start, or every replica has died; 2 bad arguments.";
  command->example = "--replicas 5 --engine raft";
  command->run = [=] {
    if (base->given) options->base_port = *port;
    return run_dev(*options);
  };
}

}  // namespace conclave::cli
