#include "server/memory/part.h"

#include <dlfcn.h>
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

}  // namespace

MemoryPart::MemoryPart(const MemorySettings& settings, bool is_witness, os::World& world, ReplicaPart& replica,
                       std::shared_ptr<const WriteRefusals> refusals)
    : settings_(settings), is_witness_(is_witness), world_(world), replica_(replica), refusals_(std::move(refusals)) {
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
  if (settings_.tree_bytes_max == 0) return;
  timer_ = world_.loop().schedule(kEvery, [this] { look(); });
  const uint64_t used = replica_.replica().state().memory_bytes();
  const uint64_t warning = settings_.tree_bytes_max / 100 * settings_.warning_percent;
  if (warned_ == (used >= (warned_ ? warning / 10 * 9 : warning))) return;
  warned_ = !warned_;
  log::write(warned_ ? log::Level::warning : log::Level::info, "memory",
             warned_ ? "the tree is near its limit, above which writes are refused" : "the tree has room again",
             {{"bytes", used}, {"limit", settings_.tree_bytes_max}, {"memory", settings_.bytes}});
}

// A witness's log grows for seconds while a replica lags, and the allocator would keep what that took.
void MemoryPart::give_back() {
  timer_ = world_.loop().schedule(Duration::seconds(2), [this] { give_back(); });
  tell_allocator("mi_collect", true);
}

std::vector<PartFigures> MemoryPart::figures() const {
  return {{.help = "Memory that the tree takes, its limit, and the memory of the server; 0: not known",
           .figures = {{"tree_bytes", replica_.replica().state().memory_bytes()},
                       {"tree_bytes_max", settings_.tree_bytes_max},
                       {"memory_bytes", settings_.bytes}}},
          {.kind = PartFigures::Kind::counter,
           .help = "Writes that this replica refused as the master, since the tree had reached its limit",
           .figures = {{"tree_full_refusals", refusals_->count("")}}}};
}

}  // namespace conclave::server
