// `conclave mirror`.
#include <fmt/format.h>

#include "admin/subtree/subtree_arguments.h"
#include "base/printing/printable.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "services/mirror/mirror.h"

namespace conclave::cli {
namespace {

struct MirrorArguments {
  SubtreeArguments source;
  SubtreeArguments target;
  mirror::Options options;
  process::Options process;
  std::string copy;  // of status and accept
  bool json = false;
};

int start(const MirrorArguments& arguments) {
  mirror::Options options = arguments.options;
  if (arguments.source.servers.empty())
    return refuse("--from is required: give the source cell's addresses; see conclave mirror --help");
  if (options.path.empty()) return refuse("--path is required: give the subtree to copy, such as /global");
  if (options.into.empty()) options.into = options.path;
  for (std::string* path : {&options.path, &options.into}) {
    if (auto good = check_path(path); !good) return refuse(good.error());
  }
  for (std::string& path : options.left_out) {
    if (auto good = check_path(&path); !good) return refuse(good.error());
  }
  if (auto good = mirror::check_paths(options); !good) return refuse(good.error());
  if (!check_auth(arguments.source.auth)) return refuse("--from-auth is not of the form scheme:credentials");
  auto source = read_servers(arguments.source);
  if (!source) return refuse("the source: " + source.error().message);
  auto target = read_servers(arguments.target);
  if (!target) return refuse("the target: " + target.error().message);
  options.source = {.servers = source->servers, .auth = source->auth};
  options.target = {.servers = target->servers, .auth = target->auth};
  return run_mirror(std::move(options), arguments.source.tls, arguments.target.tls, arguments.process);
}

// `run` gets the target and the path of the copy.
template <class Run>
int ask_target(CommandLine* mirror, const MirrorArguments& arguments, Run run) {
  if (mirror->given("--from") || mirror->given("--path") || mirror->given("--into")) {
    return refuse("--from, --path and --into cannot be used with `mirror status` or `mirror accept`");
  }
  std::string copy = arguments.copy;
  if (auto good = copy.empty() ? Result<>() : check_path(&copy); !good) return refuse(good.error());
  const auto target = read_servers(arguments.target);
  return target ? run(*target, copy) : refuse(target.error());
}

void add_source_options(CommandLine* command, SubtreeArguments* source) {
  command->add_option("--from", source->servers, "source cell's replica addresses (port 2181 if omitted)")
      ->value_name("HOST[:PORT],...");
  command->add_option("--from-auth", source->auth, "source cell credentials; may be repeated")
      ->value_name("SCHEME:CREDENTIALS")
      ->environment("CONCLAVE_FROM_AUTH");
  Option* authorities =
      command->add_option("--from-tls-ca", source->tls.authorities, "CA certificates for the source cell; enables TLS");
  Option* certificate =
      command->add_option("--from-tls-cert", source->tls.certificate, "client certificate for the source cell");
  authorities->value_name("FILE");
  certificate->value_name("FILE")->needs(authorities);
  command->add_option("--from-tls-key", source->tls.key, "private key for --from-tls-cert, if stored separately")
      ->value_name("FILE")
      ->needs(certificate);
}

}  // namespace

void declare_mirror(CommandLine* command) {
  command->footer =
      "--servers, --auth, --tls-ca and --client-* apply to the target cell. See docs/addons/mirrors.md. Exit codes: 0 "
      "done, or all mirrors are replicating; 1 a mirror is not replicating, or the command failed; 2 bad "
      "arguments, or a cell rejected the arguments; 3 `status` or `accept` got no answer.";
  auto* arguments = command->make<MirrorArguments>();
  mirror::Options& options = arguments->options;
  add_source_options(command, &arguments->source);
  command->add_option("--path", options.path, "source subtree to copy")->value_name("PATH");
  command->add_option("--into", options.into, "destination path (default: same as --path)")->value_name("PATH");
  command->add_option("--except", options.left_out, "exclude this source subtree; may be repeated")->value_name("PATH");
  command
      ->add_option("--max-deleted", options.deleted_percent_max,
                   "pause for confirmation if resynchronization would delete more than 10 persistent nodes and this "
                   "percentage of the copy (default 10)")
      ->value_name("PERCENT")
      ->range(0, 100);
  command
      ->add_option("--request-bytes", options.request_bytes_max, "target cell's maximum request size (default 1048575)")
      ->unit(settings::kBytes)
      ->range(1024, 1 << 30);
  add_subtree_arguments(command, &arguments->target);
  add_process_options(command, &arguments->process);

  // Options of the target may stand before or after the name of these two.
  CommandLine* status = command->add_subcommand("status", "show the state of the mirrors in a target cell");
  status->add_option("path", arguments->copy, "show only the mirror with this destination path")->value_name("PATH");
  add_json_option(status, &arguments->json);
  add_subtree_arguments(status, &arguments->target);
  CommandLine* accept =
      command->add_subcommand("accept", "resume a paused mirror, letting it overwrite the copy in the target cell");
  accept->add_option("path", arguments->copy, "destination path of the mirror")->required()->value_name("PATH");
  add_subtree_arguments(accept, &arguments->target);

  add_json_option(accept);

  command->example = "--from 10.1.0.1 --path /global --servers 10.2.0.1";
  command->run = [=] { return start(*arguments); };
  status->run = [=] {
    return ask_target(command, *arguments, [=](const auto& target, const auto& copy) {
      return show_mirrors(target, copy, arguments->json);
    });
  };
  accept->example = "/global";
  accept->run = [=] { return ask_target(command, *arguments, accept_mirror); };
}

}  // namespace conclave::cli
