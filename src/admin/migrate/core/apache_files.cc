#include "admin/migrate/core/apache_files.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "admin/migrate/core/pieces.h"
#include "base/overloaded.h"
#include "wire/apache/data_files.h"
#include "wire/apache/log.h"

namespace conclave::migrate {

using namespace wire::apache;

namespace {

// Servers may have any jute.maxbuffer. A file that says more than this is damaged.
constexpr size_t kBytesMax = size_t{64} << 20;

// Where the files are: the folder version-2, or `files` itself if there is none.
Result<std::string> folder_of(env::Files& files) {
  const auto there = files.exists(kVersionFolder);
  if (!there) return std::unexpected(there.error());
  return *there ? std::string(kVersionFolder) + "/" : std::string();
}

// Reads items until `take(item)` returns false: it has the last one, or an error of its own.
template <class Reader, class Take>
Result<> read_items(Pieces& pieces, Reader& reader, Take take) {
  Bytes held;
  for (bool complete = false;;) {
    BytesView in = held;
    for (;;) {
      const auto item = reader.next(&in, complete);
      if (!item) return std::unexpected(item.error());
      if (item->index() == 0) break;  // it waits for more
      const Result<bool> more = take(*item);
      if (!more) return std::unexpected(more.error());
      if (!*more) return {};
    }
    held.erase(0, held.size() - in.size());
    const auto piece = pieces.next();
    if (!piece) return std::unexpected(piece.error());
    complete = piece->empty();
    held += *piece;
  }
}

class StateReader {
 public:
  StateReader(env::Files& data, env::Files& logs, const Progress& progress, const Replay& replay)
      : data_(data), logs_(logs), progress_(progress), replay_(replay) {}

  Result<ApacheState> read() {
    if (auto found = find(); !found) return std::unexpected(found.error());
    if (auto loaded = load_snapshot(); !loaded) return std::unexpected(loaded.error());
    // The newest log that begins at or before what comes next, and all later ones.
    auto first = std::ranges::upper_bound(log_names_, state_.last_zxid.value + 1, {}, &Zxid::value);
    if (first != log_names_.begin()) --first;
    for (; first != log_names_.end(); ++first) {
      if (auto replayed = replay(log_folder_ + log_name(*first)); !replayed) return std::unexpected(replayed.error());
    }
    if (compared_from_ && state_.last_zxid < compared_from_->zxid) {
      return fail(ErrorKind::corrupt,
                  fmt::format("{} includes transactions up to 0x{:x}, but the logs end at 0x{:x}: the transactions in "
                              "between are missing. Use the files of another server",
                              state_.snapshot, compared_from_->zxid.value, state_.last_zxid.value));
    }
    return std::move(state_);
  }

 private:
  Result<> find() {
    const auto folder = folder_of(data_);
    if (!folder) return std::unexpected(folder.error());
    const auto log_folder = folder_of(logs_);
    if (!log_folder) return std::unexpected(log_folder.error());
    folder_ = *folder;
    log_folder_ = *log_folder;
    const auto names = data_.list(folder_.empty() ? "" : kVersionFolder);
    if (!names) return std::unexpected(names.error());
    for (const auto& name : *names) {
      const auto parsed = parse_snapshot_name(name);
      if (parsed && parsed->zxid <= replay_.until.value_or(parsed->zxid)) snapshots_.push_back(name);
    }
    std::ranges::sort(snapshots_, std::ranges::greater{},
                      [](const auto& name) { return parse_snapshot_name(name)->zxid; });
    const auto logs = logs_.list(log_folder_.empty() ? "" : kVersionFolder);
    if (!logs) return std::unexpected(logs.error());
    for (const auto& name : *logs) {
      if (name == kFenceFile) {
        state_.is_fenced = true;
      } else if (const auto zxid = parse_log_name(name)) {
        log_names_.push_back(*zxid);
      }
    }
    std::ranges::sort(log_names_);
    if (snapshots_.empty() && log_names_.empty()) {
      return fail(ErrorKind::not_found, "no ZooKeeper snapshot was found (version-2/snapshot.* or snapshot.*)");
    }
    return {};
  }

