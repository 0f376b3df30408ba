#include "server/memory/part.h"

#include <dlfcn.h>
#include <malloc.h>
#include <mimalloc.h>
#include <sys/prctl.h>
#include <utility>

#include "base/log.h"

namespace conclave::server {
namespace {

// Does nothing where a sanitizer has taken the allocator's place.
template <class Argument>
void tell_allocator(const char* function, Argument argument) {
  if (void* const found = dlsym(RTLD_DEFAULT, function)) reinterpret_cast<void (*)(Argument)>(found)(argument);
}

// A full tree is often slightly above the limit, since sessions are never refused and the growth of concurrent writes
// is an estimate. A replica with as much memory as the master must still be able to restart.
bool fits(uint64_t used, uint64_t limit) {
  return used <= limit + limit / 10;
}

}  // namespace

MemoryPart::MemoryPart(const MemorySettings& settings, std::shared_ptr<MemoryLimit> limit, bool is_witness,
                       os::World& world, ReplicaPart& replica, std::shared_ptr<const WriteRefusals> refusals)
    : settings_(settings),
      limit_(std::move(limit)),
      is_witness_(is_witness),
      world_(world),
      replica_(replica),
      refusals_(std::move(refusals)) {
  // Huge pages cost a busy server 10 to 20 MiB. They are turned off here, before the replica starts and loads its tree.
  constexpr size_t kBytesForHugePages = size_t{512} << 20;
  const bool is_small = is_witness || (settings.bytes != 0 && settings.bytes < kBytesForHugePages);
  if (is_small) prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL);
  if (is_witness) tell_allocator("mi_option_disable", mi_option_large_os_pages);  // it gives none of those back
}

Result<> MemoryPart::start() {
  if (settings_.tree_bytes_max == 0) {
    log::warning("memory", "the tree has no limit: the memory of this process is not known",
                 {{"help", "set memory.bytes"}});
  }
  return {};
}

// The warning ends a tenth below where it began, so that a tree near that size does not fill the log.
void MemoryPart::look() {
  constexpr Duration kEvery = Duration::millis(500);
  timer_ = world_.loop().schedule(kEvery, [this] { look(); });
  follow_resize();
  const uint64_t limit = limit_->tree_bytes_max();
  if (limit == 0) return;
  const uint64_t used = replica_.replica().state().memory_bytes();
  has_fitted_ = has_fitted_ || (fits(used, limit) && replica_.replica().serving());
  const uint64_t warning = limit / 100 * settings_.warning_percent;
  if (warned_ == (used >= (warned_ ? warning / 10 * 9 : warning))) return;
  warned_ = !warned_;
  log::write(warned_ ? log::Level::warning : log::Level::info, "memory",
             warned_ ? "the tree is near its limit, above which writes are refused" : "the tree has room again",
             {{"bytes", used}, {"limit", limit}, {"memory", limit_->bytes()}});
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
  tell_allocator("mi_collect", true);
  malloc_trim(0);  // for a build without mimalloc
}

std::vector<PartFigures> MemoryPart::figures() const {
  const uint64_t used = replica_.replica().state().memory_bytes(), limit = limit_->tree_bytes_max();
  return {{.help = "Memory that the tree takes, its limit, and the memory of the server; 0: not known",
           .figures = {{"tree_bytes", used}, {"tree_bytes_max", limit}, {"memory_bytes", limit_->bytes()}}},
          {.help = "1 if the tree has been over a tenth above this replica's limit since the replica started",
           .figures = {{"tree_never_fitted", !has_fitted_ && limit != 0 && !fits(used, limit) ? 1 : 0}},
           .in_mntr = false},
          {.kind = PartFigures::Kind::counter,
           .help = "Writes that this replica refused as the master, since the tree had reached its limit",
           .figures = {{"tree_full_refusals", refusals_->count("")}}}};
}

}  // namespace conclave::server
