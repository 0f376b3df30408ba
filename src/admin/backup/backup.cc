#include "admin/backup/backup.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "admin/backup/beside.h"
#include "admin/backup/contents.h"
#include "admin/backup/history.h"
#include "admin/backup/new_cell.h"
#include "admin/backup/progress.h"
#include "admin/backup/scheduled/newest.h"
#include "admin/backup/scheduled/retention.h"
#include "admin/backup/source/fresh_snapshot.h"
#include "admin/backup/staleness.h"
#include "base/codec/text.h"
#include "base/crypto/cell_uid.h"
#include "base/printing/json.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "os/clock.h"
#include "os/log/log_line.h"
#include "storage/inspect.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

// A file that is there, and the directory that it is in.
struct Place {
  std::unique_ptr<os::Files> files;
  std::string name;
};

Result<Place> find(const std::string& file) {
  std::error_code error;
  const fs::file_status status = fs::status(file, error);
  if (status.type() == fs::file_type::not_found) return fail(ErrorKind::not_found, file + ": there is no such file");
  if (status.type() != fs::file_type::regular) return fail(ErrorKind::invalid_argument, file + ": not a regular file");
  if (fs::file_size(file, error) == 0) return fail(ErrorKind::corrupt, file + ": the file is empty");
  const fs::path full = fs::canonical(file, error);
  if (error) return fail(ErrorKind::io, file + ": " + error.message());
  auto files = os::Files::open_directory(full.parent_path().string());
  if (!files) return std::unexpected(files.error());
  return Place{.files = *std::move(files), .name = full.filename().string()};
}

// Calls `read(files, name)` if the file is a backup.
template <class Read>
auto read_backup(const std::string& file, const Read& read) -> std::invoke_result_t<Read, env::Files&, std::string> {
  const auto place = find(file);
  if (!place) return std::unexpected(place.error());
  if (const auto meta = storage::read_snapshot_meta(*place->files, place->name); !meta) {
    const bool is_other = meta.error().kind == ErrorKind::corrupt;
    return fail(meta.error().kind,
                file + ": " + (is_other ? "the file is not a backup, or its header is damaged" : meta.error().message));
  }
  auto state = read(*place->files, place->name);
  if (!state) return fail(state.error().kind, file + ": damaged: " + state.error().message);
  return state;
}

