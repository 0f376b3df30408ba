// `conclave etcd rollback`: asks the replica in a data directory for a rollback (rollback.h), and waits for its answer.
#include <chrono>
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

#include "admin/backup/source/source.h"
#include "base/codec/text.h"
#include "cli/command/command_line.h"
#include "os/read_file.h"
#include "server/check/check_places.h"
#include "services/etcd/rollback.h"

namespace conclave::cli {
namespace {

using takeover::Directory;
using Clock = std::chrono::steady_clock;

struct RollbackArguments {
  std::string data_dir, wal_dir;
  Duration timeout = Duration::seconds(600);
};

Result<> wait_for_answer(const Directory& directory, const std::string& number, Duration timeout) {
  const Clock::time_point deadline = Clock::now() + std::chrono::milliseconds(timeout.ms());
  const Clock::time_point first_answer_by = Clock::now() + std::chrono::seconds(30);
  std::string progress;
  for (; Clock::now() < (progress.empty() ? std::min(deadline, first_answer_by) : deadline);
       std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
    const std::string answer = os::read_whole_file(directory.replica() / takeover::kRollbackAnswerFile).value_or("");
    std::string_view lines = answer;
    const bool is_ours = take_line(&lines) == number;
    const std::string_view outcome = take_line(&lines), message = take_line(&lines);
    if (is_ours && outcome == takeover::kDone) return {};
    if (is_ours && outcome == takeover::kRefused) return fail(ErrorKind::unavailable, std::string(message));
    if (is_ours && std::exchange(progress, message) != message) print_error("{}\n", message);
    if (const auto source = Source::open(directory.replica(), ""); !source || !source->in_use()) {
      return fail(ErrorKind::unavailable, "the replica has stopped: start it, and repeat the command");
    }
  }
  if (progress.empty())
    return fail(
        ErrorKind::timed_out,
        "the member has not answered. If its log says that it waits for the others, stop it. Then repeat the command");
  return fail(
      ErrorKind::timed_out,
      fmt::format("the rollback continues, and is still {}: check the log there, and repeat the command", progress));
}

Result<std::string_view> roll_back(const RollbackArguments& arguments) {
  const Directory directory(arguments.data_dir, arguments.wal_dir);
  const auto record = directory.read_record();
  if (!record) return std::unexpected(record.error());
  if (!*record && !directory.was_rolled_back()) {
    return fail(ErrorKind::not_found,
                directory.has_replica_data()
                    ? "the replica's WAL directory is elsewhere: give the server's --wal-dir"
                    : arguments.data_dir + " has no data of a cell. If etcd's files are there, start etcd");
  }
  const auto source = Source::open(directory.replica(), "");  // It keeps a stopped replica from starting.
  if (!source) return std::unexpected(source.error());
  if (*record && !(*record)->is_cell) {
    if (source->in_use())
      return fail(ErrorKind::unavailable, "this member is still moving in: stop it, and repeat the command");
    if (auto removed = directory.remove_fence(); !removed) return std::unexpected(removed.error());
    return "This member never ran in a cell, so etcd's files are unchanged: start etcd.";
  }
  if (!source->in_use()) {
    if (!*record) return "This member is rolled back: start etcd.";
    return fail(ErrorKind::unavailable,
                "the replica is not running. Start it, because all members must end with the same keys");
  }
  const std::string number = fmt::format("{}-{}", ::getpid(), Clock::now().time_since_epoch().count());
  const std::filesystem::path request = directory.replica() / takeover::kRollbackRequestFile;
  if (auto asked = takeover::write_file(request, number); !asked) return std::unexpected(asked.error());
  const Result<> done = wait_for_answer(directory, number, arguments.timeout);
  std::error_code ignored;
  std::filesystem::remove(request, ignored);
  if (!done) return std::unexpected(done.error());
  return "All members are rolled back, and serve no clients: replace the program with etcd on each, and restart it.";
}

int run(const RollbackArguments& arguments) {
  server::become_owner(Directory(arguments.data_dir, "").replica());  // The replica must be able to read the request.
  const auto outcome = roll_back(arguments);
  if (!outcome) return refuse(outcome.error(), kExitFailed);
  print_note("{}\n", *outcome);
  print_json_result(JsonObject().text("data_dir", arguments.data_dir).boolean("rolled_back", true));
  return 0;
}

}  // namespace

void declare_etcd_rollback(CommandLine* command) {
  auto* arguments = command->make<RollbackArguments>();
  command->add_option("--data-dir", arguments->data_dir, "data directory of a member that runs on this machine")
      ->value_name("DIR")
      ->required()
      ->not_empty();
  command->add_option("--wal-dir", arguments->wal_dir, "the member's WAL directory, if it has its own")
      ->value_name("DIR");
  command->add_option("--timeout", arguments->timeout, "how long to wait for all members (default 10m)")
      ->unit(settings::kSeconds)
      ->range(1, 86'400);
  add_json_option(command);
  command->footer =
      "Run it once, on one machine, while all members of `conclave etcd server` run. The cell stops serving for good, "
      "and "
      "each member writes the current keys, leases and users into etcd's files. See docs/migrate/from-etcd.md.\nExit "
      "codes: 0 start etcd now; 1 refused, or not finished; 2 bad arguments.";
  command->example = "--data-dir /var/lib/etcd";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
