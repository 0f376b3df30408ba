// `conclave etcd`. docs/etcd.md is the manual.
#include "cli/programs/etcd_grpc_command.h"
#include "cli/programs/etcd_import_command.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"

namespace conclave::cli {
namespace {

void add_etcd_command(CLI::App& app, int* exit_code) {
  CLI::App* etcd = app.add_subcommand(kEtcd.name, kEtcd.what);
  etcd->require_subcommand(1);
  etcd->footer(
      "docs/etcd.md is the manual. Exit codes: 0 done; 1 failed; 2 bad arguments; 3 an import got no answer; 4 its "
      "source has changed.");
  add_etcd_grpc_command(etcd, exit_code);
  add_etcd_import_command(*etcd, exit_code);
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_etcd_command);
}
