// `conclave-swarm put`: writes the manifest, then serves the content until every seed has it.
#include <algorithm>
#include <csignal>
#include <fmt/format.h>

#include "admin/chubby/parents.h"
#include "admin/rollout/terminal.h"
#include "client/rollout/nodes.h"
#include "client/rollout/seeds.h"
#include "client/rollout/text.h"
#include "services/swarm/commands.h"

namespace conclave::cli {
namespace {

class PutCommand {
 public:
  PutCommand(CellRun& run, SwarmPutOptions options)
      : run_(run),
        options_(std::move(options)),
        node_(rollout::node_in(options_.release.directory, version())),
        terminal_(run),
        seeds_(terminal_, options_.release.directory, [this] { on_seeds(); }) {
    run_.world().on_signal({SIGINT, SIGTERM}, [this](int) {
      give_up(run_, "the upload was interrupted; run the same command again to resume");
    });
  }

 private:
  static constexpr Duration kAskEvery = Duration::millis(200);
  static constexpr Duration kTellEvery = Duration::seconds(5);

  const std::string& version() const { return options_.release.version; }
  Instant now() const { return run_.world().env().clock.now(); }

  void on_seeds() {
    if (transfers_) transfers_->set_trackers(seeds_.trackers());
    if (std::exchange(begun_, true)) return;
    const rollout::WatchedDirectory& listed = seeds_.directory();
    if (listed.error() && !listed.is_missing()) return run_.fail(listed.name(), *listed.error());
    if (options_.upload && !seeds_.addresses().empty()) {
      auto transfers = start_transfers(run_.executor(), options_.peer, [] {});
      if (!transfers) return give_up(run_, transfers.error().message);
      transfers_ = *std::move(transfers);
      transfers_->set_trackers(seeds_.trackers());
    } else if (options_.upload && options_.manifest.urls.empty()) {
      return give_up(
          run_, fmt::format("no machine would be able to fetch this version: {} has no seed. Start `conclave-swarm "
                            "seed`, or name a web server with --url; --no-upload writes the manifest anyway",
                            options_.release.directory));
    }
    make_parents(run_.service(), node_, [this](const std::expected<void, NameError>& made) {
      if (!made) return run_.fail(made.error().name, made.error().error);
      write_manifest();
    });
  }

  void write_manifest() {
    const Bytes torrent = with_trackers(
        options_.manifest, options_.trackers.empty() ? rollout::tracker_urls(seeds_.addresses()) : options_.trackers);
    run_.service().open(node_, {.mode = {.write = true}, .creation = chubby::Creation::if_missing, .contents = torrent},
                        [this, torrent](const chubby::Outcome<chubby::Opened>& opened) {
                          if (!opened) return run_.fail(node_, opened.error());
                          if (opened->created) return on_written(opened->stat);
                          replace_sources(opened->handle, torrent);
                        });
  }

  // The same content may be put again, with other web servers and trackers.
  void replace_sources(chubby::HandleId file, const Bytes& torrent) {
    run_.service().get_contents(file, [this, file, torrent](const chubby::Outcome<chubby::Contents>& there) {
      if (!there) return run_.fail(node_, there.error());
      if (const auto former = read_manifest(there->contents); !former || former->id != options_.manifest.id) {
        return give_up(run_, node_ + " already exists with different content: choose a new version name");
      }
      run_.service().set_contents(file, torrent, there->stat.content_generation,
                                  [this](const chubby::Outcome<chubby::Stat>& written) {
                                    if (!written) return run_.fail(node_, written.error());
                                    on_written(*written);
                                  });
    });
  }

  void on_written(const chubby::Stat& stat) {
    generation_ = stat.content_generation;
    const Manifest& manifest = options_.manifest;
    terminal_.tell("written", version(),
                   fmt::format("{} describes {}: {}, info hash {}", node_, manifest.name,
                               rollout::size_text(manifest.size), manifest.id));
    if (!transfers_) return run_.finish(kCellDone);
    transfers_->offer(manifest, options_.path.parent_path().string());
    progressed_ = told_ = now();
    ask_seeds();
  }

  void ask_seeds() {
    seeds_.ask(version(), [this](const rollout::Seeds::Statuses& statuses) {
      const auto lacking = std::ranges::find_if(statuses, [this](const auto& seed) {
        // A seed verifies its copy again when it sees the new manifest; until then `held` says nothing about damage.
        return !seed.second || !seed.second->held || seed.second->info_hash != options_.manifest.id ||
               seed.second->generation.value_or(generation_) < generation_;
      });
      if (!statuses.empty() && lacking == statuses.end()) {
        terminal_.tell("uploaded", version(), fmt::format("every seed has {}", version()));
        return run_.finish(kCellDone);
      }
      const rollout::Progress& progress = transfers_->progress(options_.manifest.id);
      if (std::exchange(uploaded_, progress.uploaded) != progress.uploaded) progressed_ = now();
      uint64_t verified = 0;
      for (const auto& [seed, status] : statuses) verified += status ? status->verified_bytes : 0;
      if (std::exchange(verified_, verified) != verified) progressed_ = now();
      if (now() - progressed_ >= options_.patience) {
        const std::string why =
            statuses.empty() ? "no BitTorrent seed is registered any more"
            : lacking->second
                ? fmt::format("the BitTorrent seed at {} is not downloading the published version; see that seed's log",
                              lacking->first)
                : fmt::format("the seed at {}: {}", lacking->first, lacking->second.error().message);
        return give_up(run_,
                       fmt::format("no progress for {}: {}. The manifest is kept; run the same command again to resume",
                                   rollout::time_text(options_.patience), why));
      }
      if (now() - told_ >= kTellEvery) {
        told_ = now();
        terminal_.tell("progress", version(), fmt::format("{}: {} uploaded", version(), rollout::size_text(uploaded_)));
      }
      run_.executor().schedule(kAskEvery, [this] { ask_seeds(); });
    });
  }

  CellRun& run_;
  const SwarmPutOptions options_;
  const std::string node_;
  RolloutTerminal terminal_;
  std::unique_ptr<rollout::Transfers> transfers_;  // null: nothing is uploaded
  rollout::Seeds seeds_;
  bool begun_ = false;
  uint64_t generation_ = 0;  // of the manifest's file
  uint64_t uploaded_ = 0;
  uint64_t verified_ = 0;  // bytes, at all seeds
  Instant progressed_;
  Instant told_;
};

}  // namespace

std::shared_ptr<void> start_put(CellRun& run, SwarmPutOptions options) {
  return std::make_shared<PutCommand>(run, std::move(options));
}

}  // namespace conclave::cli
