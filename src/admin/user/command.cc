#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <string>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "admin/subtree/text_file.h"
#include "base/printing/json.h"
#include "cli/command/command_line.h"
#include "cli/command/print_text.h"
#include "cli/options/common_options.h"
#include "cli/options/passwords.h"
#include "os/clock.h"
#include "security/login/accounts.h"
#include "server/login/accounts_file.h"

namespace conclave::cli {
namespace {

constexpr int kDone = 0;
constexpr int kNotDone = 1;

struct UserArguments {
  std::string file;
  std::string name;
  bool json = false;
};

struct AccountFile {
  std::string text;
  login::Accounts accounts;
  struct stat found{};  // st_nlink is 0: there is none yet
};

Result<AccountFile> read_accounts(const std::string& path, bool may_be_missing) {
  AccountFile file;
  if (::stat(path.c_str(), &file.found) != 0) {
    if (errno == ENOENT && may_be_missing) return file;
    return fail(ErrorKind::io, fmt::format("{} cannot be read: {}", path, std::strerror(errno)));
  }
  auto text = server::read_accounts_text(path);
  if (!text) return std::unexpected(text.error());
  auto accounts = login::Accounts::read(*text);
  if (!accounts) return fail(accounts.error().kind, fmt::format("{}: {}", path, accounts.error().message));
  file.text = *std::move(text);
  file.accounts = *std::move(accounts);
  return file;
}

// Who could read the file can read the new one: a server may not run as who changes it.
Result<> write_accounts(const std::string& path, const AccountFile& before, const std::string& text) {
  auto written = write_whole(path, [&](FILE* out) { (void)std::fwrite(text.data(), 1, text.size(), out); });
  if (!written || before.found.st_nlink == 0) return written;
  if (::chown(path.c_str(), before.found.st_uid, before.found.st_gid) == 0) return {};
  return fail(ErrorKind::io, fmt::format("{} was written, but its previous owner could not be restored: {}", path,
                                         std::strerror(errno)));
}

int add_user(const UserArguments& arguments) {
  if (auto good = login::check_user_name(arguments.name); !good) return refuse(good.error());
  const auto file = read_accounts(arguments.file, true);
  if (!file) return refuse(file.error());
  const auto password = ask_password(arguments.name, true);
  if (!password) return refuse(password.error(), kNotDone);
  const auto hash = login::PasswordHash::make(*password, os::Entropy().bytes(login::PasswordHash::kSaltBytes));
  if (!hash) return refuse(hash.error(), kNotDone);
  const std::string text = login::with_account(file->text, arguments.name, &*hash);
  if (auto written = write_accounts(arguments.file, *file, text); !written) {
    return refuse(written.error(), kNotDone);
  }
  const bool is_new = file->accounts.mark_of(arguments.name).empty();
  print_note("{} {}\n", arguments.name, is_new ? "has been added" : "has a new password");
  print_json_result(JsonObject().text("user", arguments.name).text("result", is_new ? "added" : "changed"));
  return kDone;
}

int remove_user(const UserArguments& arguments) {
  const auto file = read_accounts(arguments.file, false);
  if (!file) return refuse(file.error());
  if (file->accounts.mark_of(arguments.name).empty()) {
    return refuse(fmt::format("{}: there is no user {}", arguments.file, arguments.name), kNotDone);
  }
  const std::string text = login::with_account(file->text, arguments.name, nullptr);
  if (auto written = write_accounts(arguments.file, *file, text); !written) {
    return refuse(written.error(), kNotDone);
  }
  print_note("{} has been removed\n", arguments.name);
  print_json_result(JsonObject().text("user", arguments.name).text("result", "removed"));
  return kDone;
}

int list_users(const UserArguments& arguments) {
  const auto file = read_accounts(arguments.file, false);
  if (!file) return refuse(file.error());
  std::string out;
  for (const std::string& name : file->accounts.names()) {
    out += arguments.json ? (out.empty() ? "[" : ",") + json_string(name) : name + '\n';
  }
  if (arguments.json) out += out.empty() ? "[]\n" : "]\n";
  print_text(stdout, out);
  return kDone;
}

}  // namespace

void declare_user(CommandLine* user) {
  auto* arguments = user->make<UserArguments>();
  const auto add = [&](const char* name, const char* what, int (*run)(const UserArguments&)) {
    CommandLine* command = user->add_subcommand(name, what);
    command
        ->add_option(
            "--file", arguments->file,
            "path of the users file; every replica needs a copy, readable only by the account that runs the server")
        ->required()
        ->value_name("FILE");
    command->example = "--file /etc/conclave/users";
    command->footer = "Exit codes: 0 done; 1 failed; 2 bad arguments or file.";
    command->run = [=] { return run(*arguments); };
    return command;
  };
  for (CommandLine* command : {add("add", "add a user or change a password, read from standard input", add_user),
                               add("remove", "remove a user", remove_user)}) {
    command->add_option("name", arguments->name, "name of the user")->required()->value_name("USER");
    add_json_option(command);
    command->example += " jane";
  }
  add_json_option(add("list", "list the users", list_users), &arguments->json);
}

}  // namespace conclave::cli
