#include "storage/snapshots/snapshot_store.h"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "storage/snapshots/snapshot_format.h"
#include "storage/snapshots/snapshot_reader.h"
#include "storage/snapshots/snapshot_state.h"

namespace conclave::storage {
namespace {

bool newer(const SnapshotFile& a, const SnapshotFile& b) {
  return std::tuple(a.meta.index, a.meta.ballot, a.name) > std::tuple(b.meta.index, b.meta.ballot, b.name);
}

// What purge did on the worker, to be noted on the loop.
struct Purged {
  std::vector<std::string> verified, missing, removed;  // missing: put aside now, or removed by somebody
  Result<> result;
};

Result<> put_aside(const SnapshotState& state, const std::string& name) {
  if (auto ok = state.files.rename(state.path(name), state.path(corrupt_name(name))); !ok) return ok;
  return state.files.sync_directory(state.directory);
}

// Removes only once `keep` whole files, all of them newer, were seen (B34).
Result<> purge_files(const SnapshotState& state, const std::vector<SnapshotFile>& list,
                     const std::set<std::string>& valid, const std::multiset<std::string>& held, size_t keep,
                     Purged* out) {
  size_t whole = 0;
  for (const SnapshotFile& file : list) {
    const std::string path = state.path(file.name);
    if (whole >= keep) {
      if (held.contains(file.name)) continue;
      if (auto ok = state.files.remove(path); !ok && ok.error().kind != ErrorKind::not_found) return ok;
      out->removed.push_back(file.name);
      continue;
    }
    const auto there = state.files.exists(path);
    if (!there) return std::unexpected(there.error());
    if (!*there) {
      out->missing.push_back(file.name);
      continue;
    }
    if (valid.contains(file.name)) {
      ++whole;
      continue;
    }
    const auto ok = verify_snapshot(state, path, file.meta);
    if (ok) {
      out->verified.push_back(file.name);
      ++whole;
    } else if (ok.error().kind == ErrorKind::corrupt) {
      log::error("snapshot", "quarantined a corrupt snapshot: " + ok.error().message);
      if (auto renamed = put_aside(state, file.name); !renamed) return renamed;
      out->missing.push_back(file.name);
    } else {
      log::warning("snapshot", "cannot verify a snapshot: " + ok.error().message);
    }
  }
  return out->removed.empty() ? Result<>() : state.files.sync_directory(state.directory);
}

class SnapshotStoreImpl final : public SnapshotStore {
 public:
  explicit SnapshotStoreImpl(std::shared_ptr<SnapshotState> state) : state_(std::move(state)) {}

  const std::vector<SnapshotFile>& list() const override { return state_->list; }

  Result<> load(const SnapshotFile& file, const std::function<Result<>(BytesView chunk)>& feed) override {
    auto ok = verify_snapshot(*state_, state_->path(file.name), file.meta, feed);
    if (ok) state_->valid.insert(file.name);
    return ok;
  }

  NextChunk read_chunks(const SnapshotFile& file) override {
    struct Reading {
      std::string path;
      std::optional<StateChunks> chunks = {};
      Result<std::optional<Bytes>> chunk = {};

      Result<std::optional<Bytes>> next(env::Files& files) {
        if (chunks) return chunks->next();
        auto opened = StateChunks::open(files, path);
        return opened ? chunks.emplace(*std::move(opened)).next() : std::unexpected(opened.error());
      }
    };
    const auto reading = std::make_shared<Reading>(state_->path(file.name));
    const std::shared_ptr<void> closer(nullptr, [&worker = state_->worker, reading](void* /*nothing*/) {
      worker.submit([reading] { reading->chunks.reset(); }, [] {});  // Closing a file can block too.
    });
    return [this, reading, closer](auto done) {
      state_->worker.submit([state = std::shared_ptr<const SnapshotState>(state_),
                             reading] { reading->chunk = reading->next(state->files); },
                            [alive = std::weak_ptr(alive_), reading, done = std::move(done)]() mutable {
                              if (!alive.expired()) done(std::move(reading->chunk));
                            });
    };
  }

  Result<> quarantine(const SnapshotFile& file) override {
    const std::string name = file.name;  // `file` may be an element of the list
    if (auto ok = put_aside(*state_, name); !ok) return ok;
    state_->remove(name);
    return {};
  }

