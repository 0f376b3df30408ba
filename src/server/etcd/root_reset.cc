#include "server/etcd/root_reset.h"

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "base/log.h"
#include "process/watched_files.h"
#include "server/login/accounts_file.h"
#include "state/keys/users.h"

namespace conclave::server {
namespace {

// Returns the hash to submit, or an empty string if there is none. Deletes a file that has the hash `decided`.
Result<std::string> take_root_hash(const std::string& path, const std::string& decided) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return std::string();
  const auto accounts = read_accounts(path);
  if (!accounts) return std::unexpected(accounts.error());
  std::string hash = (*accounts)->mark_of(keys::kRoot);
  if (hash.empty() || (*accounts)->size() != 1) {
    return fail(ErrorKind::invalid_argument, path + " must contain the user root and no other user");
  }
  if (hash != decided) return hash;
  std::filesystem::remove(path, error);
  if (error)
    return fail(ErrorKind::io, "cannot delete " + path +
                                   ", so the next restart will reset the etcd root password again: " + error.message());
  return std::string();
}

}  // namespace

RootReset::RootReset(const std::string& data_directory, env::Executor& executor, env::Worker& worker,
                     frontend::etcd::Server& server)
    : path_(data_directory + "/etcd-root-password"), executor_(executor), worker_(worker), server_(server) {
  retry("");
}

void RootReset::look() {
  const auto found = std::make_shared<Result<std::string>>();
  worker_.submit([found, path = path_, decided = decided_] { *found = take_root_hash(path, decided); },
                 alive_.guard([this, found] {
                   if (!*found) return retry(found->error().message);
                   (*found)->empty() ? retry("") : submit(**found);
                 }));
}

void RootReset::submit(const std::string& hash) {
  server_.reset_root_password(hash, [this, hash](const Result<>& done) {
    if (!done && done.error().kind == ErrorKind::unavailable) return retry(done.error().message);
    if (done) {
      log::warning("etcd", "the etcd root password was reset", {{"file", path_}});
    } else {
      log::error("etcd", "the etcd root password was not reset", {{"file", path_}, {"reason", done.error().message}});
    }
    decided_ = hash;
    look();
  });
}

void RootReset::retry(const std::string& problem) {
  if (std::exchange(problem_, problem) != problem && !problem.empty()) {
    log::error("etcd", "cannot reset the etcd root password; retrying", {{"reason", problem}});
  }
  timer_ = executor_.schedule(process::kLookEvery, [this] { look(); });
}

}  // namespace conclave::server
