#include "services/etcd/etcd_data.h"

#include <fmt/format.h>
#include <sys/file.h>

#include "services/etcd/core/replay.h"

namespace conclave::takeover {
namespace {

std::unexpected<Error> unreadable(const std::filesystem::path& path, const Error& error) {
  return fail(error.kind, fmt::format("{}: {}. Start etcd again. If it cannot read the file either, remove this member "
                                      "from the cluster, or restore a snapshot",
                                      path.string(), error.message));
}

}  // namespace

Result<> EtcdData::open_database(const Directory& directory) {
  auto file = os::MappedFile::open(directory.database());
  if (!file) return unreadable(directory.database(), file.error());
  if (::flock(file->descriptor(), LOCK_EX | LOCK_NB) != 0) {
    return fail(ErrorKind::unavailable,
                fmt::format("another process, such as etcd, is using {}: stop it", directory.database().string()));
  }
  // etcd may have extended the file until it gave up its lock.
  if (auto mapped = file->map_again(); !mapped) return unreadable(directory.database(), mapped.error());
  database_file_ = *std::move(file);
  const auto reader = bolt::Reader::open(database_file_->bytes());
  auto database = reader ? read_database(*reader) : std::unexpected(reader.error());
  if (!database) return unreadable(directory.database(), database.error());
  reader_ = *reader;
  database_ = *std::move(database);
  return {};
}

Result<EtcdData> EtcdData::open(const Directory& directory) {
  EtcdData data;
  std::error_code ignored;
  if (std::filesystem::exists(directory.database(), ignored)) {
    if (auto opened = data.open_database(directory); !opened) return std::unexpected(opened.error());
  }
  const auto paths = directory.wal_files();
  if (!paths) return std::unexpected(paths.error());
  // etcd leaves an empty database behind when it fails to join its cluster.
  if (paths->empty() && data.database_.applied == 0) return EtcdData();
  if (paths->empty() || data.is_empty()) {
    return fail(ErrorKind::not_found,
                fmt::format("{} has no {}: check --data-dir and --wal-dir, or use `etcdutl snapshot restore`",
                            (paths->empty() ? directory.wal() : directory.snap()).string(),
                            paths->empty() ? "WAL for etcd's database" : "database for etcd's WAL"));
  }
  std::vector<BytesView> contents;
  for (const std::filesystem::path& path : *paths) {
    auto file = os::MappedFile::open(path);
    if (!file) return unreadable(path, file.error());
    contents.push_back(data.wal_files_.emplace_back(*std::move(file)).bytes());
  }
  auto log = read_wal(contents);
  if (!log) return unreadable(directory.wal(), log.error());
  data.log_ = *std::move(log);
  return data;
}

bool EtcdData::has_database(const Directory& directory) {
  EtcdData data;
  return data.open_database(directory) && data.database_.applied != 0;
}

Report EtcdData::report() const {
  Report report{.stage = Stage::etcd,
                .cluster = log_.identity.cluster_id,
                .member = log_.identity.member_id,
                .members = current_members(log_, database_),
                .term = log_.state.term,
                .committed = std::max(log_.state.commit, database_.applied),
                .applied = database_.applied,
                .last_member_change = last_member_change(log_),
                .ends_of_terms = log_.ends_of_terms()};
  if (database_.has_corruption_alarm) {
    report.blocker =
        "etcd has a CORRUPT alarm. Start etcd again, replace the damaged member, and run `etcdctl alarm disarm`";
  }
  return report;
}

Result<> EtcdData::load(uint64_t bytes_max) {
  if (state_ != nullptr && index_ == database_.applied) return {};
  state_.reset();
  auto state = std::make_unique<state::Service>();
  if (is_empty()) {
    state->keyspace_to_fill().apply(keys::AnnounceRequest());  // It only opens the keyspace.
  } else {
    database_file_->read_ahead();
    if (auto loaded = load_keyspace(*reader_, database_, bytes_max, state->keyspace_to_fill()); !loaded) return loaded;
  }
  state_ = std::move(state);
  index_ = database_.applied;
  return {};
}

Result<state::Service*> EtcdData::state_at(uint64_t index, const std::vector<Bytes>& borrowed, uint64_t bytes_max) {
  if (state_ != nullptr && index_ == index && borrowed_ == borrowed) return state_.get();
  if (auto loaded = load(bytes_max); !loaded) return std::unexpected(loaded.error());
  if (auto replayed = replay(log_.with(borrowed), database_, index, state_->keyspace_to_fill()); !replayed) {
    state_.reset();
    return std::unexpected(replayed.error());
  }
  index_ = index;
  borrowed_ = borrowed;
  return state_.get();
}

}  // namespace conclave::takeover
