// `conclave swarm`, which users also call as conclave-swarm.
#include <arpa/inet.h>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <netinet/in.h>
#include <unistd.h>

#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "client/rollout/core/target.h"
#include "client/rollout/text.h"
#include "env/address.h"
#include "process/process.h"
#include "registry/service.h"
#include "services/swarm/addresses.h"
#include "services/swarm/commands.h"
#include "services/swarm/tracker/protocol.h"
#include "services/swarm/units.h"

namespace conclave::cli {
namespace {

std::unexpected<Error> misused(std::string_view what, std::string_view why) {
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", what, why));
}

constexpr int64_t kMonthMs = int64_t{31} * 24 * 3'600'000;

// What all commands are told.
struct Arguments {
  std::string node;
  std::string path;
  std::string listen;
  std::string site;
  std::string upload_limit;
  std::string download_limit;
  Duration patience = Duration::seconds(60);
  CellArguments* cell = nullptr;
  std::optional<process::Options> service;  // of seed and follow
  std::optional<process::Process> process;  // while those run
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
      return misused("--listen", "expected an IP address of this machine, not a host name");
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
      return misused(option, "expected http://... or https://..., with special characters percent-encoded");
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

int run_command(Arguments& arguments, const Prepare& prepare) {
  CellOptions session;
  if (const int code = cell_options(*arguments.cell, &session); code != 0) return code;
  Result<PeerOptions> peer = peer_options(arguments);
  if (!arguments.node.starts_with('/')) peer = misused(arguments.node, "a path in the cell must begin with /");
  if (arguments.path.empty()) peer = misused("the local path", "it is empty");
  const Result<Start> start = peer ? prepare(*peer) : std::unexpected(peer.error());
  if (!start) return refuse(start.error());
  session.keep_session = true;
  if (!arguments.service) return run_on_cell(std::move(session), *start);
  return serve_on_cell(arguments.process.emplace("swarm", *arguments.service), std::move(session), *start);
}

// Adds the options that all commands have, behind those of `command`.
void finish_command(CommandLine* command, Arguments* arguments, Prepare prepare) {
  if (command->find("--listen") == nullptr) {
    command
        ->add_option("--listen", arguments->listen,
                     "listen address for BitTorrent peers (default: a free port on all IPv4 addresses)")
        ->value_name("ADDRESS[:PORT]");
  }
  command
      ->add_option(
          "--site", arguments->site,
          "this machine's site name; peers at the same site are preferred (default: peers in the same /24 or /64)")
      ->value_name("NAME");
  command->add_option("--upload-limit", arguments->upload_limit, "maximum upload per second, e.g. 100Mbit or 10MB")
      ->value_name("RATE");
  if (command->name != "put") {
    command
        ->add_option("--download-limit", arguments->download_limit, "maximum download per second, e.g. 100Mbit or 10MB")
        ->value_name("RATE");
  }
  arguments->cell = add_cell_arguments(command);
  if (arguments->service) add_process_options(command, &*arguments->service);
  command->run = [=, prepare = std::move(prepare)] { return run_command(*arguments, prepare); };
}

void add_patience(CommandLine* command, Arguments* arguments) {
  command->add_option("--progress-timeout", arguments->patience, "fail if the transfer makes no progress for this long")
      ->alias("--patience")
      ->range(1, kMonthMs)
      ->show_default();
}

void add_service_arguments(CommandLine* command, Arguments* arguments) {
  arguments->service = {.log_level = "error"};
  command
      ->add_option("directory", arguments->node,
                   "directory in the cell that contains the versions' manifests (.torrent files)")
      ->required()
      ->value_name("NODE");
  command->add_option("--into", arguments->path, "local download directory")->required()->value_name("DIR");
}

void add_put(CommandLine* swarm) {
  CommandLine* command = swarm->add_subcommand("put", "publish a file or directory to the BitTorrent seeds");
  auto* arguments = command->make<Arguments>();
  auto* options = command->make<SwarmPutOptions>();
  auto* urls = command->make<std::vector<std::string>>();
  command->add_option("file", arguments->path, "file or directory to publish")->required()->value_name("FILE");
  command->add_option("node", arguments->node, "manifest path, e.g. /releases/web/4711")
      ->required()
      ->value_name("NODE");
  command->add_option("--url", *urls, "HTTP download URL (web seed); may be repeated")->value_name("URL");
  command
      ->add_option("--tracker", options->trackers,
                   "tracker URL for third-party BitTorrent clients (default: the seed servers' trackers)")
      ->value_name("URL");
  auto* no_upload = command->make<bool>();
  command->add_flag("--no-upload", *no_upload,
                    "publish only the manifest (.torrent file), without uploading data to the seeds");
  add_patience(command, arguments);
  command->example = "web.tar /releases/web/4711";
  finish_command(command, arguments, [=](const PeerOptions& peer) -> Result<Start> {
    const auto release = release_of(arguments->node);
    if (!release) return std::unexpected(release.error());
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
    options->upload = !*no_upload;
    options->patience = arguments->patience;
    options->peer = peer;
    return [options](CellRun& run) { return start_put(run, *options); };
  });
}

void add_get(CommandLine* swarm) {
  CommandLine* command = swarm->add_subcommand("get", "fetch one version");
  auto* arguments = command->make<Arguments>();
  command->add_option("node", arguments->node, "manifest path, e.g. /releases/web/4711")
      ->required()
      ->value_name("NODE");
  command->add_option("file", arguments->path, "destination file or directory")->required()->value_name("FILE");
  add_patience(command, arguments);
  command->example = "/releases/web/4711 web.tar";
  finish_command(command, arguments, [=](const PeerOptions& peer) -> Result<Start> {
    const auto release = release_of(arguments->node);
    if (!release) return std::unexpected(release.error());
    if (arguments->path == "-")
      return misused(
          "-",
          "cannot write to standard output, because BitTorrent downloads pieces out of order: give a destination file");
    const GetOptions options{
        .release = *release, .path = arguments->path, .patience = arguments->patience, .peer = peer};
    return [options](CellRun& run) { return start_get(run, options); };
  });
}

void add_seed(CommandLine* swarm) {
  CommandLine* command = swarm->add_subcommand("seed", "seed all published versions, and run a BitTorrent tracker");
  auto* arguments = command->make<Arguments>();
  auto* port = command->make<uint16_t>(uint16_t{6969});
  add_service_arguments(command, arguments);
  command->add_option("--listen", arguments->listen, "listen address for BitTorrent peers (a free port if omitted)")
      ->required()
      ->value_name("ADDRESS[:PORT]");
  command->add_option("--tracker-port", *port, "port of the BitTorrent tracker, on the address given with --listen")
      ->value_name("PORT")
      ->show_default();
  command->example = "/releases/web --into /srv/seed --listen 10.0.1.1";
  finish_command(command, arguments, [=](const PeerOptions& peer) -> Result<Start> {
    if (env::is_every_address(peer.listen.host))
      return misused(
          "--listen",
          "a BitTorrent seed cannot listen on a wildcard address: give an address that other machines can reach");
    if (peer.listen.port == *port && *port != 0)
      return misused("--listen", "the port for BitTorrent peers must differ from --tracker-port");
    const SeedOptions options{
        .directory = arguments->node, .into = arguments->path, .tracker_port = *port, .peer = peer};
    return [=](CellRun& run) { return start_seed(run, *arguments->process, options); };
  });
}

void add_follow(CommandLine* swarm) {
  CommandLine* command = swarm->add_subcommand("follow",
                                               "download each version assigned to this machine, point the symlink "
                                               "DIR/current at it, and run the command given after `--`");
  auto* arguments = command->make<Arguments>();
  auto* options = command->make<FollowOptions>();
  add_service_arguments(command, arguments);
  command->after_dashes = &options->command;
  command->add_option("--name", options->machine, "this machine's name in the registry (default: the short host name)")
      ->value_name("NAME");
  command->add_option("--keep", options->keep, "number of previous versions to keep")
      ->value_name("N")
      ->range(0, 1000)
      ->show_default();
  command->example = "/releases/web --into /srv/web -- ./restart.sh";
  finish_command(command, arguments, [=](const PeerOptions& peer) -> Result<Start> {
    if (options->machine.empty()) options->machine = machine_name();
    if (const auto good = registry::check_name(options->machine, registry::kMemberNameMax); !good) {
      return misused("--name", good.error().message);
    }
    options->directory = arguments->node;
    options->into = arguments->path;
    options->peer = peer;
    return [=](CellRun& run) { return start_follow(run, *arguments->process, *options); };
  });
}

}  // namespace

void declare_swarm(CommandLine* swarm) {
  swarm->footer =
      "Exit codes: 0 done, or `seed` or `follow` was stopped by a signal; 1 failed; 2 bad arguments or file; 3 the "
      "cell did not answer.";
  add_put(swarm);
  add_get(swarm);
  add_seed(swarm);
  add_follow(swarm);
}

}  // namespace conclave::cli
