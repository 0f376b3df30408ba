#include "admin/flow/flow.h"

#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <system_error>

#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "os/files/files.h"

namespace conclave::cli {
namespace {

constexpr int kUnreadable = 2;

std::string path_of(const std::string& name) {
  return name.starts_with('/') ? name : "/flows/" + name;
}

}  // namespace

void run_flow_line(Run& run, const std::string& name) {
  const std::string path = path_of(name);
  run.service().open(path, {}, [&run, path](const chubby::Outcome<chubby::Opened>& opened) {
    if (!opened) return run.fail(path, opened.error());
    run.service().get_contents(opened->handle, [&run, path](const chubby::Outcome<chubby::Contents>& there) {
      if (!there) return run.fail(path, there.error());
      const auto record = flow::parse_record(there->contents);
      if (!record) {
        run.complain(path + ": " + record.error().message);
        return run.finish(kCellRefused);
      }
      run.print(run.json() ? line_json(path, *record) : line_text(path, *record));
      run.finish(kCellDone);
    });
  });
}

int show_history(const std::string& directory, const ReplayRange& range, bool json) {
  std::error_code error;
  if (!std::filesystem::is_directory(directory, error)) {
    const bool is_missing = !error || error == std::errc::no_such_file_or_directory;
    return refuse(directory + ": " + (is_missing ? "there is no such directory" : error.message()), kUnreadable);
  }
  const auto files = os::Files::open_directory(directory);
  if (!files) return refuse(files.error().message, kUnreadable);
  const auto history = flow::read_history(**files, Index(range.until));
  if (!history) return refuse(directory + ": " + history.error().message, kUnreadable);
  const auto command = flow::read_command(**files);
  if (!command) return refuse(command.error().message, kUnreadable);
  if (const auto there = flow::check_until(*history, Index(range.until)); !there) {
    return refuse(directory + ": " + there.error().message, kUnreadable);
  }
  std::string absolute = std::filesystem::canonical(directory, error).string();
  if (error) absolute = directory;  // as for a directory in another mount namespace, below /proc/PID/root
  print_text(stdout, json ? history_json(*history, *command, absolute, range)
                          : history_text(*history, *command, absolute, range));
  return 0;
}

}  // namespace conclave::cli
