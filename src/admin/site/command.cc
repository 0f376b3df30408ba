// `conclave site`.
#include <fmt/format.h>

#include "admin/site/recover.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {
namespace {

struct SiteArguments {
  SiteRecoverOptions options;
  TlsFiles tls;
  int64_t timeout_ms = 3'000;
};

int run_site(SiteArguments arguments) {
  SiteRecoverOptions& options = arguments.options;
  if (options.config.empty() == options.zoo_cfg.empty()) return refuse("give either --config or --zoo-cfg");
  if (options.data.empty() && !options.dry_run) return refuse("--data is required unless --dry-run is given");
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
  options.tls = *tls;
  options.timeout = Duration::millis(arguments.timeout_ms);
  return run_site_recover(options);
}

}  // namespace

void declare_site(CommandLine* site) {
  constexpr const char* kFooter =
      "docs/operate/two-sites.md describes how to recover from the loss of a site. Exit codes: 0 done; 1 refused or "
      "failed; 2 bad arguments.";
  site->footer = kFooter;
  CommandLine* command =
      site->add_subcommand("recover", "abandon the replicas of a lost site, and continue without them");
  command->footer = kFooter;
  auto* arguments = command->make<SiteArguments>();
  SiteRecoverOptions& options = arguments->options;
  command->add_option("--config,-c", options.config, "conclave.toml of the replica on this machine")
      ->value_name("FILE");
  command->add_option("--zoo-cfg", options.zoo_cfg, "zoo.cfg of the replica, instead of --config")->value_name("FILE");
  command->add_option("--lost", options.lost, "IDs of the lost members; all other members must be reachable")
      ->value_name("N,N,...")
      ->required()
      ->comma_separated();
  command->add_option("--data", options.data, "the data directory to create")->value_name("DIR");
  command->add_flag("--dry-run", options.dry_run, "only show which data may be lost; the replica need not be stopped");
  command->add_flag("--yes", options.yes, "do not ask for confirmation");
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each server's reply (default 3s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  add_tls_options(command, &arguments->tls);
  add_json_option(command);
  command->example = "--config conclave.toml --lost 1,2 --dry-run";
  command->run = [=] { return run_site(*arguments); };
}

}  // namespace conclave::cli
