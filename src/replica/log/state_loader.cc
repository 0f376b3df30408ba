#include "replica/log/state_loader.h"

#include "base/probe.h"
#include "replica/log/recovery.h"

namespace conclave::replica {
namespace {

constexpr size_t kLoadedByte = 16;  // the cost of a byte of small nodes
constexpr Duration kRetryOpenAfter = Duration::millis(100);

}  // namespace

struct StateLoader::Load {
  storage::SnapshotFile file;
  storage::SnapshotStore::NextChunk next_chunk;
  std::move_only_function<void(Result<>)> done;
  Discarded former = {};
  std::unique_ptr<state::Service::Loader> loader = nullptr;  // null: the former state is being freed
  Bytes chunk = {};
  size_t fed = 0;                                         // of the chunk
  std::optional<Result<std::optional<Bytes>>> next = {};  // nothing: it is being read
};

StateLoader::StateLoader(env::Executor& executor, state::Service& service, storage::SnapshotStore& store)
    : executor_(executor),
      service_(service),
      store_(store),
      job_(executor, "loading a snapshot", [this](Budget& budget) { return step(budget); }, env::Lane::applying) {}

StateLoader::~StateLoader() = default;

void StateLoader::load(const storage::SnapshotFile& file, const std::function<void()>& waits,
                       std::move_only_function<void(Result<>)> done) {
  const uint64_t cost = (file.state == nullptr ? 0 : file.state->size()) * kLoadedByte + service_.memory_bytes();
  if (file.state != nullptr && std::cmp_less_equal(cost, 8 * executor_.jobs().slice())) {
    executor_.jobs().charge(cost);
    auto loader = service_.begin_load();
    Result<> loaded = loader->feed(*file.state);
    if (loaded) loaded = loader->finish();
    loader.reset();
    return done(check_loaded(file, service_, std::move(loaded)));
  }
  CONCLAVE_PROBE("replica.state-loaded-in-slices");
  load_.reset(new Load{.file = file, .next_chunk = store_.read_chunks(file), .done = std::move(done)});
  waits();
  service_.clear(load_->former);
  read_next();
  job_.wake();
}

void StateLoader::read_next() {
  load_->next.reset();
  load_->next_chunk([this, weak = std::weak_ptr(load_)](Result<std::optional<Bytes>> chunk) {
    if (weak.expired()) return;
    if (!chunk && chunk.error().kind == ErrorKind::limit) {  // No file descriptor is free.
      executor_.schedule(kRetryOpenAfter, [this, weak] {
        if (!weak.expired()) read_next();
      });
      return;
    }
    load_->next = std::move(chunk);
    job_.wake();
  });
}

env::Progress StateLoader::step(Budget& budget) {
  if (load_ == nullptr) return env::Progress::done;
  Load& load = *load_;
  if (!load.former.free_some(budget)) return env::Progress::more;
  if (load.loader == nullptr) load.loader = service_.begin_load();
  while (!budget.is_spent()) {
    if (load.fed < load.chunk.size()) {
      const BytesView piece =
          BytesView(load.chunk).substr(load.fed, 1 + static_cast<size_t>(budget.left()) / kLoadedByte);
      load.fed += piece.size();
      budget.spend(piece.size() * kLoadedByte);
      if (auto fed = load.loader->feed(piece); !fed) return finish(std::move(fed));
    } else if (!load.next) {
      return env::Progress::done;
    } else if (!*load.next) {
      return finish(std::unexpected(load.next->error()));
    } else if (!**load.next) {
      return load.loader->settle(budget) ? finish(load.loader->finish()) : env::Progress::more;
    } else {
      load.chunk = std::move(***load.next);
      load.fed = 0;
      read_next();
    }
  }
  return env::Progress::more;
}

env::Progress StateLoader::finish(Result<> result) {
  const std::shared_ptr<Load> load = std::move(load_);
  load->loader.reset();
  load->done(check_loaded(load->file, service_, std::move(result)));
  return env::Progress::done;
}

}  // namespace conclave::replica
