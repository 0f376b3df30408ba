// `conclave swarm`, which users also call as conclave-swarm.
#include <arpa/inet.h>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <netinet/in.h>
#include <unistd.h>

#include "base/version/version.h"
#include "cli/commands/addresses.h"
#include "cli/commands/cell_arguments.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"
#include "cli/rollout/units.h"
#include "cli/swarm/addresses.h"
#include "cli/swarm/commands.h"
#include "cli/terminal/print_text.h"
#include "client/rollout/core/target.h"
#include "client/rollout/text.h"
#include "env/address.h"
#include "registry/service.h"
#include "services/swarm/tracker/protocol.h"

namespace conclave::cli {
namespace {

// The words behind `--` of `follow`, which are no arguments of ours.
std::vector<std::string>& user_command() {
  static std::vector<std::string> words;
  return words;
}

std::unexpected<Error> misused(std::string_view what, std::string_view why) {
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", what, why));
}

// What all commands are told.
struct Arguments {
  std::string node;
  std::string path;
  std::string listen;
  std::string site;
  std::string upload_limit;
  std::string download_limit;
  std::string patience = "1m";
  std::shared_ptr<CellArguments> cell;
};

Result<uint64_t> limit_of(const char* option, const std::string& text) {
  if (text.empty()) return 0;
  const auto rate = parse_rate(text);
  return rate ? rate : misused(option, rate.error().message);
}

Result<PeerOptions> peer_options(const Arguments& arguments) {
  PeerOptions options{.site = arguments.site};
  if (!arguments.listen.empty()) {
    const auto address = one_address("--listen", arguments.listen, 1);
    if (!address) return std::unexpected(address.error());
    in6_addr bytes;
    if (inet_pton(address->host.contains(':') ? AF_INET6 : AF_INET, address->host.c_str(), &bytes) != 1) {
      return misused("--listen", "expected an IP address of this machine, not a name");
    }
    const bool has_port = env::parse_address(arguments.listen).has_value();
    options.listen = {.host = address->host, .port = has_port ? address->port : uint16_t{0}};
  }
  if (const auto good = tracker::check_site(options.site); !good) return misused("--site", good.error().message);
  const auto up = limit_of("--upload-limit", arguments.upload_limit);
  const auto down = limit_of("--download-limit", arguments.download_limit);
  if (!up || !down) return std::unexpected(up ? down.error() : up.error());
  options.upload_limit = *up;
  options.download_limit = *down;
  return options;
}

Result<Release> release_of(const std::string& node) {
  const size_t slash = node.rfind('/');
  Release release{.directory = slash == 0 ? "/" : node.substr(0, slash), .version = node.substr(slash + 1)};
  if (const auto good = rollout::check_version(release.version); !good) return misused(node, good.error().message);
  return release;
}

Result<> check_urls(const char* option, const std::vector<std::string>& urls) {
  for (const std::string& url : urls) {
    const bool is_plain = std::ranges::all_of(url, [](char c) { return c > ' ' && c < '\x7f'; });
    if (!is_plain || !(url.starts_with("http://") || url.starts_with("https://"))) {
      return misused(option, "expected http://... or https://..., with spaces and the like percent-encoded");
    }
  }
  return {};
}

void show_hashing(uint64_t done, uint64_t all) {
  if (isatty(STDERR_FILENO) == 0) return;
  fmt::print(stderr, "\r\033[K");
  if (done < all) fmt::print(stderr, "hashing: {} of {}", rollout::size_text(done), rollout::size_text(all));
}

using Start = std::function<std::shared_ptr<void>(CellRun&)>;
// Checks the arguments of one command.
using Prepare = std::function<Result<Start>(const PeerOptions&)>;

int run_command(const Arguments& arguments, const Prepare& prepare) {
  CellOptions session;
  if (const int code = cell_options(*arguments.cell, &session); code != 0) return code;
  Result<PeerOptions> peer = peer_options(arguments);
  if (!arguments.node.starts_with('/')) peer = misused(arguments.node, "a node of the cell begins with /");
  if (arguments.path.empty()) peer = misused("the local path", "it is empty");
  const Result<Start> start = peer ? prepare(*peer) : std::unexpected(peer.error());
  if (!start) {
    print_text(stderr, fmt::format("conclave {}: {}\n", session.command, start.error().message));
    return kExitUsage;
  }
  session.keep_session = true;
  return run_on_cell(std::move(session), *start);
}

// Adds the options that all commands have, behind those of `command`.
void finish_command(CLI::App* command, const std::shared_ptr<Arguments>& arguments, int* exit_code, Prepare prepare) {
  if (command->get_option_no_throw("--listen") == nullptr) {
    command->add_option("--listen", arguments->listen, "for other peers (default: all IPv4 addresses, a free port)")
        ->option_text("ADDRESS[:PORT]");
  }
  command->add_option("--site", arguments->site, "prefer peers of this site (default: of the same /24 network)")
      ->type_name("NAME");
  command->add_option("--upload-limit", arguments->upload_limit, "such as 100Mbit or 10MB a second")->type_name("RATE");
  if (command->get_name() != "put") {
    command->add_option("--download-limit", arguments->download_limit, "such as 100Mbit or 10MB a second")
        ->type_name("RATE");
  }
  arguments->cell = add_cell_arguments(command);
  arguments->cell->command = "swarm " + command->get_name();
  command->callback([=, prepare = std::move(prepare)] { *exit_code = run_command(*arguments, prepare); });
}

void add_patience(CLI::App* command, Arguments* arguments) {
  command->add_option("--patience", arguments->patience, "give up after this long without progress")
      ->type_name("TIME")
      ->capture_default_str();
}

void add_directories(CLI::App* command, Arguments* arguments) {
  command->add_option("directory", arguments->node, "of the releases, in the cell")->required()->type_name("NODE");
  command->add_option("--into", arguments->path, "local directory for the contents")->required()->type_name("DIR");
}

void add_put(CLI::App* swarm, int* exit_code) {
  CLI::App* command = swarm->add_subcommand("put", "publish a file or directory, and upload it to the seeds");
  const auto arguments = std::make_shared<Arguments>();
  const auto options = std::make_shared<SwarmPutOptions>();
  const auto urls = std::make_shared<std::vector<std::string>>();
  command->add_option("file", arguments->path, "a file or a directory")->required()->type_name("FILE");
  command->add_option("node", arguments->node, "for its manifest: /releases/web/4711")->required()->type_name("NODE");
  command->add_option("--url", *urls, "of a copy on a web server; may be repeated")
      ->type_name("URL")
      ->allow_extra_args(false);
  command->add_option("--tracker", options->trackers, "for other BitTorrent clients (default: the present seeds)")
      ->type_name("URL")
      ->allow_extra_args(false);
  command->add_flag_callback("--no-upload", [options] { options->upload = false; }, "only write the manifest");
  add_patience(command, arguments.get());
  finish_command(command, arguments, exit_code, [=](const PeerOptions& peer) -> Result<Start> {
    const auto release = release_of(arguments->node);
    if (!release) return std::unexpected(release.error());
    const auto patience = parse_time(arguments->patience);
    if (!patience) return misused("--patience", patience.error().message);
    for (const Result<>& good : {check_urls("--url", *urls), check_urls("--tracker", options->trackers)}) {
      if (!good) return std::unexpected(good.error());
    }
    std::error_code error;
    options->path = std::filesystem::canonical(arguments->path, error);
    if (error) return misused(arguments->path, error.message());
    for (const std::string& url : *urls) {
      const auto good = check_web_seed(url, std::filesystem::is_directory(options->path, error));
      if (!good) return misused("--url", good.error().message);
    }
    auto manifest = make_manifest(options->path, *urls, show_hashing);
    if (!manifest) return std::unexpected(manifest.error());
    options->manifest = *std::move(manifest);
    options->release = *release;
    options->patience = *patience;
    options->peer = peer;
    return [options](CellRun& run) { return start_put(run, *options); };
  });
}

void add_get(CLI::App* swarm, int* exit_code) {
  CLI::App* command = swarm->add_subcommand("get", "fetch one version");
  const auto arguments = std::make_shared<Arguments>();
  command->add_option("node", arguments->node, "its manifest: /releases/web/4711")->required()->type_name("NODE");
  command->add_option("file", arguments->path, "its local name, or a directory to put it in")
      ->required()
      ->type_name("FILE");
  add_patience(command, arguments.get());
  finish_command(command, arguments, exit_code, [=](const PeerOptions& peer) -> Result<Start> {
    const auto release = release_of(arguments->node);
    if (!release) return std::unexpected(release.error());
    const auto patience = parse_time(arguments->patience);
    if (!patience) return misused("--patience", patience.error().message);
    if (arguments->path == "-") return misused("-", "pieces come in any order, so it needs a file");
    const GetOptions options{.release = *release, .path = arguments->path, .patience = *patience, .peer = peer};
    return [options](CellRun& run) { return start_get(run, options); };
  });
}

void add_seed(CLI::App* swarm, int* exit_code) {
  CLI::App* command = swarm->add_subcommand("seed", "hold and serve every version, and be a tracker for them");
  const auto arguments = std::make_shared<Arguments>();
  const auto port = std::make_shared<uint16_t>(6969);
  add_directories(command, arguments.get());
  command
      ->add_option("--listen", arguments->listen, "at which other machines reach this one (default port: a free one)")
      ->required()
      ->option_text("ADDRESS[:PORT]");
  command->add_option("--tracker-port", *port, "at the same address")->type_name("PORT")->capture_default_str();
  finish_command(command, arguments, exit_code, [=](const PeerOptions& peer) -> Result<Start> {
    if (env::is_every_address(peer.listen.host))
      return misused("--listen", "a seed needs one address that others reach");
    if (peer.listen.port == *port && *port != 0) return misused("--listen", "its port is for peers, not the tracker's");
    const SeedOptions options{
        .directory = arguments->node, .into = arguments->path, .tracker_port = *port, .peer = peer};
    return [options](CellRun& run) { return start_seed(run, options); };
  });
}

void add_follow(CLI::App* swarm, int* exit_code) {
  CLI::App* command = swarm->add_subcommand(
      "follow", "keep DIR/current at this machine's version; with `-- COMMAND...` run that after each switch");
  const auto arguments = std::make_shared<Arguments>();
  const auto options = std::make_shared<FollowOptions>();
  add_directories(command, arguments.get());
  command->add_option("--name", options->machine, "of this machine in the registry (default: the host name)")
      ->type_name("NAME");
  command->add_option("--keep", options->keep, "former contents to keep")
      ->type_name("N")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  finish_command(command, arguments, exit_code, [=](const PeerOptions& peer) -> Result<Start> {
    if (options->machine.empty()) options->machine = machine_name();
    if (const auto good = registry::check_name(options->machine, registry::kMemberNameMax); !good) {
      return misused("--name", good.error().message);
    }
    options->directory = arguments->node;
    options->into = arguments->path;
    options->command = user_command();
    options->peer = peer;
    return [options](CellRun& run) { return start_follow(run, *options); };
  });
}

void add_swarm_command(CLI::App& app, int* exit_code) {
  CLI::App* swarm = app.add_subcommand(kSwarm.name, kSwarm.what);
  swarm->require_subcommand(1);
  swarm->set_version_flag("--version,-V", "conclave-swarm " + build_name());
  swarm->footer(
      "Exit codes: 0 done, or a seed or follower stopped by a signal; 1 failed; 2 bad arguments or file; 3 the cell "
      "did not answer.");
  add_put(swarm, exit_code);
  add_get(swarm, exit_code);
  add_seed(swarm, exit_code);
  add_follow(swarm, exit_code);
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  using namespace conclave::cli;
  std::vector<char*> words(argv, argv + argc);
  std::string name = kSwarm.name;
  if (!is_question(argc, argv) && (argc == 1 || argv[1] != name)) words.insert(words.begin() + 1, name.data());
  if (words.size() > 2 && std::string_view(words[2]) == "follow") {
    const auto dashes = std::ranges::find(words, "--", [](const char* word) { return std::string_view(word); });
    if (dashes != words.end()) user_command().assign(dashes + 1, words.end());
    words.erase(dashes, words.end());
  }
  const auto count = static_cast<int>(words.size());
  words.push_back(nullptr);
  return run_one_command(count, words.data(), add_swarm_command);
}
