#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "admin/etcd/import.h"
#include "admin/etcd/urls.h"
#include "cli/command/command_line.h"
#include "cli/options/passwords.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {
namespace {

// What is said about the source, or about the cell.
struct StoreArguments {
  std::string option;
  std::string prefix;  // of its other options
  std::string urls = {};
  TlsFiles tls = {};
  std::string user = {};
  std::string password_file = {};
  std::string file = {};
};

struct ImportArguments {
  StoreArguments source{.option = "--from", .prefix = "--from-"};
  StoreArguments cell{.option = "--to", .prefix = "--to-"};
  etcd_import::Options options;
};

Result<TlsContext> tls_of(const StoreArguments& arguments, std::optional<bool> by_scheme) {
  const bool has_authorities = !arguments.tls.authorities.empty();
  if (by_scheme == false && has_authorities) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}tls-ca needs https:// URLs", arguments.prefix));
  }
  return by_scheme == true && !has_authorities ? tls::Context::make({}) : read_tls(arguments.tls);
}

Result<std::string> password_of(const StoreArguments& arguments) {
  if (arguments.user.empty()) return {};
  if (!arguments.password_file.empty() && !arguments.user.contains(':')) {
    return read_password_file(arguments.password_file);
  }
  if (arguments.user.contains(':') || ::isatty(STDIN_FILENO) == 0) {
    return fail(
        ErrorKind::invalid_argument,
        fmt::format("{0}user takes only a user name; the password is read from the terminal or from {0}password-file",
                    arguments.prefix));
  }
  return ask_password(fmt::format("{} at {}", arguments.user, arguments.urls), false);
}

Result<etcd_import::StoreOptions> read_store(const StoreArguments& arguments) {
  if (!arguments.file.empty()) {
    return etcd_import::StoreOptions{
        .option = arguments.option, .option_prefix = arguments.prefix, .file = arguments.file};
  }
  auto urls = etcd_import::parse_urls(arguments.urls);
  if (!urls) return std::unexpected(urls.error());
  auto tls = tls_of(arguments, urls->tls);
  if (!tls) return std::unexpected(tls.error());
  auto password = password_of(arguments);
  if (!password) return std::unexpected(password.error());
  return etcd_import::StoreOptions{.option = arguments.option,
                                   .option_prefix = arguments.prefix,
                                   .servers = std::move(urls->servers),
                                   .tls = *std::move(tls),
                                   .user = arguments.user,
                                   .password = *std::move(password)};
}

etcd_import::Exit start(const ImportArguments& arguments) {
  if (arguments.source.urls.empty() && arguments.source.file.empty()) {
    refuse("--from or --from-file is required");
    return etcd_import::Exit::refused;
  }
  etcd_import::Options options = arguments.options;
  for (const auto& [given, store] : {std::pair(&arguments.source, &options.source), {&arguments.cell, &options.cell}}) {
    auto read = read_store(*given);
    if (!read) {
      refuse(fmt::format("{}: {}", given->option, read.error().message));
      return etcd_import::Exit::refused;
    }
    *store = *std::move(read);
  }
  return etcd_import::run(options);
}

void add_store_options(CommandLine* command, StoreArguments* store, const std::string& what) {
  const auto add_file = [&](const char* name, std::string& path, const std::string& help) {
    return command->add_option(store->prefix + name, path, help)->value_name("FILE");
  };
  command->add_option(store->option, store->urls, fmt::format("client URLs of {} (port 2379 if omitted)", what))
      ->value_name("URL,...");
  Option* user = command->add_option(store->prefix + "user", store->user, "user to log in as")->value_name("NAME");
  add_file("password-file", store->password_file, "read the password from this file, not a prompt")->needs(user);
  Option* authorities =
      add_file("tls-ca", store->tls.authorities, "use TLS with these CA certificates instead of the system's");
  Option* certificate =
      add_file("tls-cert", store->tls.certificate, "client certificate to present")->needs(authorities);
  add_file("tls-key", store->tls.key, "the certificate's private key, if in a separate file")->needs(certificate);
}

}  // namespace

void declare_etcd(CommandLine* etcd) {
  etcd->footer =
      "See docs/develop/etcd.md. Exit codes: 0 done; 1 failed; 2 bad arguments; 3 a server did not answer during an "
      "import; 4 the source changed during an import.";
  CommandLine* command =
      etcd->add_subcommand("import", "copy the keys, leases, users and roles of an etcd cluster or snapshot");
  command->footer =
      "Stop the clients of the source etcd cluster before the import. Keys keep their revisions and versions, and "
      "leases keep their IDs and TTLs; history is not copied, and passwords only from a snapshot. The import does not "
      "modify the source. "
      "See docs/migrate/etcd-import.md.\nExit codes: 0 done; 1 failed; 2 bad arguments, or the cell already has keys; "
      "3 "
      "the source or the cell does not answer; 4 the source changed during the import; 130 interrupted.";
  auto* arguments = command->make<ImportArguments>();
  etcd_import::Options& options = arguments->options;
  add_store_options(command, &arguments->source, "the source");
  Option* file =
      command->add_option("--from-file", arguments->source.file, "file from `etcdctl snapshot save` to import instead")
          ->value_name("FILE");
  for (const char* name : {"--from", "--from-user", "--from-tls-ca"}) file->excludes(command->find(name));
  add_store_options(command, &arguments->cell, "the cell's etcd v3 API");
  command->find("--to")->required();
  command->add_option("--prefix", options.prefix, "import only keys with this prefix, and their leases")
      ->value_name("TEXT");
  command->add_flag("--no-users", options.without_users, "do not import users and roles");
  command->add_flag("--replace", options.replace, "first delete the cell's keys; all must match --prefix, if given");
  command->add_flag("--dry-run", options.dry_run, "check the source and the cell, but change nothing");
  command->add_option("--timeout", options.patience, "how long to retry a request once connected (default 30s)")
      ->unit(settings::kSeconds)
      ->range(1, 86'400);
  add_json_option(command);
  command->example = "--from http://etcd1:2379 --to http://10.0.0.1:2379";
  command->run = [=] { return std::to_underlying(start(*arguments)); };
}

}  // namespace conclave::cli
