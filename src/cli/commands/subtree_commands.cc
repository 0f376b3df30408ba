#include <fmt/format.h>
#include <memory>
#include <unistd.h>

#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/commands/subtree_arguments.h"
#include "cli/subtree/export.h"
#include "cli/subtree/import.h"
#include "cli/terminal/print_text.h"

namespace conclave::cli {
namespace {

constexpr char kSubtreeFooter[] =
    "docs/tools.md describes the format. Exit codes: 0 done; 1 not, or not all; 2 bad arguments or file.";

int refuse(std::string_view command, std::string_view why) {
  print_error("conclave {}: {}\n", command, why);
  return kExitUsage;
}

int start_export(const SubtreeArguments& arguments, ExportOptions* options) {
  auto servers = read_servers("export", arguments);
  if (!servers) return refuse("export", servers.error().message);
  if (auto good = check_path(&options->path); !good) return refuse("export", good.error().message);
  options->servers = *std::move(servers);
  if (options->file == "json") options->file = "-";  // what --output json asks of other commands
  return run_export(*options);
}

int start_import(const SubtreeArguments& arguments, ImportOptions* options) {
  auto servers = read_servers("import", arguments);
  if (!servers) return refuse("import", servers.error().message);
  if (auto good = check_path(&options->under); !good) return refuse("import", good.error().message);
  if (options->file.empty() && isatty(STDIN_FILENO) != 0) return refuse("import", "which file? (-: standard input)");
  if (options->file.empty()) options->file = "-";
  options->servers = *std::move(servers);
  return run_import(*options);
}

}  // namespace

void add_subtree_commands(CLI::App& app, int* exit_code) {
  const auto arguments = std::make_shared<SubtreeArguments>();

  CLI::App* out = app.add_subcommand("export", "write a subtree as text, one line of JSON per node");
  const auto export_options = std::make_shared<ExportOptions>();
  out->add_option("path", export_options->path, "root of the subtree (default /)");
  out->add_option("--output,-o", export_options->file, "file to write or replace (default: standard output)");
  out->add_flag("--without-numbers", export_options->without_numbers,
                "leave out the next sequence number below each node");
  out->add_flag("--without-spread", export_options->without_spread,
                "leave out spread directories, whose children are in several cells");
  add_subtree_arguments(out, arguments.get());
  out->footer(kSubtreeFooter);
  out->callback([=] { *exit_code = start_export(*arguments, export_options.get()); });

  CLI::App* in = app.add_subcommand("import", "change a subtree to match such a text");
  const auto import_options = std::make_shared<ImportOptions>();
  in->add_option("file", import_options->file, "file to read (-: standard input)");
  in->add_option("--under", import_options->under, "import below this node");
  in->add_flag("--delete", import_options->remove, "delete nodes that are not in the file");
  in->add_flag("--dry-run", import_options->dry_run, "only show the differences");
  in->add_flag("--yes", import_options->yes,
               "import even if many nodes would be deleted, a group is missing or a spread directory is affected");
  in->add_option("--request-bytes", import_options->request_bytes,
                 "longest request that the servers accept (default 1048575)")
      ->check(CLI::Range(1024, 1 << 30));
  add_json_option(in, &import_options->json);
  add_subtree_arguments(in, arguments.get());
  in->footer(kSubtreeFooter);
  in->callback([=] { *exit_code = start_import(*arguments, import_options.get()); });
}

}  // namespace conclave::cli
