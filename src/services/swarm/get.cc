// `conclave-swarm get`: fetches one content into a hidden store beside its destination, then renames it.
#include <csignal>
#include <fmt/format.h>

#include "admin/rollout/terminal.h"
#include "client/rollout/nodes.h"
#include "client/rollout/seeds.h"
#include "client/rollout/text.h"
#include "services/swarm/commands.h"
#include "services/swarm/directory.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

// In a directory the content gets its own name. Only a regular file that the user has named is replaced.
Result<fs::path> destination_of(const fs::path& named, const Manifest& manifest) {
  std::error_code error;
  const bool is_inside = fs::is_directory(named, error);
  if (!is_inside && !named.has_filename() && !manifest.is_directory) {
    return fail(ErrorKind::not_found, named.string() + ": there is no such directory");
  }
  fs::path path = fs::absolute(is_inside ? fs::canonical(named, error) / manifest.name : named, error);
  if (!path.has_filename()) path = path.parent_path();
  if (!fs::is_directory(path.parent_path(), error)) {
    return fail(ErrorKind::not_found, path.parent_path().string() + ": there is no such directory");
  }
  const fs::file_status there = fs::symlink_status(path, error);
  if (fs::exists(there) && (is_inside || manifest.is_directory || !fs::is_regular_file(there))) {
    return fail(ErrorKind::already_exists, path.string() + " already exists and will not be overwritten");
  }
  return path;
}

class GetCommand {
 public:
  GetCommand(CellRun& run, GetOptions options)
      : run_(run),
        options_(std::move(options)),
        terminal_(run),
        file_(terminal_, rollout::node_in(options_.release.directory, options_.release.version), [this] { on_cell(); }),
        seeds_(terminal_, options_.release.directory, [this] { on_cell(); }) {
    run_.world().on_signal({SIGINT, SIGTERM}, [this](int) { give_up(run_, "interrupted" + what_stays()); });
    terminal_.outlive_sessions([this] { seeds_.directory().look(); });
  }

 private:
  void on_cell() {
    if (holdings_) return holdings_->transfers().set_trackers(seeds_.trackers());
    if (run_.finished() || !file_.was_read() || !seeds_.directory().was_read()) return;
    if (file_.error()) return run_.fail(file_.name(), *file_.error());
    auto manifest = read_manifest(file_.value()->contents);
    if (!manifest) return give_up(run_, fmt::format("{}: {}", file_.name(), manifest.error().message));
    if (seeds_.trackers().empty() && manifest->urls.empty() && manifest->trackers.empty()) {
      return give_up(
          run_,
          file_.name() +
              " cannot be downloaded: no BitTorrent seed is running, and the version's manifest has no download URL");
    }
    manifest_ = std::make_shared<const Manifest>(*std::move(manifest));
    const auto destination = destination_of(options_.path, *manifest_);
    if (!destination) return give_up(run_, destination.error().message);
    destination_ = *destination;

    auto parts = open_directory(run_, store_path(), options_.peer);
    if (!parts) return give_up(run_, parts.error().message);
    auto holdings = rollout::Holdings::open(terminal_, *std::move(parts), [this] { on_progress(); });
    if (!holdings) return give_up(run_, holdings.error().message);
    holdings_ = *std::move(holdings);
    holdings_->transfers().set_trackers(seeds_.trackers());
    holdings_->fetch(options_.release.version, manifest_);
  }

  void on_progress() {
    if (run_.finished()) return;
    const std::string& id = manifest_->id;
    if (!holdings_->holds(id)) return run_.finish(kCellRefused);  // the reason has been reported
    if (holdings_->is_ready(id)) return put_in_place();
    const rollout::Progress& progress = holdings_->transfers().progress(id);
    if (progress.complete || progress.stalled < options_.patience) return;
    give_up(run_, fmt::format("no progress for {}{}{}{}", rollout::time_text(options_.patience),
                              progress.problem.empty() ? "" : ": ", progress.problem, what_stays()));
  }

  void put_in_place() {
    holdings_->release(manifest_->id);
    std::error_code error;
    fs::rename(holdings_->store().path_of(*manifest_), destination_, error);
    if (error) return give_up(run_, fmt::format("{}: {}{}", destination_.string(), error.message(), what_stays()));
    fs::remove_all(store_path(), error);
    if (const auto synced = sync_directory(destination_.parent_path()); !synced) {
      return give_up(run_, synced.error().message);
    }
    terminal_.tell("saved", options_.release.version, "saved as " + destination_.string());
    run_.finish(kCellDone);
  }

  fs::path store_path() const {
    return destination_.parent_path() / fmt::format(".{}.conclave-swarm", destination_.filename().string());
  }
  std::string what_stays() const {
    return holdings_ ? fmt::format(". Run the same command again to resume from the data in {}", store_path().string())
                     : "";
  }

  CellRun& run_;
  const GetOptions options_;
  RolloutTerminal terminal_;
  rollout::WatchedFile file_;
  rollout::Seeds seeds_;
  std::shared_ptr<const Manifest> manifest_;
  fs::path destination_;
  std::unique_ptr<rollout::Holdings> holdings_;
};

}  // namespace

std::shared_ptr<void> start_get(CellRun& run, GetOptions options) {
  return std::make_shared<GetCommand>(run, std::move(options));
}

}  // namespace conclave::cli
