#include "replica/digests/kept_state.h"

#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/printing/json.h"

namespace conclave::replica {
namespace {

constexpr size_t kSliceBytes = 256 << 10;
constexpr size_t kPathsLogged = 10;
constexpr std::string_view kSuffix = ".jsonl";
constexpr uint64_t kFreeShare = 4;  // of the free space the file takes at most one part in so many

}  // namespace

// Used on the worker, and on the loop between two of its tasks.
struct KeptState::Writer {
  env::Files& files;
  const std::string name;
  const uint64_t expected_bytes;
  std::unique_ptr<env::File> file;
  uint64_t size = 0;
  Result<> result;

  Result<> open() {
    if (auto made = files.make_directory(kDirectory); !made) return made;
    const auto free = files.free_bytes();
    if (!free) return std::unexpected(free.error());
    if (expected_bytes > *free / kFreeShare) {
      return fail(
          ErrorKind::no_space,
          fmt::format(
              "the diagnostic dump would take {} bytes, which is too large a share of the {} bytes of free disk space",
              expected_bytes, *free));
    }
    auto names = files.list(kDirectory);
    if (!names) return std::unexpected(names.error());
    std::erase_if(*names, [](const std::string& other) { return !other.ends_with(kSuffix); });
    for (size_t i = 0; i + kFilesMax <= names->size(); ++i) {
      if (auto removed = files.remove(fmt::format("{}/{}", kDirectory, (*names)[i])); !removed) return removed;
    }
    auto opened = files.open(name, env::Files::Open::create_or_truncate);
    if (!opened) return std::unexpected(opened.error());
    file = *std::move(opened);
    return {};
  }

  Result<> append(BytesView slice, bool last) {
    if (file == nullptr) {
      if (auto opened = open(); !opened) return opened;
    }
    if (auto written = file->write_at(size, slice); !written) return written;
    size += slice.size();
    if (!last) return {};
    if (auto synced = file->sync(); !synced) return synced;
    if (auto synced = files.sync_directory(kDirectory); !synced) return synced;
    return files.sync_directory("");
  }

  void write(BytesView slice, bool last) {
    result = append(slice, last);
    if (last || !result) file.reset();
    if (!result) (void)files.remove(name);
  }
};

KeptState::KeptState(env::World& world, state::Service& service, Index applied, const std::string& why)
    : world_(world),
      dump_(service),
      writer_(std::make_shared<Writer>(Writer{.files = world.files,
                                              .name = fmt::format("{}/{:020}{}", kDirectory, applied.value, kSuffix),
                                              .expected_bytes = dump_.bytes(),
                                              .file = nullptr,
                                              .result = {}})) {
  write(fmt::format("{{\"index\":{},\"zxid\":\"{:#x}\",\"digest\":\"{:016x}\",\"time\":{},{}}}\n", applied.value,
                    service.last_zxid().value, service.digest(), world.clock.wall_ms(), json_data("reason", why)),
        /*last=*/false);
}

KeptState::~KeptState() {
  *alive_ = false;
  if (!finished_) world_.snapshot_worker.submit([writer = writer_] { writer->file.reset(); }, [] {});
}

void KeptState::write(Bytes slice, bool last) {
  world_.snapshot_worker.submit([writer = writer_, slice = std::move(slice), last] { writer->write(slice, last); },
                                [this, alive = alive_, last] {
                                  if (!*alive) return;
                                  finished_ = last || !writer_->result;
                                  if (!writer_->result) {
                                    return log::warning("replica", "cannot save the corrupt state for diagnosis",
                                                        {{"reason", writer_->result.error().message}});
                                  }
                                  if (last) {
                                    file_ = writer_->name;
                                    return log::info("replica", "saved the corrupt state for diagnosis",
                                                     {{"file", file_}, {"bytes", writer_->size}});
                                  }
                                  Bytes next;
                                  const bool more = dump_.next(kSliceBytes, &next);
                                  write(std::move(next), !more);
                                });
}

bool KeptState::log_differences(Budget& budget) {
  if (file_.empty()) return true;
  if (!dump_.find_differences(kPathsLogged, budget, &found_)) return false;
  if (found_.count == 0) return true;
  log::warning("replica", "found znodes that differ between this replica's corrupt state and the correct copy",
               {{"count", found_.count}, {"paths", json_strings(found_.paths)}});
  return true;
}

}  // namespace conclave::replica
