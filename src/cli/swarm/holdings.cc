#include "cli/swarm/holdings.h"

#include <fmt/format.h>

#include "cli/rollout/units.h"

namespace conclave::cli {
namespace {

constexpr Duration kTellEvery = Duration::seconds(5);
constexpr Duration kStalled = Duration::seconds(5);

}  // namespace

Result<std::unique_ptr<Holdings>> Holdings::open(CellRun& run, Report& report, const std::filesystem::path& directory,
                                                 const PeerOptions& options, std::function<void()> changed) {
  auto store = Store::open(directory);
  if (!store) return std::unexpected(std::move(store.error()));
  std::unique_ptr<Holdings> holdings(new Holdings(run, report, *std::move(store), std::move(changed)));
  auto transfers = Transfers::start(run.executor(), options, [raw = holdings.get()] { raw->on_progress(); });
  if (!transfers) return std::unexpected(std::move(transfers.error()));
  holdings->transfers_ = *std::move(transfers);
  return holdings;
}

Holdings::Holdings(CellRun& run, Report& report, Store store, std::function<void()> changed)
    : run_(run),
      report_(report),
      store_(std::move(store)),
      changed_(std::move(changed)),
      disk_(run.world().loop(), "disk") {
  disk_.submit([this] { store_.delete_removed(); }, [] {});
}

std::set<std::string> Holdings::ids() const {
  std::set<std::string> ids;
  for (const auto& [id, held] : held_) ids.insert(id);
  return ids;
}

void Holdings::fetch(const std::string& version, const std::shared_ptr<const Manifest>& manifest) {
  if (!holds(manifest->id)) {
    if (const auto added = store_.add(*manifest); !added) {
      return report_.problem(manifest->id, fmt::format("{}: {}", version, added.error().message));
    }
    const Instant now = run_.world().env().clock.now();
    held_[manifest->id] = {.version = version, .manifest = manifest, .begun = now, .told = now};
    report_.tell("fetching", version,
                 fmt::format("fetching {}: {}, {}", version, manifest->name, size_text(manifest->size)));
  }
  transfers_->fetch(*manifest, store_.folder_of(manifest->id));
}

void Holdings::release(const std::string& id) {
  transfers_->remove(id);
  held_.erase(id);
  report_.problem(id, "");
}

void Holdings::remove(const std::string& id) {
  if (holds(id)) release(id);
  if (const auto removed = store_.remove(id); !removed) return report_.problem(id, removed.error().message);
  report_.tell("removed", "", "removed " + store_.folder_of(id).string());
  disk_.submit([this] { store_.delete_removed(); }, [] {});
}

void Holdings::on_progress() {
  for (auto& [id, held] : held_) {
    if (held.state != State::fetching) continue;
    const Progress& progress = transfers_->progress(id);
    if (progress.complete) {
      seal(held);
    } else {
      tell_progress(held, progress);
    }
  }
  changed_();
}

void Holdings::tell_progress(Held& held, const Progress& progress) {
  const std::string state =
      fmt::format("{} of {}", size_text(std::min(progress.done, held.manifest->size)), size_text(held.manifest->size));
  if (progress.stalled >= kStalled) {
    const std::string why = progress.problem.empty() ? "no seed, peer or web server has the rest" : progress.problem;
    return report_.problem(held.manifest->id, fmt::format("{} has stalled at {}: {}", held.version, state, why));
  }
  const Instant now = run_.world().env().clock.now();
  if (now - held.told < kTellEvery) return;
  held.told = now;
  report_.tell("progress", held.version, fmt::format("{}: {}, {} peers", held.version, state, progress.peers));
}

void Holdings::seal(Held& held) {
  held.state = State::sealing;
  report_.tell("fetched", held.version,
               fmt::format("{} is complete and verified, after {}", held.version,
                           time_text(run_.world().env().clock.now() - held.begun)));
  const auto sealed = std::make_shared<Result<>>();
  disk_.submit([this, manifest = held.manifest, sealed] { *sealed = store_.seal(*manifest); },
               alive_.guard([this, id = held.manifest->id, begun = held.begun, sealed] {
                 const auto found = held_.find(id);
                 if (found == held_.end() || found->second.begun != begun) return;  // it was released meanwhile
                 if (!*sealed) {
                   // What the disk has is unknown now. The next fetch() checks it again.
                   release(id);
                   return report_.problem(id, sealed->error().message);
                 }
                 found->second.state = State::ready;
                 changed_();
               }));
}

}  // namespace conclave::cli