// What every command says of a backup in JSON.
std::string meta_json(const std::string& file, const storage::SnapshotMeta& meta, uint64_t bytes) {
  return fmt::format(R"("file":{},"transaction":"{:#x}","taken":"{}","bytes":{})", json_string(file), meta.zxid.value,
                     os::format_utc(meta.taken_ms), bytes);
}

Result<Beside> begin_file(const std::string& file) {
  std::error_code error;
  if (!fs::is_directory(file, error) && !file.ends_with('/')) return Beside::begin(file);
  return fail(ErrorKind::invalid_argument, fmt::format("{}: this is a directory: give a file name, such as {}", file,
                                                       (fs::path(file) / "2026-12-21.backup").string()));
}

Result<> save_from_cell(const SaveOptions& options) {
  auto beside = begin_file(options.file);
  if (!beside) return std::unexpected(beside.error());
  auto files = os::Files::open_directory(beside->directory());
  if (!files) return std::unexpected(files.error());
  const auto got = download_backup(options.cell, **files, "state");
  if (!got) return std::unexpected(got.error());
  if (auto done = beside->finish(beside->directory() + "/state"); !done) return done;
  const std::string server = env::to_string(got->server);
  if (options.json) {
    fmt::print("{{{},\"server\":{}}}\n", meta_json(options.file, got->file.meta, got->file.file_bytes),
               json_string(server));
  } else {
    fmt::print("saved {}: transaction {:#x} of {}, {} bytes from {}\n", options.file, got->file.meta.zxid.value,
               os::format_utc(got->file.meta.taken_ms), got->file.file_bytes, server);
  }
  return {};
}

Result<backup::HeldState> read_until(const Source& source, const backup::Extent& moment, const std::string& text) {
  source.wait_until_written();
  auto held = source.read_at(moment);
  if (held || held.error().kind != ErrorKind::limit) return held;
  const auto history = source.history(backup::CheckSnapshots::needed);
  if (!history) return std::unexpected(history.error());
  return fail(
      ErrorKind::limit,
      fmt::format(
          "{} ({}). Omit --until to save the newest state, or choose a transaction or time from these ranges:\n{}",
          held.error().message, text, spans_text(*history)));
}

Result<> check_current(const Source& source, const SavedState& state, const SaveOptions& options) {
  std::error_code ignored;
  auto why = why_stale(source, state, fs::absolute(options.file, ignored).parent_path().string());
  if (why && !options.force) {
    return fail(
        ErrorKind::unavailable,
        *why + ". Nothing was saved. Back up a current member of the cell, or use --force to save this old state");
  }
  if (state.at.index == Index()) return fail(ErrorKind::not_found, options.from + ": this replica has no data yet");
  if (!why) why = why_maybe_stale(source);
  if (why) print_error("conclave backup save: warning: {}\n", *why);
  return {};
}

void print_saved(const SaveOptions& options, const storage::SnapshotMeta& meta, uint64_t bytes,
                 const std::string& contents, int64_t last_time_ms) {
  if (options.json) return fmt::print("{{{}}}\n", meta_json(options.file, meta, bytes));
  fmt::print("saved {}: {} at transaction {:#x} of {}, {} bytes\n", options.file, contents, meta.zxid.value,
             os::format_utc(last_time_ms), bytes);
}

Result<> save_by_snapshot(const Source& source, const SaveOptions& options, Beside& beside) {
  const auto identity = backup::read_identity(source.journal());
  if (!identity) return fail(ErrorKind::unsupported, identity.error().message);
  const auto state = save_fresh_snapshot(source, beside.directory(), "state", [] {});
  if (!state) return std::unexpected(state.error());
  const auto& [meta, bytes, summary] = *state;
  if (auto current = check_current(source, {meta, identity->replica, summary.membership}, options); !current) {
    return current;
  }
  if (auto done = beside.finish(beside.directory() + "/state"); !done) return done;
  print_saved(options, meta, bytes, contents_text(summary), summary.last_time_ms);
  return {};
}

Result<backup::HeldState> read_newest(const Source& source, const SaveOptions& options) {
  auto held = source.read({});
  if (!held) return held;
  if (!held->whole) {
    return fail(
        ErrorKind::corrupt,
        fmt::format("{}: log entry {} is damaged or was already discarded. Take the backup from another replica",
                    options.from, held->at.index.next().value));
  }
  const auto current = check_current(source, {held->at, held->replica, held->service->membership()}, options);
  if (!current) return std::unexpected(current.error());
  return held;
}

Result<> save_from_directory(const SaveOptions& options) {
  const auto moment = parse_moment(options.until);
  if (!moment) return std::unexpected(moment.error());
  auto beside = begin_file(options.file);
  if (!beside) return std::unexpected(beside.error());
  auto source = Source::open(options.from, options.journal);
  if (!source) return std::unexpected(source.error());
  if (!backup::is_data_directory(source->journal())) source->unlock();  // an archive may grow while it is read
  source->yield_to_replica();
  // The machine may not have the memory for a second copy of a running replica's state.
  if (options.until.empty() && source->in_use() && backup::is_data_directory(source->journal()) &&
      !backup::has_small_state(source->data(), source->journal())) {
    auto saved = save_by_snapshot(*source, options, *beside);
    if (saved || saved.error().kind != ErrorKind::unsupported) return saved;
    print_error("conclave backup save: warning: {}. Replaying its log, which needs as much memory as the replica\n",
                saved.error().message);
  }
  auto held = options.until.empty() ? read_newest(*source, options) : read_until(*source, *moment, options.until);
  if (!held) return std::unexpected(held.error());
  auto files = os::Files::open_directory(beside->directory());
  if (!files) return std::unexpected(files.error());
  held->at.taken_ms = os::Clock().wall_ms();
  const auto written = backup::write_state(**files, "state", held->at, *held->service, ProgressLines("writing"));
  if (!written) return std::unexpected(written.error());
  if (auto done = beside->finish(beside->directory() + "/state/" + written->name); !done) return done;
  print_saved(options, held->at, written->size, contents_text(*held->service), held->service->last_time_ms());
  return {};
}

// In a directory of scheduled backups, it finds the archive that a restore would use.
Result<std::string> path_to_verify(const std::string& given) {
  std::error_code error;
  if (!fs::is_directory(given, error) || fs::exists(fs::path(given) / storage::kJournalDirectory, error)) return given;
  const auto newest = find_newest_state(given);
  if (!newest && newest.error().kind == ErrorKind::not_found) return given;
  if (!newest) return std::unexpected(newest.error());
  if (!newest->damage.empty()) return fail(ErrorKind::corrupt, fmt::format("{}", fmt::join(newest->damage, "\n")));
  return newest->path;
}

Result<> verify(const std::string& file, bool json) {
  std::error_code error;
  if (fs::is_directory(file, error)) return verify_history(file, json);
  const auto state = read_backup(file, backup::verify_state);
  if (!state) return std::unexpected(state.error());
  const auto& [meta, bytes, summary] = *state;
  const std::string cell = uid_text(cell_uid(meta.cell, summary.cell_secret));
  if (json) {
    fmt::print("{{{},\"nodes\":{},\"sessions\":{}{},\"cell_identity\":\"{}\"}}\n", meta_json(file, meta, bytes),
               summary.nodes, summary.sessions, summary.keys ? fmt::format(",\"keys\":{}", *summary.keys) : "", cell);
    return {};
  }
  fmt::print("{} is whole: {} and {} sessions at transaction {:#x} of {}, taken {}\n", file, contents_text(summary),
             summary.sessions, meta.zxid.value, os::format_utc(summary.last_time_ms), os::format_utc(meta.taken_ms));
  fmt::print("cell identity: {}\n", cell);
  return {};
}

// Lists the directory, including the subdirectory that scheduled backups create for each cell.
Result<std::vector<std::string>> names_in(env::Files& files) {
  const auto own = files.list("");
  if (!own) return own;
  std::vector<std::string> names = *own;
  for (const std::string& cell : *own) {
    for (const std::string& name : files.list(cell).value_or(std::vector<std::string>())) {
      if (backup::parse_stored(name)) names.push_back(fmt::format("{}/{}", cell, name));
    }
  }
  return names;
}

Result<> list(const std::string& directory, bool json) {
  const auto files = open_existing_directory(directory);
  if (!files) return std::unexpected(files.error());
  const auto names = names_in(**files);
  if (!names) return std::unexpected(names.error());
  size_t backups = 0;
  for (const std::string& name : *names) {
    const auto meta = storage::read_snapshot_meta(**files, name);
    if (!meta) continue;  // something else
    std::error_code error;
    const uint64_t bytes = fs::file_size(fs::path(directory) / name, error);
    if (error) continue;  // it has just been removed
    const bool whole = backup::has_its_end(**files, name);
    if (json) {
      fmt::print("{}{{{},\"damaged\":{}}}", backups++ == 0 ? "[" : ",\n ", meta_json(name, *meta, bytes), !whole);
      continue;
    }
    if (backups++ == 0) fmt::print("{:<24}  {:<18}  {:>12}  {}\n", "taken", "transaction", "bytes", "file");
    fmt::print("{:<24}  {:<18}  {:>12}  {}{}\n", os::format_utc(meta->taken_ms), fmt::format("{:#x}", meta->zxid.value),
               bytes, name, whole ? "" : "  (damaged)");
  }
  if (json) {
    fmt::print("{}]\n", backups == 0 ? "[" : "");
  } else if (backups == 0) {
    fmt::print("there is no backup in {}\n", directory);
  }
  if (!json && std::ranges::any_of(*names, [](const std::string& name) { return name.ends_with(".archive"); })) {
    std::fflush(stdout);
    print_error(
        "note: the archives in {0} have later writes. To restore the newest state, run conclave backup restore {0}\n",
        directory);
  }
  return {};
}

Result<> restore_newest(const RestoreOptions& options, const WantedCell& wanted) {
  const auto newest = find_newest_state(options.file);
  if (!newest) return std::unexpected(newest.error());
  const auto loaded = newest->load();
  if (!loaded) return std::unexpected(loaded.error());
  const backup::HeldState& held = *loaded;
  const std::string point =
      fmt::format("{} (transaction {:#x})", os::format_utc(held.service->last_time_ms()), held.at.zxid.value);
  if (!newest->damage.empty() && !options.force) {
    return fail(
        ErrorKind::corrupt,
        fmt::format(
            "{}\nNothing was restored. With --force, the writes up to {} are restored, and any later ones are lost",
            fmt::join(newest->damage, "\n"), point));
  }
  for (const std::string& damage : newest->damage) print_error("conclave backup restore: warning: {}\n", damage);
  print_note("{}: {}\nRestoring all writes up to {}.\n", newest->path, contents_text(*held.service), point);
  return make_cell(wanted, *held.service, held.at, std::max(held.at.ballot, held.promised));
}

Result<> restore(const RestoreOptions& options) {
  if (auto fine = check_founders(options.founders); !fine) return fine;
  const WantedCell wanted{.directory = options.data, .founders = options.founders, .engine = options.engine};
  if (is_followed(options.file)) {
    print_error(
        "conclave backup restore: warning: the archives and backups beside this one may have later writes. To restore "
        "the newest state, name the directory that contains them\n");
  }
  if (std::error_code error; fs::is_directory(options.file, error)) return restore_newest(options, wanted);
  state::Service service;
  const auto meta = read_backup(options.file, [&service](env::Files& files, const std::string& name) {
    return backup::load_state(files, name, service);
  });
  if (!meta) return std::unexpected(meta.error());
  print_note("{}: {} at transaction {:#x} of {}\n", options.file, contents_text(service), meta->zxid.value,
             os::format_utc(service.last_time_ms()));
  return make_cell(wanted, service, *meta, meta->ballot);
}

}  // namespace

