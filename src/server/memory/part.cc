#include "server/memory/part.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "env/clients/client_buffers.h"
#include "state/keys/keyspace.h"

namespace conclave::server {
namespace {

// A full tree is often slightly above the limit, since sessions are never refused and the growth of concurrent writes
// is an estimate. A replica with as much memory as the master must still be able to restart. Earlier releases
// reserved nothing for deletions.
bool fits(const state::Service& state, uint64_t limit) {
  return state.counted_bytes() - state.keyspace().reserved_bytes() <= limit + limit / 10;
}

}  // namespace

// Huge pages cost a busy server 10 to 20 MiB.
size_t huge_bytes_for(const MemorySettings& settings, bool is_witness) {
  constexpr size_t kBytesMin = size_t{512} << 20, kBytesMax = size_t{256} << 30;
  if (is_witness || (settings.bytes != 0 && settings.bytes < kBytesMin)) return 0;
  return settings.bytes == 0 ? kBytesMax : std::min(settings.bytes, kBytesMax);
}

MemoryPart::MemoryPart(const MemorySettings& settings, std::shared_ptr<MemoryLimit> limit, bool is_witness,
                       os::World& world, ReplicaPart& replica, NetworkPart& network,
                       std::shared_ptr<const WriteRefusals> refusals)
    : settings_(settings),
      limit_(std::move(limit)),
      is_witness_(is_witness),
      world_(world),
      replica_(replica),
      network_(network),
      refusals_(std::move(refusals)),
      allocator_(huge_bytes_for(settings, is_witness)) {}

MemoryPart::~MemoryPart() {
  if (is_observing_) replica_.replica().remove_observer(this);
  world_.loop().cancel(timer_);
}

Result<> MemoryPart::start() {
  if (settings_.tree_bytes_max == 0) {
    log::warning("memory", "the tree has no memory limit, because the available memory could not be determined",
                 {{"help", "set memory.bytes"}});
  }
  return {};
}

void MemoryPart::begin() {
  if (is_witness_) return give_back();
  replica_.replica().add_observer(this);
  is_observing_ = true;
  look();
}

// mimalloc 2.0 returns a page that it has once kept only when it next works near it, and not even in trim(). So before
// a compaction or compression frees much memory, the allocator is told to keep none of it.
bool MemoryPart::has_much_to_free() const {
  constexpr uint64_t kBytesMin = 48 << 20;  // more than the values that normally wait for compression
  const keys::Keyspace& keyspace = replica_.replica().state().keyspace();
  // Several small compactions can also free much.
  const uint64_t before = std::max(keyspace.memory_bytes(), keyspace.can_sweep() ? keyspace_bytes_peak_ : 0);
  return before > keyspace.settled_bytes() + kBytesMin;
}

// A sweep can end before the next look().
void MemoryPart::on_applied(const state::Applied& /*applied*/) {
  if (is_releasing_ || !replica_.replica().state().keyspace().can_sweep() || !has_much_to_free()) return;
  is_releasing_ = true;
  allocator_.set_mode(decision_.is_thrifty, is_releasing_);
}

// The warning ends a tenth below where it began, so that a tree near that size does not fill the log.
void MemoryPart::look() {
  constexpr Duration kEvery = Duration::millis(100);
  timer_ = world_.loop().schedule(kEvery, [this] { look(); });
  if (looks_++ % 5 == 0) follow_resize();
  keyspace_bytes_peak_ = std::max(keyspace_bytes_peak_, replica_.replica().state().keyspace().settled_bytes());
  govern();
  const uint64_t limit = limit_->tree_bytes_max();
  if (limit == 0) return;
  const uint64_t used = replica_.replica().state().counted_bytes();
  has_fitted_ = has_fitted_ || (fits(replica_.replica().state(), limit) && replica_.replica().serving());
  const uint64_t warning = limit / 100 * settings_.warning_percent;
  if (warned_ == (used >= (warned_ ? warning / 10 * 9 : warning))) return;
  warned_ = !warned_;
  log::write(warned_ ? log::Level::warning : log::Level::info, "memory",
             warned_ ? "the tree is near its memory limit, above which writes are refused"
                     : "the tree is no longer near its memory limit",
             {{"bytes", used}, {"limit", limit}, {"memory", limit_->bytes()}});
}

void MemoryPart::govern() {
  if (limit_->bytes() == 0 || limit_->tree_bytes_max() == 0) return;
  const env::Activity activity(world_.loop(), "checking the memory");
  env::Memory& account = world_.loop().memory();
  const Governor::Sample sample{.at = world_.env().clock.now(),
                                .memory = limit_->bytes(),
                                .tree_bytes_max = limit_->tree_bytes_max(),
                                .resident = Allocator::resident_bytes(),
                                .state = account.used(env::Use::state),
                                .buffers = account.total() - account.used(env::Use::state),
                                .is_defragmenting = replica_.replica().upkeep().is_defragmenting()};
  const bool was_thrifty = std::exchange(decision_, governor_.decide(sample)).is_thrifty;
  account.set_limits(decision_.limits);
  limit_->lower_to(decision_.tree_bytes_max);
  // A running snapshot takes over compacted versions, and frees them later.
  const bool is_freeing =
      replica_.replica().state().keyspace().can_sweep() || account.used(env::Use::snapshots) > (size_t{1} << 20);
  const bool was_releasing = is_releasing_;
  is_releasing_ =
      decision_.defragments || sample.is_defragmenting || has_much_to_free() || (was_releasing && is_freeing);
  if (decision_.is_thrifty != was_thrifty || is_releasing_ != was_releasing) {
    allocator_.set_mode(decision_.is_thrifty, is_releasing_);
  }
  wants_trim_ |= decision_.trims;
  if (wants_trim_ && !is_trimming_) trim();
  if (decision_.defragments) {
    ++defragmentations_;
    replica_.replica().upkeep().defragment();
  }
  if (decision_.tree_bytes_max == sample.tree_bytes_max || sample.state < decision_.tree_bytes_max / 10 * 9) return;
  if (sample.at < quiet_until_) return;
  quiet_until_ = sample.at + Duration::seconds(60);
  log::warning("memory", "lowered the tree's memory limit because resident memory is high, usually from fragmentation",
               {{"resident", sample.resident}, {"accounted", account.total()}, {"limit", decision_.tree_bytes_max}});
}

// The worker also goes first, because collect() would itself return memory that has been free for a while.
void MemoryPart::trim() {
  wants_trim_ = false;
  is_trimming_ = true;
  env::Worker& worker = world_.env().snapshot_worker;
  worker.submit([] { Allocator::trim(); }, alive_.guard([this, &worker] {
    const env::Activity activity(world_.loop(), "checking the memory");
    Allocator::collect();
    network_.pool().run_on_all(Allocator::collect);
    worker.submit([] { Allocator::trim(); }, alive_.guard([this] { is_trimming_ = false; }));
  }));
}

void MemoryPart::follow_resize() {
  if (!limit_->refresh()) return;
  const bool has_shrunk = limit_->bytes() < settings_.bytes;
  log::write(has_shrunk ? log::Level::warning : log::Level::info, "memory",
             "the memory limit has changed; buffers keep their sizes until the next restart",
             {{"memory_mib", limit_->bytes() >> 20}, {"tree_mib_max", limit_->tree_bytes_max() >> 20}});
}

// A witness's log grows for seconds while a replica lags, and the allocator would keep what that took.
void MemoryPart::give_back() {
  timer_ = world_.loop().schedule(Duration::seconds(2), [this] { give_back(); });
  Allocator::trim();
}

void MemoryPart::describe(wire::admin::ReplicaStatus* status) const {
  const state::Service& state = replica_.replica().state();
  const keys::Keyspace& keyspace = state.keyspace();
  const uint64_t limit = limit_->tree_bytes_max();
  const keys::Sizes sizes = state.counted_sizes();
  status->memory = {.bytes = sizes.total,
                    .limit = limit,
                    .has_keys = keyspace.key_count() != 0,
                    .history_bytes = sizes.history,
                    .overwritten_bytes = sizes.overwritten,
                    .has_refused = refusals_->is_recently_full(),
                    .keyspace_bytes = keyspace.memory_bytes(),
                    .keyspace_plain_bytes = keyspace.plain_bytes()};
  status->never_fitted = has_never_fitted();
}

bool MemoryPart::has_never_fitted() const {
  const uint64_t limit = limit_->tree_bytes_max();
  return !has_fitted_ && limit != 0 && !fits(replica_.replica().state(), limit);
}

bool MemoryPart::refuses_connections() const {
  return !world_.loop().memory().may_keep(env::Use::connections, env::ClientBuffers::kConnectionBytes);
}

std::vector<PartFigures> MemoryPart::figures() const {
  wire::admin::ReplicaStatus status;
  describe(&status);
  const TreeUse& data = status.memory;
  std::vector<PartFigures> all{
      {.help = "Memory used by the tree, including etcd keys, which count as uncompressed before data format 4",
       .figures = {{"tree_bytes", data.bytes}}},
      {.help = "Nominal tree memory limit; 0 if unknown", .figures = {{"tree_bytes_max", data.limit}}},
      {.help = "Memory used by overwritten values of etcd keys, which may take half of the tree's limit",
       .figures = {{"tree_overwritten_bytes", data.overwritten_bytes}}},
      {.help = "1 if this replica has refused a write in the last minute because of the tree's memory limit",
       .figures = {{"tree_recently_full", refusals_->is_recently_full() ? 1 : 0}}},
      {.help = "Memory available to the server, or 0 if unknown", .figures = {{"memory_bytes", limit_->bytes()}}},
      {.help = "1 if the tree has exceeded its memory limit by over 10% continuously since start-up",
       .figures = {{"tree_never_fitted", status.never_fitted ? 1 : 0}},
       .in_mntr = false},
      {.kind = PartFigures::Kind::counter,
       .help = "Writes that this replica refused as master because of the tree's memory limit",
       .figures = {{"tree_full_refusals", refusals_->count("")}}},
      {.kind = PartFigures::Kind::counter,
       .help = "Memory defragmentation passes over stored data",
       .figures = {{"memory_defragmentations", defragmentations_}},
       .in_mntr = false}};
  const env::Memory& account = world_.loop().memory();
  all.push_back({.help = "Resident memory, excluding mapped files",
                 .figures = {{"memory_resident_bytes", Allocator::resident_bytes()}},
                 .in_mntr = false});
  all.push_back({.help = "Current memory limit for buffers (all memory except stored data); 0 if unknown",
                 .figures = {{"memory_buffers_bytes_max", account.limits().total == 0 ? 0 : account.buffers_max()}},
                 .in_mntr = false});
  for (size_t use = 0; use < env::kUseNames.size(); ++use) {
    all.push_back({.help = "Memory used by the server, by purpose",
                   .figures = {{"memory_used_bytes", account.used(static_cast<env::Use>(use))}},
                   .in_mntr = false,
                   .labels = fmt::format("use=\"{}\"", env::kUseNames[use])});
  }
  return all;
}

}  // namespace conclave::server