  void quarantine_later(const SnapshotFile& file, Task done) override {
    const std::string name = file.name;
    state_->remove(name);
    state_->worker.submit(
        [state = std::shared_ptr<const SnapshotState>(state_), name] {
          if (const auto aside = put_aside(*state, name); !aside) {
            log::warning("snapshot", "cannot quarantine a snapshot", {{"reason", aside.error().message}});
          }
        },
        std::move(done));
  }

  Result<std::unique_ptr<SnapshotWriter>> begin(const SnapshotMeta& meta, SnapshotVersion version) override {
    if (auto ok = check_cell(meta); !ok) return std::unexpected(ok.error());
    return make_snapshot_writer(state_, meta, version);
  }

  Result<std::unique_ptr<SnapshotReceiver>> receive(const SnapshotMeta& meta, uint64_t size) override {
    if (auto ok = check_cell(meta); !ok) return std::unexpected(ok.error());
    const std::string name = receiving_name(meta, size);
    if (state_->receiving.contains(name)) return fail(ErrorKind::already_exists, name + ": download already running");
    const uint64_t have = state_->received[name];
    auto receiver = make_snapshot_receiver(state_, meta, size, have <= size ? have : 0);
    remove_deserted_receptions();
    return receiver;
  }

  void read(const SnapshotFile& file, uint64_t offset, size_t size,
            std::move_only_function<void(Result<Bytes>)> done) override {
    auto result = std::make_shared<Result<Bytes>>();
    state_->worker.submit(
        [state = std::shared_ptr<const SnapshotState>(state_), path = state_->path(file.name), offset, size, result] {
          auto opened = state->files.open(path, env::Files::Open::read_only);
          *result = opened ? (*opened)->read_at(offset, size) : std::unexpected(opened.error());
        },
        [alive = std::weak_ptr(alive_), state = state_, name = file.name, result, done = std::move(done)]() mutable {
          // Somebody has removed it: whoever needs one gets another.
          const bool gone = !*result && result->error().kind == ErrorKind::not_found;
          if (gone && !CONCLAVE_PLANT(removed_snapshot_offered)) state->remove(name);
          if (!alive.expired()) done(std::move(*result));
        });
  }

  std::shared_ptr<const SnapshotFile> hold(const SnapshotFile& file) override {
    state_->held.insert(file.name);
    return {new SnapshotFile(file), [state = state_](const SnapshotFile* held) {
              state->held.erase(state->held.find(held->name));
              delete held;
            }};
  }

  void purge(size_t keep, std::move_only_function<void(Result<size_t>)> done) override {
    auto purged = std::make_shared<Purged>();
    state_->worker.submit(
        [state = std::shared_ptr<const SnapshotState>(state_), list = state_->list, valid = state_->valid,
         held = state_->held, keep,
         purged] { purged->result = purge_files(*state, list, valid, held, std::max<size_t>(keep, 1), purged.get()); },
        [alive = std::weak_ptr(alive_), state = state_, purged, done = std::move(done)]() mutable {
          for (const std::string& name : purged->removed) state->remove(name);
          for (const std::string& name : purged->missing) state->remove(name);
          state->valid.insert(purged->verified.begin(), purged->verified.end());
          if (alive.expired()) return;
          if (!purged->result) return done(std::unexpected(purged->result.error()));
          done(purged->removed.size());
        });
  }

 private:
  Result<> check_cell(const SnapshotMeta& meta) const {
    if (meta.cell == state_->cell) return {};
    return fail(ErrorKind::invalid_argument,
                fmt::format("{}: the snapshot belongs to cell {:016x}, not to cell {:016x}", state_->directory,
                            meta.cell.value, state_->cell.value));
  }

  // Partial files without a receiver: another one is coming instead. On the worker, behind what their receivers wrote.
  void remove_deserted_receptions() {
    std::erase_if(state_->received, [this](const auto& partial) {
      if (state_->receiving.contains(partial.first)) return false;
      state_->worker.submit([&files = state_->files, path = state_->path(partial.first)] { (void)files.remove(path); },
                            [] {});  // If it fails, a later start removes the file.
      return true;
    });
  }