Result<backup::Extent> parse_moment(const std::string& text) {
  if (text.empty()) return backup::Extent{};
  if (text.starts_with("0x")) {
    const auto zxid = parse_hex<uint64_t>(std::string_view(text).substr(2));
    if (zxid) return backup::Extent{.zxid_max = Zxid(*zxid)};
  }
  std::tm time{};
  const char* const behind = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  const std::string_view rest = behind == nullptr ? "" : behind;
  std::optional<int64_t> ms;
  if (rest == "Z") ms = 999;  // all of that second
  if (rest.size() == 5 && rest.front() == '.' && rest.back() == 'Z') ms = parse_number<int64_t>(rest.substr(1, 3), 0);
  const int day = time.tm_mday, second = time.tm_sec;
  const int64_t seconds = timegm(&time);  // it turns 31 February into a day of March
  if (ms && time.tm_mday == day && time.tm_sec == second) return backup::Extent{.time_ms_max = seconds * 1000 + *ms};
  return fail(ErrorKind::invalid_argument,
              text + ": expected a transaction ID (such as 0x3000012a7) or a UTC time (such as 2026-12-21T04:05:06Z)");
}

int run_backup_save(const SaveOptions& options) {
  return exit_status(options.from.empty() ? save_from_cell(options) : save_from_directory(options));
}

int run_backup_verify(const std::string& file, bool json) {
  const auto path = path_to_verify(file);
  return exit_status(path ? verify(*path, json) : std::unexpected(path.error()));
}

int run_backup_list(const std::string& directory, bool json) {
  return exit_status(list(directory, json));
}

int run_backup_restore(const RestoreOptions& options) {
  return exit_status(restore(options));
}

}  // namespace conclave::cli
