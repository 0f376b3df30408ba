#include "services/etcd/core/room.h"

#include <algorithm>
#include <fmt/format.h>

#include "state/keys/samples.h"

namespace conclave::takeover {
namespace {

constexpr uint64_t kEtcdHistoryBytesMax = 256 << 20;
// etcd preallocates two WAL files of 64 MB, and exits if its database cannot grow.
constexpr uint64_t kSpareDiskBytes = 160 << 20;

// etcd's database repeats a key's name in every version, while the keyspace stores it once. Samples estimate the sum.
uint64_t name_bytes_from(const keys::Keyspace& keyspace, int64_t revision) {
  const uint64_t first = keyspace.first_change_of(revision), length = keyspace.end_of_revisions() - first;
  const auto positions = keys::sample_positions(first, length);
  uint64_t sum = 0;
  for (const uint64_t position : positions) sum += keyspace.change(position).key->name().size();
  return positions.empty() ? 0 : sum * length / positions.size();
}

int64_t start_within(const keys::Keyspace& keyspace, uint64_t file_bytes_max) {
  for (uint64_t bytes = std::min(keyspace.sizes(keys::Measure::plain).history, file_bytes_max);;) {
    const int64_t revision = keyspace.compaction_for(bytes, keys::Measure::plain);
    const uint64_t file_bytes = bytes + name_bytes_from(keyspace, revision);
    if (bytes == 0 || file_bytes <= file_bytes_max) return revision;
    bytes = bytes * file_bytes_max / file_bytes / 16 * 15;
  }
}

}  // namespace

Result<int64_t> start_of_history(const keys::Keyspace& keyspace, std::span<const MemberRoom> members) {
  // etcd stores the current values uncompressed. Their plain size in memory is an upper bound for its file.
  const keys::Sizes plain = keyspace.sizes(keys::Measure::plain);
  const uint64_t current = plain.total - plain.history;
  uint64_t history = kEtcdHistoryBytesMax;
  for (const auto& [member, room] : members) {
    if (current > room.quota_bytes - room.quota_bytes / 20) {
      return fail(ErrorKind::limit,
                  fmt::format("the keys take {} MiB uncompressed, which leaves etcd no room in its quota of {} MiB on "
                              "the member {}: raise --quota-backend-bytes there, or delete keys",
                              (current >> 20) + 1, room.quota_bytes >> 20, member));
    }
    if (room.free_bytes < current + kSpareDiskBytes) {
      return fail(ErrorKind::limit,
                  fmt::format("etcd needs {} MiB, but the disk of the member {} has {} MiB free: add disk space",
                              ((current + kSpareDiskBytes) >> 20) + 1, member, room.free_bytes >> 20));
    }
    if (room.wal_free_bytes < kSpareDiskBytes) {
      return fail(ErrorKind::limit,
                  fmt::format("etcd's WAL needs {} MiB, but its disk on the member {} has {} MiB free: add disk space",
                              kSpareDiskBytes >> 20, member, room.wal_free_bytes >> 20));
    }
    // The history gets at most half of what remains, so that etcd has room for writes.
    history = std::min(history, (std::min(room.quota_bytes, room.free_bytes - kSpareDiskBytes) - current) / 2);
  }
  return start_within(keyspace, history);
}

}  // namespace conclave::takeover
