// `conclave pod`.
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <string>
#include <unistd.h>
#include <utility>

#include "base/codec/text.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/passwords.h"
#include "cli/options/tls_files.h"
#include "os/process/own_program.h"
#include "os/read_file.h"
#include "services/pod/bitnami.h"
#include "services/pod/probe.h"
#include "services/pod/run.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

struct PodArguments {
  PodRun run{.pod = {},
             .settings = {.cell = "conclave", .data_directory = "/var/lib/conclave/data"},
             .run_directory = "/run/conclave"};
  std::string name = machine_name();
  std::string stateful_set, password_file;
  std::string account = "/var/run/secrets/kubernetes.io/serviceaccount";
  std::string http = "127.0.0.1";
  std::string zookeeper_data = kBitnamiData;
  TlsFiles tls;
  Duration stop_timeout = Duration::seconds(45);
};

// The reverse of become_program: this program itself, beside it, or where `cmake --install` puts it.
std::string main_program() {
  std::error_code error;
  std::string self = os::own_program();
  if (!self.ends_with("-pod")) return self;
  std::string beside = self.substr(0, self.rfind('-'));
  if (fs::is_regular_file(beside, error)) return beside;
  return fs::path(self).parent_path().parent_path().parent_path() / "bin/conclave";
}

Environment whole_environment() {
  Environment environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    std::string_view value = *entry;
    const std::string name(take_until('=', &value));
    environment[name] = value;
  }
  return environment;
}

Result<StatefulSet> find_stateful_set(const PodArguments& arguments) {
  Environment environment = whole_environment();
  const std::string& host = environment["KUBERNETES_SERVICE_HOST"];
  const auto port = parse_number<uint16_t>(environment["KUBERNETES_SERVICE_PORT"]);
  if (!host.empty() && port) return StatefulSet(arguments.stateful_set, {host, *port}, arguments.account);
  return fail(ErrorKind::invalid_argument,
              "--stateful-set requires the environment variables KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT; "
              "outside Kubernetes, use --replicas");
}

Result<PodRun> read_run(const PodArguments& arguments) {
  const auto wrong = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  PodRun run = arguments.run;
  if (auto good = check_hosts(run.pod.hosts); !good) return std::unexpected(good.error());
  const auto ordinal = ordinal_in(arguments.name);
  if (!ordinal) return std::unexpected(ordinal.error());
  run.pod.ordinal = *ordinal;
  if (arguments.stateful_set.empty() == (run.replicas == 0)) return wrong("give either --stateful-set or --replicas");
  if (run.replicas == 0) {
    auto set = find_stateful_set(arguments);
    if (!set) return std::unexpected(set.error());
    run.set = *std::move(set);
    if (run.set->api().host.contains(':')) run.pod.every_interface = "::";
  } else if (*ordinal >= run.replicas) {
    return wrong(fmt::format("the ordinal of pod {} is too high for {} pods, which are numbered from 0", arguments.name,
                             run.replicas));
  }
  auto password = read_password_file(arguments.password_file);
  if (!password) return std::unexpected(password.error());
  run.settings.password = *std::move(password);
  if (!run.settings.file.empty()) {
    auto text = settings::read_text(os::read_whole_file, run.settings.file);
    if (!text) return wrong(fmt::format("{} {}", run.settings.file, text.error().message));
    run.settings.text = *std::move(text);
  }
  run.settings.authorities = arguments.tls.authorities;
  run.settings.certificate = arguments.tls.certificate;
  run.settings.key = arguments.tls.key;
  run.read_tls = [files = arguments.tls] { return read_tls(files); };
  run.program = main_program();
  run.stop_timeout = arguments.stop_timeout;
  return run;
}

int take_over(const PodArguments& arguments) {
  const Environment environment = whole_environment();
  const std::string file = arguments.run.run_directory + "/zoo.cfg";
  if (const auto good = check_bitnami(environment); !good) return refuse(good.error());
  const bool mounted = ::access(kBitnamiConfig, F_OK) == 0;
  const auto text = mounted ? settings::read_text(os::read_whole_file, kBitnamiConfig)
                            : bitnami_zoo_cfg(environment, arguments.zookeeper_data);
  if (!text) return refuse(text.error());
  const auto written = replace_file(file, fmt::format("{}\n{}", *text, bitnami_java_properties(environment)));
  if (!written) return refuse(written.error());
  return become({main_program(), "migrate", "join", "--zoo-cfg", file});
}

void add_run_directory(CommandLine* command, PodArguments* arguments) {
  command
      ->add_option("--run-directory", arguments->run.run_directory,
                   "directory for runtime files (default /run/conclave)")
      ->value_name("DIR");
}

