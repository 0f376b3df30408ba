// `conclave mirror`.
#include <fmt/format.h>
#include <memory>

#include "base/printing/printable.h"
#include "cli/commands/subtree_arguments.h"
#include "cli/commands/tls_files.h"
#include "cli/mirror/mirror.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"

namespace conclave::cli {
namespace {

struct MirrorArguments {
  SubtreeArguments source;
  SubtreeArguments target;
  mirror::Options options;
  std::string copy;  // of status and accept
  bool json = false;
};

int refuse(std::string_view why) {
  fmt::print(stderr, "conclave mirror: {}\n", printable(why));
  return kMirrorUsage;
}

int start(const MirrorArguments& arguments) {
  mirror::Options options = arguments.options;
  if (arguments.source.servers.empty()) return refuse("--from names the source; see conclave mirror --help");
  if (options.path.empty()) return refuse("--path names the subtree to copy, such as /global");
  if (options.into.empty()) options.into = options.path;
  for (std::string* path : {&options.path, &options.into}) {
    if (auto good = check_path(path); !good) return refuse(good.error().message);
  }
  for (std::string& path : options.left_out) {
    if (auto good = check_path(&path); !good) return refuse(good.error().message);
  }
  if (auto good = mirror::check_paths(options); !good) return refuse(good.error().message);
  if (!check_auth(arguments.source.auth)) return refuse("--from-auth is not of the form scheme:credentials");
  auto source = read_servers("mirror", arguments.source);
  if (!source) return refuse("the source: " + source.error().message);
  auto target = read_servers("mirror", arguments.target);
  if (!target) return refuse("the target: " + target.error().message);
  options.source = {.servers = source->servers, .auth = source->auth};
  options.target = {.servers = target->servers, .auth = target->auth};
  return run_mirror(std::move(options), source->tls, target->tls);
}

// `run` gets the target and the path of the copy.
template <class Run>
int ask_target(const std::string& command, const SubtreeArguments& arguments, std::string copy, Run run) {
  if (auto good = copy.empty() ? Result<>() : check_path(&copy); !good) return refuse(good.error().message);
  const auto target = read_servers(command, arguments);
  return target ? run(*target, copy) : refuse(target.error().message);
}

void add_source_options(CLI::App* command, SubtreeArguments* source) {
  command->add_option("--from", source->servers, "addresses of the source's replicas (port 2181 if omitted)")
      ->option_text("HOST[:PORT],...");
  command->add_option("--from-auth", source->auth, "credentials at the source; may be repeated")
      ->option_text("SCHEME:CREDENTIALS")
      ->allow_extra_args(false)
      ->envname("CONCLAVE_FROM_AUTH");
  CLI::Option* authorities = command->add_option("--from-tls-ca", source->tls.authorities,
                                                 "use TLS to the source, and trust these authorities");
  CLI::Option* certificate = command->add_option("--from-tls-cert", source->tls.certificate, "our certificate there");
  authorities->type_name("FILE");
  certificate->type_name("FILE")->needs(authorities);
  command->add_option("--from-tls-key", source->tls.key, "its private key, if it is in another file")
      ->type_name("FILE")
      ->needs(certificate);
}

void add_mirror_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand(kMirror.name, kMirror.what);
  command->require_subcommand(0, 1);
  command->footer(
      "--servers, --auth and --tls-* are for the target. docs/mirrors.md explains the rest. Exit codes: 0 done, or all "
      "mirrors follow; 1 not all do, or nothing was accepted; 2 bad arguments, or a cell refuses them; 3 the target "
      "did "
      "not answer.");
  const auto arguments = std::make_shared<MirrorArguments>();
  mirror::Options& options = arguments->options;
  add_source_options(command, &arguments->source);
  command->add_option("--path", options.path, "subtree of the source")->type_name("PATH");
  command->add_option("--into", options.into, "place of its copy (default: the same path)")->type_name("PATH");
  command->add_option("--except", options.left_out, "leave out this subtree of the source; may be repeated")
      ->option_text("PATH")
      ->allow_extra_args(false);
  command
      ->add_option("--max-deleted", options.deleted_percent_max,
                   "ask an operator if more of the nodes are gone after an outage (default 10)")
      ->option_text("PERCENT")
      ->check(CLI::Range(0, 100));
  command
      ->add_option("--request-bytes", options.request_bytes_max,
                   "longest request that the target accepts (default 1048575)")
      ->option_text("N")
      ->check(CLI::Range(1024, 1 << 30));
  add_subtree_arguments(command, &arguments->target);

  // Options of the target may stand before or after the name of these two.
  CLI::App* status = command->add_subcommand("status", "show the mirrors of a target, and why one does not follow");
  status->add_option("path", arguments->copy, "of one copy (default: all)")->type_name("PATH");
  add_json_option(status, &arguments->json);
  add_subtree_arguments(status, &arguments->target);
  CLI::App* accept = command->add_subcommand("accept", "let a held mirror make the copy like the source");
  accept->add_option("path", arguments->copy, "of the copy")->required()->type_name("PATH");
  add_subtree_arguments(accept, &arguments->target);

  command->callback([=] {
    if (!status->parsed() && !accept->parsed()) {
      *exit_code = start(*arguments);
    } else if (command->count("--from") + command->count("--path") + command->count("--into") > 0) {
      *exit_code = refuse("status and accept ask the target alone, and take no --from, --path or --into");
    } else if (status->parsed()) {
      *exit_code =
          ask_target("mirror status", arguments->target, arguments->copy,
                     [&](const auto& target, const auto& copy) { return show_mirrors(target, copy, arguments->json); });
    } else {
      *exit_code = ask_target("mirror accept", arguments->target, arguments->copy, accept_mirror);
    }
  });
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_mirror_command);
}
