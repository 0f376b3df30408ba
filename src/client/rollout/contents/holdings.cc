#include "client/rollout/contents/holdings.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "client/rollout/text.h"

namespace conclave::rollout {
namespace {

constexpr Duration kTellEvery = Duration::seconds(5);
constexpr Duration kStalled = Duration::seconds(5);

// While a content is fetched its files grow, but none may disappear: libtorrent would create it again, and still count
// the pieces that it had.
bool lost_a_file(const Store::Stamp& before, const Store::Stamp& after) {
  return !std::ranges::equal(before, after, [](const auto& old, const auto& now) {
    return !old || (now && now->inode == old->inode && now->created_ns == old->created_ns);
  });
}

}  // namespace

Result<std::unique_ptr<Holdings>> Holdings::open(Context& context, Parts parts, std::function<void()> changed) {
  std::unique_ptr<Holdings> holdings(new Holdings(context, parts, std::move(changed)));
  auto transfers = parts.start_transfers([raw = holdings.get()] { raw->on_progress(); });
  if (!transfers) return std::unexpected(std::move(transfers.error()));
  holdings->transfers_ = *std::move(transfers);
  return holdings;
}

Holdings::Holdings(Context& context, Parts& parts, std::function<void()> changed)
    : context_(context), store_(std::move(parts.files)), changed_(std::move(changed)), disk_(std::move(parts.worker)) {
  disk_->submit([this] { store_.delete_removed(); }, [] {});
}

std::set<std::string> Holdings::ids() const {
  std::set<std::string> ids;
  for (const auto& [id, held] : held_) ids.insert(id);
  return ids;
}

void Holdings::fetch(const std::string& version, const std::shared_ptr<const Manifest>& manifest) {
  if (!holds(manifest->id)) {
    if (const auto added = store_.add(*manifest); !added) {
      return context_.problem(manifest->id, fmt::format("{}: {}", version, added.error().message));
    }
    const Instant now = context_.now();
    held_[manifest->id] = {.version = version,
                           .manifest = manifest,
                           .begun = now,
                           .told = now,
                           .number = ++attempts_,
                           .stamp = store_.stamp(*manifest)};
    context_.tell("fetching", version,
                  fmt::format("fetching {}: {}, {}", version, manifest->name, size_text(manifest->size)));
  }
  transfers_->fetch(*manifest, store_.folder_of(manifest->id));
}

void Holdings::release(const std::string& id) {
  transfers_->remove(id);
  held_.erase(id);
  context_.problem(id, "");
}

void Holdings::remove(const std::string& id) {
  if (holds(id)) release(id);
  if (const auto removed = store_.remove(id); !removed) return context_.problem(id, removed.error().message);
  context_.tell("removed", "", "removed " + store_.folder_of(id));
  disk_->submit([this] { store_.delete_removed(); }, [] {});
}

void Holdings::repair(const std::string& id) {
  const Held held = held_.at(id);
  release(held.manifest->id);
  fetch(held.version, held.manifest);
}

bool Holdings::repair_if_changed(const std::string& id) {
  Held& held = held_.at(id);
  Store::Stamp stamp = store_.stamp(*held.manifest);
  if (held.state == State::ready ? stamp == held.stamp : !lost_a_file(held.stamp, stamp)) {
    held.stamp = std::move(stamp);
    return false;
  }
  context_.complain(fmt::format("files of version {} in {} were changed or deleted; verifying them again", version(id),
                                store_.folder_of(id)));
  repair(id);
  return true;
}

void Holdings::on_progress() {
  if (!held_.empty()) {
    const auto next = held_.upper_bound(last_checked_);
    last_checked_ = (next == held_.end() ? held_.begin() : next)->first;
    repair_if_changed(last_checked_);
  }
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
    const std::string why = progress.problem.empty() ? "no download source has the missing data" : progress.problem;
    return context_.problem(held.manifest->id, fmt::format("{} has stalled at {}: {}", held.version, state, why));
  }
  if (progress.done > 0) context_.problem(held.manifest->id, "");
  const Instant now = context_.now();
  if (now - held.told < kTellEvery) return;
  held.told = now;
  context_.tell("progress", held.version, fmt::format("{}: {}, {} peers", held.version, state, progress.peers));
}

void Holdings::seal(Held& held) {
  held.state = State::sealing;
  context_.tell(
      "fetched", held.version,
      fmt::format("{} is complete and verified, after {}", held.version, time_text(context_.now() - held.begun)));
  const auto sealed = std::make_shared<Result<Store::Stamp>>();
  disk_->submit([this, manifest = held.manifest, sealed] { *sealed = store_.seal(*manifest); },
                alive_.guard([this, id = held.manifest->id, number = held.number, sealed] {
                  const auto found = held_.find(id);
                  if (found == held_.end() || found->second.number != number) return;  // it was released meanwhile
                  on_sealed(found->second, std::move(*sealed));
                }));
}

void Holdings::on_sealed(Held& held, Result<Store::Stamp> stamp) {
  const std::string id = held.manifest->id;
  if (!stamp) {
    // What the disk has is unknown now. The next fetch() checks it again.
    release(id);
    return context_.problem(id, stamp.error().message);
  }
  if (lost_a_file(held.stamp, *stamp)) return repair(id);
  context_.problem(id, "");
  held.state = State::ready;
  held.stamp = *std::move(stamp);
  changed_();
}

}  // namespace conclave::rollout