void add_run(CommandLine* pod) {
  CommandLine* command = pod->add_subcommand("run", "run this pod's replica and manage its membership in the cell");
  auto* a = command->make<PodArguments>();
  command->add_option("--hosts", a->run.pod.hosts, "pod host name pattern, with {} for the ordinal")
      ->value_name("PATTERN")
      ->required();
  command->add_option("--password-file", a->password_file, "file with the password of the super user")
      ->value_name("FILE")
      ->required();
  command->add_option("--stateful-set", a->stateful_set, "StatefulSet that determines the number of pods")
      ->value_name("NAME");
  command->add_option("--replicas", a->run.replicas, "fixed number of pods (alternative to --stateful-set)")
      ->range(1, kPodsMax);
  command
      ->add_option("--voters", a->run.pod.voters,
                   "number of voting pods; the remaining pods are observers (default 0: all pods vote)")
      ->range(0, kPodsMax);
  command->add_option("--name", a->name, "pod name, ending in its ordinal (default: the host name)")
      ->value_name("NAME");
  command->add_option("--config,-c", a->run.settings.file, "TOML file with additional settings")->value_name("FILE");
  command->add_option("--cell", a->run.settings.cell, "name of the cell (default conclave)")->value_name("NAME");
  command->add_option("--incarnation", a->run.settings.incarnation, "new cluster ID (incarnation) after a restore")
      ->value_name("HEX");
  command->add_option("--data", a->run.settings.data_directory, "data directory (default /var/lib/conclave/data)")
      ->value_name("DIR");
  command->add_flag("--own-address-only", a->run.pod.own_address_only, "listen only on this pod's own address");
  command->add_flag("--etcd", a->run.settings.serves_etcd,
                    "serve the etcd v3 API on port 2379, with TLS if --tls-ca is given");
  command->add_option("--stop-timeout", a->stop_timeout, "maximum wait for a safe shutdown after SIGTERM (default 45s)")
      ->unit(settings::kSeconds)
      ->range(0, 86'400);
  command->add_option("--service-account", a->account, "service account directory (default: as mounted by Kubernetes)")
      ->value_name("DIR");
  add_run_directory(command, a);
  add_tls_options(command, &a->tls);
  // A pod both serves and connects with its certificate, so these are not only a client's.
  command->find("--tls-ca")->help = "use TLS for clients and replicas, with these CA certificates";
  command->find("--client-cert")->help = "this replica's certificate, for accepting and opening connections";
  for (Option* option : {command->find("--client-cert"), command->find("--client-key")})
    option->names = std::exchange(option->aliases, {});
  command->footer = "Exit codes: those of conclave server, or 128 plus the signal that killed it.";
  command->example = "--hosts 'cell-{}.cell' --replicas 3 --password-file secret";
  command->run = [=] {
    auto run = read_run(*a);
    return run ? run_pod(*std::move(run)) : refuse(run.error());
  };
}

void add_probe(CommandLine* pod, const char* name, const char* what, Probe probe) {
  CommandLine* command = pod->add_subcommand(name, what);
  auto* a = command->make<PodArguments>();
  command
      ->add_option("--http", a->http,
                   "HTTP address to probe if `pod run` did not start the server (default 127.0.0.1:8080)")
      ->value_name("HOST[:PORT]");
  add_run_directory(command, a);
  add_json_option(command);
  command->footer = "Exit codes: 0 probe passed; 1 probe failed; 2 bad arguments.";
  command->run = [=] {
    constexpr uint16_t kHttpPort = 8080;
    const auto http = one_address("--http", a->http, kHttpPort);
    return http ? run_probe(probe, a->run.run_directory, *http) : refuse(http.error());
  };
}

}  // namespace

void declare_pod(CommandLine* pod) {
  pod->footer = "docs/operate/containers.md describes the container image and Helm chart that use `conclave pod`.";
  add_run(pod);
  add_probe(pod, "ready", "readiness probe: check that the replica is a member, has caught up and serves clients",
            Probe::ready);
  add_probe(pod, "alive", "liveness probe: check that the server responds", Probe::alive);

  CommandLine* command =
      pod->add_subcommand("take-over", "replace a ZooKeeper server deployed by Bitnami's Helm chart");
  auto* a = command->make<PodArguments>();
  command
      ->add_option("--zookeeper-data", a->zookeeper_data,
                   "dataDir, unless zoo.cfg is mounted (default /bitnami/zookeeper/data)")
      ->value_name("DIR");
  add_run_directory(command, a);
  command->footer =
      "The command reads the environment variables ZOO_* and JVMFLAGS. Exit codes: those of conclave migrate join.";
  command->run = [=] { return take_over(*a); };
}

}  // namespace conclave::cli