  Result<> load_snapshot() {
    if (snapshots_.empty()) return begin_anew(), Result<>();
    for (const std::string& name : snapshots_) {
      const auto loaded = load(name);
      if (loaded) return {};
      if (loaded.error().kind == ErrorKind::io) return fail(ErrorKind::io, name + ": " + loaded.error().message);
      state_.passed.push_back(name + ": " + loaded.error().message);
    }
    return fail(ErrorKind::corrupt, "no snapshot can be read: " + state_.passed.front());
  }

  // With the nodes that every server has from birth.
  void begin_anew() {
    for (const BytesView path : {"", "/zookeeper", "/zookeeper/quota"}) {
      state_.tree.add(SnapshotNode{.path = path, .data = "", .stat = {}});
    }
    compared_from_.emplace();
  }

  // Does a tree that began anew have what the transaction needs? If not, there was something before the logs.
  bool has_what_it_needs(const Transaction& transaction) const {
    const auto& nodes = state_.tree.nodes();
    const auto has = [&](BytesView path) {
      return path.starts_with("/zookeeper/") || path == "/" || nodes.contains(path);
    };
    return std::visit(
        Overloaded{[&](const Create& create) {
                     const auto parent = nodes.find(create.path.substr(0, create.path.rfind('/')));
                     return parent != nodes.end() &&
                            create.parent_cversion <= int64_t{parent->second.stat.cversion} + 1;
                   },
                   [&](const Delete& change) { return has(change.path); },
                   [&](const SetData& change) { return has(change.path); },
                   [&](const SetAcl& change) { return has(change.path); }, [](const auto&) { return true; }},
        transaction.body);
  }

  Result<> load(const std::string& name) {
    const SnapshotName parsed = *parse_snapshot_name(name);
    auto pieces = open(data_, folder_ + name, parsed.compression);
    if (!pieces) return std::unexpected(pieces.error());
    state_.tree = {};
    state_.last_time_ms = 0;
    compared_from_.reset();
    Zxid highest;
    SnapshotReader reader(SnapshotForm::file, kBytesMax);
    const auto read = read_items(*pieces, reader, [&](const SnapshotItem& item) -> Result<bool> {
      if (const auto* session = std::get_if<SessionTimeout>(&item)) state_.tree.add(*session);
      if (const auto* list = std::get_if<AclList>(&item)) state_.tree.add(*list);
      if (const auto* node = std::get_if<SnapshotNode>(&item)) {
        state_.last_time_ms = std::max({state_.last_time_ms, node->stat.ctime_ms, node->stat.mtime_ms});
        highest = std::max({highest, node->stat.mzxid, node->stat.pzxid});
        if (!state_.tree.add(*node)) {
          return fail(
              ErrorKind::corrupt,
              fmt::format("node {} refers to the ACL {}, which is missing from the snapshot", node->path, node->acl));
        }
      }
      const auto* end = std::get_if<SnapshotEnd>(&item);
      if (end != nullptr && end->digest) compared_from_ = end->digest;
      return end == nullptr;
    });
    if (!read) return read;
    // ZooKeeper takes the digest while it applies the next transaction, of which the nodes may show a part.
    if (compared_from_ && highest.value == compared_from_->zxid.value + 1)
      compared_from_ = {.zxid = highest, .digest = {}};
    state_.last_zxid = parsed.zxid;
    state_.snapshot = name;
    compare(std::nullopt);
    return {};
  }

