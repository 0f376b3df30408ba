// `conclave site`.
#include <fmt/format.h>
#include <memory>

#include "cli/commands/common_options.h"
#include "cli/commands/tls_files.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"
#include "cli/site/recover.h"
#include "cli/terminal/print_text.h"

namespace conclave::cli {
namespace {

struct SiteArguments {
  SiteRecoverOptions options;
  TlsFiles tls;
  int64_t timeout_ms = 3'000;
};

int refuse_site(std::string_view why) {
  print_error("conclave site recover: {}\n", why);
  return kExitUsage;
}

int run_site(SiteArguments arguments) {
  SiteRecoverOptions& options = arguments.options;
  if (options.config.empty() == options.zoo_cfg.empty()) return refuse_site("give either --config or --zoo-cfg");
  if (options.data.empty() && !options.dry_run)
    return refuse_site("give --data, the directory to create, or --dry-run");
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse_site(tls.error().message);
  options.tls = *tls;
  options.timeout = Duration::millis(arguments.timeout_ms);
  return run_site_recover(options);
}

void add_site_command(CLI::App& app, int* exit_code) {
  constexpr const char* kFooter = "docs/two-sites.md has the steps. Exit codes: 0 done; 1 refused; 2 bad arguments.";
  CLI::App* site = app.add_subcommand(kSite.name, kSite.what);
  site->require_subcommand(1);
  site->footer(kFooter);
  CLI::App* command = site->add_subcommand("recover", "give up the replicas of a lost site, and go on without them");
  command->footer(kFooter);
  const auto arguments = std::make_shared<SiteArguments>();
  SiteRecoverOptions& options = arguments->options;
  command->add_option("--config,-c", options.config, "conclave.toml of the replica on this machine")
      ->option_text("FILE");
  command->add_option("--zoo-cfg", options.zoo_cfg, "or its zoo.cfg")->option_text("FILE");
  command->add_option("--lost", options.lost, "the members to give up; all others must answer")
      ->option_text("N,N,...")
      ->required()
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_option("--data", options.data, "the data directory to create")->option_text("DIR");
  command->add_flag("--dry-run", options.dry_run, "show what may be lost and change nothing; the replica may run");
  command->add_flag("--yes", options.yes, "do not ask");
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each answer, in ms (default 3000)")
      ->check(CLI::Range(1, 600'000));
  add_tls_options(command, &arguments->tls);
  command->callback([arguments, exit_code] { *exit_code = run_site(*arguments); });
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_site_command);
}
