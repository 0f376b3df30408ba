#include <cerrno>
#include <cstdio>
#include <unistd.h>

#include "admin/etcd/convert/convert.h"
#include "admin/etcd/convert/small_file.h"
#include "cli/command/command_line.h"
#include "os/error.h"

namespace conclave::cli {
namespace {

int print_conversion(etcd_convert::Options options) {
  for (char** variable = environ; *variable != nullptr; ++variable) options.sources.environment.emplace_back(*variable);
  const etcd_convert::Converted converted = etcd_convert::convert(options, etcd_convert::read_small_file);
  for (const std::string& line : converted.lines) print_error("{}\n", line);
  if (converted.toml.empty()) return refuse("no configuration was written");
  print_text(stdout, converted.toml);
  return std::ferror(stdout) == 0 ? 0
                                  : refuse("cannot write the configuration: " + os::errno_words(errno), kExitFailed);
}

}  // namespace

void declare_etcd_convert(CommandLine* command) {
  command->footer =
      "Reads the `ETCD_*` environment variables, and etcd's flags after `--`. As in etcd, a YAML file replaces both. "
      "Prints the TOML configuration on standard output, and each setting that is not converted on standard error. See "
      "docs/migrate/etcd-import.md.\nExit codes: 0 done; 1 the output cannot be written; 2 bad input, or a setting "
      "needs "
      "--ignore or --members.";
  auto* options = command->make<etcd_convert::Options>();
  command->add_option("--config-file", options->sources.yaml_file, "etcd's YAML configuration file")
      ->value_name("FILE")
      ->not_empty();
  command
      ->add_option("--env-file", options->sources.environment_file,
                   "file of etcd's variables, such as /etc/default/etcd")
      ->value_name("FILE")
      ->not_empty();
  command
      ->add_option("--members", options->members, "all current members and their peer URLs, instead of initial-cluster")
      ->value_name("NAME=URL,...")
      ->not_empty();
  command
      ->add_option("--data-directory", options->data_directory,
                   "data directory (default /var/lib/conclave; a host's second member adds -2, etc.)")
      ->value_name("DIR")
      ->not_empty();
  command->add_option("--ignore", options->ignored, "continue although these security or unknown settings are lost")
      ->value_name("SETTING,...")
      ->comma_separated();
  command->add_flag("--no-import", options->starts_empty, "serve clients at once, instead of waiting for an import");
  command->after_dashes = &options->sources.flags;
  command->example = "--env-file /etc/default/etcd";
  command->run = [=] { return print_conversion(*options); };
}

}  // namespace conclave::cli
