#include "admin/backup/scheduled/newest.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <functional>
#include <memory>
#include <utility>

#include "admin/backup/scheduled/retention.h"
#include "admin/backup/source/source.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

// Returns the newest first.
std::vector<backup::Stored> stored_in(const fs::path& directory) {
  std::vector<backup::Stored> stored;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (const auto one = backup::parse_stored(at->path().filename().string())) stored.push_back(*one);
  }
  std::ranges::sort(stored, std::greater());
  return stored;
}

Result<fs::path> directory_of_cell(const fs::path& directory, env::Files& files) {
  const auto names = files.list("");
  if (!names) return std::unexpected(names.error());
  std::vector<std::string> cells;
  fs::path found;
  for (const std::string& name : *names) {
    const auto stored = stored_in(directory / name);
    if (stored.empty()) continue;
    found = directory / name;
    cells.push_back(fmt::format("  {} (newest: {})", found.string(), stored.front().name()));
  }
  if (const auto own = stored_in(directory); !own.empty()) {
    if (cells.empty()) return directory;
    return fail(ErrorKind::invalid_argument,
                fmt::format("{} has {}, and also directories with other backups. Name the file or one of these:\n{}",
                            directory.string(), own.front().name(), fmt::join(cells, "\n")));
  }
  if (cells.size() == 1) return found;
  if (cells.empty()) {
    return fail(ErrorKind::not_found, directory.string() +
                                          ": this is a directory without readable scheduled backups, and not an "
                                          "archive. To restore a backup that was saved by hand, name its file");
  }
  return fail(ErrorKind::invalid_argument,
              fmt::format("{} has the backups of several cells. Name one of these directories:\n{}", directory.string(),
                          fmt::join(cells, "\n")));
}

Result<Source> open_archive(const std::string& path) {
  auto source = Source::open(path, "");
  if (source) source->unlock();
  return source;
}

class NewestSearch {
 public:
  void add_archive(const std::string& path) {
    const auto source = open_archive(path);
    const auto history = source ? source->history(backup::CheckSnapshots::needed) : std::unexpected(source.error());
    if (!history) return damage_.push_back(history.error().message);
    for (const std::string& damage : history->damage) damage_.push_back(fmt::format("{}: {}", path, damage));
    if (!history->complete)
      damage_.push_back(path + ": the log has a gap, and the entries after it cannot be restored");
    if (!history->spans.empty()) consider(path, history->spans.back().last, /*is_archive=*/true);
  }

  void add_backup(const fs::path& path) {
    const auto files = open_existing_directory(path.parent_path());
    const auto state = files ? backup::verify_state(**files, path.filename()) : std::unexpected(files.error());
    if (!state) return damage_.push_back(fmt::format("{}: {}", path.string(), state.error().message));
    consider(path, state->meta.zxid, /*is_archive=*/false);
  }

  bool has_state() const { return !path_.empty(); }
  std::vector<std::string>& damage() { return damage_; }

  Result<NewestState> result() && {
    if (!has_state())
      return fail(ErrorKind::corrupt, fmt::format("nothing can be restored\n  {}", fmt::join(damage_, "\n  ")));
    return NewestState{std::move(path_), is_archive_, zxid_, std::move(damage_)};
  }

 private:
  void consider(const std::string& path, Zxid zxid, bool is_archive) {
    if (has_state() && zxid <= zxid_) return;
    path_ = path;
    zxid_ = zxid;
    is_archive_ = is_archive;
  }

  std::string path_;
  Zxid zxid_;
  bool is_archive_ = false;
  std::vector<std::string> damage_;
};

}  // namespace

Result<backup::HeldState> NewestState::load() const {
  if (is_archive) {
    const auto source = open_archive(path);
    return source ? source->read_at({.zxid_max = zxid}) : std::unexpected(source.error());
  }
  const auto files = open_existing_directory(fs::path(path).parent_path());
  if (!files) return std::unexpected(files.error());
  auto service = std::make_unique<state::Service>();
  const auto meta = backup::load_state(**files, fs::path(path).filename(), *service);
  if (!meta) return std::unexpected(meta.error());
  return backup::HeldState{.service = std::move(service), .at = *meta, .promised = meta->ballot};
}

Result<NewestState> find_newest_state(const std::string& directory) {
  const auto files = open_existing_directory(directory);
  if (!files) return std::unexpected(files.error());
  if (backup::is_data_directory(**files)) {
    return fail(
        ErrorKind::invalid_argument,
        directory +
            ": this is a directory with a replica's data. Use conclave recover, or conclave backup save --from");
  }
  NewestSearch search;
  if ((*files)->exists(storage::kJournalDirectory).value_or(false)) {
    search.add_archive(directory);
    return std::move(search).result();
  }
  const auto cell = directory_of_cell(directory, **files);
  if (!cell) return std::unexpected(cell.error());
  // A new archive overlaps the previous one, which can therefore end a moment later. Damage to older files does not
  // matter if the newest one is intact.
  const std::vector<backup::Stored> stored = stored_in(*cell);
  bool is_newest_intact = false;
  for (const backup::Stored& one : stored) {
    if (one.is_archive) search.add_archive(*cell / one.name());
    if (!one.is_archive && !is_newest_intact) search.add_backup(*cell / one.name());
    if (one == stored.front()) {
      is_newest_intact = search.has_state() && search.damage().empty();
    } else if (one.is_archive && search.has_state()) {
      break;
    }
  }
  if (is_newest_intact && stored.front().is_archive) search.damage().clear();
  if (!stored.front().is_archive) {
    search.damage().push_back((*cell / stored.front().name()).string() + ": the archive after this backup is missing");
  }
  return std::move(search).result();
}

bool is_followed(const std::string& file) {
  std::error_code ignored;
  const fs::path path = fs::canonical(file, ignored);
  const auto own = backup::parse_stored(path.filename().string());
  const auto is_later = [&own](const backup::Stored& other) {
    return (other.is_archive && !own->is_archive) || other > *own;
  };
  return own && std::ranges::any_of(stored_in(path.parent_path()), is_later);
}

}  // namespace conclave::cli