  Result<> replay(const std::string& name) {
    const auto refuse = [&](const Error& error) { return fail(error.kind, name + ": " + error.message); };
    auto pieces = open(logs_, name, Compression::none);
    if (!pieces) return refuse(pieces.error());
    state_.log = name;
    state_.torn_at.reset();
    LogReader reader(kBytesMax);
    const auto read = read_items(*pieces, reader, [&](const LogItem& item) -> Result<bool> {
      const auto* record = std::get_if<LogRecord>(&item);
      if (record == nullptr) {
        if (std::get<LogEnd>(item).torn) state_.torn_at = reader.offset();
        return false;
      }
      const auto transaction = decode_transaction(record->transaction);
      if (!transaction) return std::unexpected(transaction.error());
      const Zxid zxid = transaction->header.zxid;
      if (zxid <= state_.last_zxid) return true;  // in the snapshot, or in two files
      if (replay_.until && zxid > *replay_.until) return false;
      const bool follows =
          zxid.epoch() == state_.last_zxid.epoch() ? zxid.value == state_.last_zxid.value + 1 : zxid.counter() == 1;
      if (!follows) {
        return fail(ErrorKind::corrupt, fmt::format("transaction 0x{:x} comes after 0x{:x}: the transactions in "
                                                    "between are missing. Use the files of another server",
                                                    zxid.value, state_.last_zxid.value));
      }
      if (state_.snapshot.empty() && !has_what_it_needs(*transaction)) {
        return fail(ErrorKind::corrupt, fmt::format("there is no snapshot, and transaction 0x{:x} depends on data "
                                                    "older than the logs. Use the files of another server",
                                                    zxid.value));
      }
      if (replay_.on_transaction) replay_.on_transaction(state_.last_zxid, zxid, record->transaction);
      state_.tree.apply(*transaction);
      state_.last_zxid = zxid;
      state_.last_time_ms = transaction->header.time_ms;
      ++state_.transactions;
      compare(transaction->digest);
      return true;
    });
    if (!read) return refuse(read.error());
    return {};
  }

  // A tree from a fuzzy snapshot is that of its server again from the zxid on at which its digest was taken.
  void compare(const std::optional<TreeDigest>& digest) {
    if (!compared_from_ || state_.last_zxid < compared_from_->zxid) return;
    // The snapshot may contain a part of the next transaction, and a deletion or a change of an ACL may leave no zxid.
    // A difference at the first comparison therefore counts only if the digest of that transaction confirms it.
    if (std::exchange(is_unconfirmed_, false) && !digest) state_.strayed = {};
    if (state_.strayed != Zxid() && state_.strayed != compared_from_->zxid) return;
    const bool at_snapshot = state_.last_zxid == compared_from_->zxid;
    const std::optional<TreeDigest> expected = digest || !at_snapshot ? digest : compared_from_->digest;
    if (!expected || expected->version != TreeDigest{}.version || expected->sum == 0) return;  // 0: not computed yet
    if (state_.tree.has_digest(expected->sum)) {
      state_.strayed = {};
    } else if (state_.strayed == Zxid()) {
      state_.strayed = state_.last_zxid;
      is_unconfirmed_ = at_snapshot;
    }
  }

  Result<Pieces> open(env::Files& files, const std::string& name, Compression compression) {
    const auto file = files.open(name, env::Files::Open::read_only);
    if (!file) return std::unexpected(file.error());
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    return Pieces::open(files, name, compression, [this, done = uint64_t{0}, total = *size](size_t bytes) mutable {
      done += bytes;
      if (progress_) progress_(done, total);
    });
  }

  env::Files& data_;
  env::Files& logs_;
  const Progress& progress_;
  const Replay& replay_;
  std::string folder_, log_folder_;     // empty, or with a slash behind it
  std::vector<std::string> snapshots_;  // the newest first
  std::vector<Zxid> log_names_;         // by zxid
  ApacheState state_;
  std::optional<SnapshotDigest> compared_from_;
  bool is_unconfirmed_ = false;  // only the first comparison has shown a difference
};

}  // namespace

Result<ApacheState> read_apache_state(env::Files& data, env::Files& logs, const Progress& progress,
                                      const Replay& replay) {
  return StateReader(data, logs, progress, replay).read();
}

}  // namespace conclave::migrate
