#include <fmt/format.h>
#include <unistd.h>

#include "admin/subtree/export.h"
#include "admin/subtree/import.h"
#include "admin/subtree/subtree_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"

namespace conclave::cli {
namespace {

constexpr char kSubtreeFooter[] =
    "docs/reference/command-line.md describes the format of exported files. Exit codes: 0 done; 1 failed or "
    "incomplete; 2 bad arguments or input.";

int start_export(const SubtreeArguments& arguments, ExportOptions* options) {
  auto servers = read_servers(arguments);
  if (!servers) return refuse(servers.error());
  if (auto good = check_path(&options->path); !good) return refuse(good.error());
  options->servers = *std::move(servers);
  if (options->file == "json") options->file = "-";  // what --output json asks of other commands
  return run_export(*options);
}

int start_import(const SubtreeArguments& arguments, ImportOptions* options) {
  auto servers = read_servers(arguments);
  if (!servers) return refuse(servers.error());
  if (auto good = check_path(&options->under); !good) return refuse(good.error());
  if (options->file.empty() && isatty(STDIN_FILENO) != 0)
    return refuse("the file to import is required (- for standard input)");
  if (options->file.empty()) options->file = "-";
  options->servers = *std::move(servers);
  return run_import(*options);
}

}  // namespace

void declare_export(CommandLine* out) {
  auto* arguments = out->make<SubtreeArguments>();
  auto* export_options = out->make<ExportOptions>();
  out->add_option("path", export_options->path, "root of the subtree (default /)");
  out->add_option("--output,-o", export_options->file,
                  "file to write or replace (default, `-` or `json`: standard output)");
  out->add_flag("--without-numbers", export_options->without_numbers,
                "do not export the counters that number sequential nodes");
  out->add_flag("--without-spread", export_options->without_spread, "omit spread (sharded) directories below the path");
  out->add_flag("--json", *out->make<bool>(), "has no effect, because the output is always JSON");
  add_subtree_arguments(out, arguments);
  out->footer = kSubtreeFooter;
  out->example = "/app -o app.jsonl";
  out->run = [=] { return start_export(*arguments, export_options); };
}

void declare_import(CommandLine* in) {
  auto* arguments = in->make<SubtreeArguments>();
  auto* import_options = in->make<ImportOptions>();
  in->add_option("file", import_options->file, "file to read, or - for standard input");
  in->add_option("--under", import_options->under, "path of the parent node under which to import the nodes");
  in->add_flag("--delete", import_options->remove,
               "delete subtree nodes missing from the file, except ephemeral nodes, system nodes and needed parents");
  in->add_flag("--dry-run", import_options->dry_run, "show what the import would change, but change nothing");
  in->add_flag("--yes", import_options->yes,
               "import despite warnings about mass deletions, missing ACL groups or spread (sharded) directories");
  in->add_option("--request-bytes", import_options->request_bytes,
                 "largest request that the servers accept (default 1048575)")
      ->unit(settings::kBytes)
      ->range(1024, 1 << 30);
  add_json_option(in, &import_options->json);
  add_subtree_arguments(in, arguments);
  in->footer = kSubtreeFooter;
  in->example = "app.jsonl --dry-run";
  in->run = [=] { return start_import(*arguments, import_options); };
}

}  // namespace conclave::cli
