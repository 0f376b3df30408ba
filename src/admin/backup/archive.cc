#include "admin/backup/archive.h"

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "admin/backup/core/archive.h"
#include "admin/backup/source/source.h"
#include "admin/backup/staleness.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "process/periodic.h"
#include "process/process.h"

namespace conclave::cli {
namespace {

constexpr std::chrono::milliseconds kRetryPause{200};
constexpr int kRetriesMax = 10;
constexpr std::chrono::minutes kOutageMax{10};  // with --every: time to replace a disk and to catch up

bool is_permanent(const Error& error) {
  return error.kind == ErrorKind::invalid_argument || error.kind == ErrorKind::unsupported ||
         error.kind == ErrorKind::no_space;
}

// The directory is opened for each round, because its disk may have been replaced. A stopped replica must be able to
// start meanwhile.
Result<Source> open_replica(const ArchiveOptions& options) {
  auto source = Source::open(options.from, options.journal);
  if (!source) return source;
  source->unlock();
  if (const auto why = why_replaced(*source)) {
    return fail(ErrorKind::invalid_argument,
                *why + ". The archive is unchanged; start a new archive from the data directory of the new cell");
  }
  return source;
}

Result<std::unique_ptr<os::Files>> open_archive(const ArchiveOptions& options) {
  auto files = os::Files::open_directory(options.to);
  if (!files) return files;
  std::error_code ignored;
  if (backup::is_data_directory(**files) || std::filesystem::equivalent(options.to, options.from, ignored)) {
    return fail(ErrorKind::invalid_argument, options.to +
                                                 ": the archive needs its own directory, but this path is a replica's "
                                                 "data directory or the directory given with --from");
  }
  if (auto locked = (*files)->lock(); !locked) return std::unexpected(locked.error());
  return files;
}

class Archiver {
 public:
  Archiver(const ArchiveOptions& options, env::Files& files) : options_(options), archive_(files) {}

  Result<> run_once() {
    auto done = round();
    for (int attempt = 1; !done && !is_permanent(done.error()) && attempt < kRetriesMax; ++attempt) {
      std::this_thread::sleep_for(kRetryPause);
      done = round();
    }
    return done;
  }

  int serve() {
    process::Process process("archive", options_.process);
    if (const auto started = process.start(); !started) return exit_status(started);
    auto last_success = std::chrono::steady_clock::now();
    const auto work = [&]() -> process::Round {
      const auto done = run_once();
      const auto now = std::chrono::steady_clock::now();
      if (done) {
        last_success = now;
        return {.problem = warning_.value_or("")};
      }
      if (is_permanent(done.error()) || now - last_success > kOutageMax)
        return {.problem = done.error().message, .exit_code = exit_status(done)};
      warn_once(fmt::format("{}. Retrying for up to {} minutes", done.error().message, kOutageMax.count()));
      return {.problem = done.error().message};
    };
    return run_periodically(process, options_.every, work).value_or(0);
  }

 private:
  Result<> round() {
    const auto source = open_replica(options_);
    if (!source) return std::unexpected(source.error());
    source->yield_to_replica();
    const auto update = archive_.update({source->data(), source->journal()});
    if (!update) return fail(update.error().kind, options_.to + ": " + update.error().message);
    for (const backup::ArchiveUpdate::Gap& gap : update->gaps) {
      warn(
          fmt::format("the archive has a gap: the replica does not have the log entries {} to {}, so the archive "
                      "continues from a snapshot. `conclave backup verify` lists the times that can be restored",
                      gap.first.value, gap.last.value));
    }
    if (update->bytes > 0) print_note("archived {} bytes\n", update->bytes);
    if (update->bytes > 0 || options_.every == Duration())
      print_json_result(JsonObject().number("bytes", update->bytes).number("gaps", update->gaps.size()));
    // Not permanent: `member replace` removes a replica and adds it again.
    if (update->source_removed) {
      return fail(ErrorKind::unavailable,
                  removed_replica_text(*source) +
                      ". Run the archiver on the data directory of a current member of the cell instead");
    }
    warn_once(why_maybe_stale(*source));
    return {};
  }

  static void warn(const std::string& text) { print_error("conclave backup archive: warning: {}\n", text); }
  void warn_once(std::optional<std::string> text) {
    if (text && text != warning_) warn(*text);
    warning_ = std::move(text);
  }

  const ArchiveOptions& options_;
  backup::Archive archive_;
  std::optional<std::string> warning_;  // of the previous round
};

}  // namespace

int run_archive(const ArchiveOptions& options) {
  const auto source = open_replica(options);
  if (!source) return refuse(source.error(), kExitFailed);
  const auto files = open_archive(options);
  if (!files) return refuse(files.error(), kExitFailed);
  Archiver archiver(options, **files);
  if (options.every > Duration()) return archiver.serve();
  source->wait_until_written();
  return exit_status(archiver.run_once());
}

}  // namespace conclave::cli