  const std::shared_ptr<SnapshotState> state_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Lists what is there and removes what no one will finish.
Result<> scan_directory(SnapshotState& state) {
  auto names = state.files.list(state.directory);
  if (!names) return std::unexpected(names.error());
  std::vector<std::string> leftovers;
  std::vector<std::pair<std::string, Index>> receptions;
  for (const std::string& name : *names) {
    const auto parsed = parse_snapshot_name(name, state.cell);
    if (!parsed) continue;
    if (parsed->kind == SnapshotNameKind::partial) leftovers.push_back(name);
    if (parsed->kind == SnapshotNameKind::receiving) receptions.emplace_back(name, parsed->meta.index);
    if (parsed->kind != SnapshotNameKind::complete) continue;
    const std::string path = state.path(name);
    const auto meta = read_snapshot_meta(state.files, path);
    if (!meta && meta.error().kind != ErrorKind::corrupt) return std::unexpected(meta.error());
    if (meta && meta->cell != state.cell) {
      return fail(ErrorKind::invalid_argument, fmt::format("{}: belongs to cell {:016x}, not to cell {:016x}", path,
                                                           meta->cell.value, state.cell.value));
    }
    auto file = state.files.open(path, env::Files::Open::read_only);
    if (!file) return std::unexpected(file.error());
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    state.list.push_back({.meta = parsed->meta, .name = name, .size = *size});
  }
  std::ranges::sort(state.list, newer);
  for (const auto& [name, index] : receptions) {
    if (!state.list.empty() && index <= state.list.front().meta.index) {
      leftovers.push_back(name);
      continue;
    }
    const auto file = state.files.open(state.path(name), env::Files::Open::read_only);
    state.received[name] = file ? (*file)->size().value_or(0) : 0;
  }
  for (const std::string& name : leftovers) {
    if (auto ok = state.files.remove(state.path(name)); !ok) return ok;
  }
  // A former process may have been killed between a rename and its sync. What is listed here will be relied on.
  return state.files.sync_directory(state.directory);
}

}  // namespace

void SnapshotState::add(const SnapshotFile& file) {
  remove(file.name);
  list.insert(std::ranges::lower_bound(list, file, newer), {.meta = file.meta, .name = file.name, .size = file.size});
  valid.insert(file.name);
}

void SnapshotState::remove(const std::string& name) {
  std::erase_if(list, [&](const SnapshotFile& file) { return file.name == name; });
  valid.erase(name);
}

Result<> verify_snapshot(const SnapshotState& state, const std::string& path, const SnapshotMeta& meta,
                         const std::function<Result<>(BytesView)>& feed) {
  const auto found = read_snapshot_meta(state.files, path);
  if (!found) return std::unexpected(found.error());
  if (found->cell != state.cell) {
    return fail(ErrorKind::invalid_argument, fmt::format("{}: belongs to cell {:016x}, not to cell {:016x}", path,
                                                         found->cell.value, state.cell.value));
  }
  if (*found != meta) {
    return fail(
        ErrorKind::corrupt,
        fmt::format("{}: offset 0: the header identifies the snapshot as {}, which does not match the file name", path,
                    snapshot_name(*found)));
  }
  const auto totals =
      read_snapshot(state.files, path, AtBadChunk::stop,
                    [&](const SnapshotChunkSeen& chunk) -> Result<> { return feed ? feed(chunk.data) : Result<>(); });
  if (!totals) return std::unexpected(totals.error());
  return {};
}

Result<std::unique_ptr<SnapshotStore>> SnapshotStore::open(env::Files& files, env::Worker& worker, env::Faults& faults,
                                                           std::string directory, CellId cell) {
  auto state = std::make_shared<SnapshotState>(
      SnapshotState{files, worker, faults, std::move(directory), cell, {}, {}, {}, {}, {}});
  if (auto ok = files.make_directory(state->directory); !ok) return std::unexpected(ok.error());
  if (auto ok = files.sync_directory(""); !ok) return std::unexpected(ok.error());
  if (auto ok = scan_directory(*state); !ok) return std::unexpected(ok.error());
  return std::make_unique<SnapshotStoreImpl>(std::move(state));
}

}  // namespace conclave::storage
