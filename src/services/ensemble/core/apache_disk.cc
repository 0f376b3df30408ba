#include "services/ensemble/core/apache_disk.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "admin/migrate/core/fence.h"
#include "admin/migrate/core/write_tree.h"
#include "base/log.h"
#include "env/whole_file.h"
#include "services/ensemble/core/finish/plan.h"
#include "wire/apache/data_files.h"
#include "wire/apache/log.h"

namespace conclave::ensemble {

using namespace wire::apache;

namespace {

constexpr uint64_t kStepBytes = 4 << 20;  // by which a log grows
constexpr size_t kReadBytes = 1 << 20;
constexpr size_t kRecordBytesMax = size_t{64} << 20;  // whatever jute.maxbuffer is

std::string in_folder(std::string_view name) {
  return fmt::format("{}/{}", kVersionFolder, name);
}

// The zxids of the snapshots or logs, sorted.
template <class Parse>
Result<std::vector<std::pair<Zxid, std::string>>> find(env::Files& files, Parse parse) {
  const auto names = files.list(kVersionFolder);
  if (!names) return std::unexpected(names.error());
  std::vector<std::pair<Zxid, std::string>> found;
  for (const std::string& name : *names) {
    if (const std::optional<Zxid> zxid = parse(name)) found.emplace_back(*zxid, in_folder(name));
  }
  std::ranges::sort(found);
  return found;
}
std::optional<Zxid> snapshot_of(std::string_view name) {
  const auto parsed = parse_snapshot_name(name);
  return parsed ? std::optional(parsed->zxid) : std::nullopt;
}

// Those for whose zxid `goes` says so, the newest first, each for good: what stays has no gap.
template <class Parse, class Goes>
Result<> remove_files(env::Files& files, Parse parse, Goes goes) {
  const auto found = find(files, parse);
  if (!found) return std::unexpected(found.error());
  for (auto file = found->rbegin(); file != found->rend(); ++file) {
    if (!goes(file->first)) continue;
    if (auto removed = files.remove(file->second); !removed) return removed;
    if (auto synced = files.sync_directory(kVersionFolder); !synced) return synced;
  }
  return {};
}

}  // namespace

// --- on the loop

void ApacheDisk::load(Loaded done) {
  auto stored = std::make_shared<Result<Stored>>();
  log_worker_.submit([files = files_, stored] { *stored = files->load(); },
                     alive_.guard([this, stored, done = std::move(done)]() mutable {
                       if (*stored && (*stored)->state != nullptr) behind_snapshot_ = (*stored)->state->transactions;
                       done(std::move(*stored));
                     }));
}

void ApacheDisk::write(std::vector<DiskStep> steps, Written done) {
  for (const DiskStep& step : steps) {
    if (std::holds_alternative<Record>(step)) ++behind_snapshot_;
    if (std::holds_alternative<Replace>(step)) behind_snapshot_ = 0;
    if (std::holds_alternative<Replace>(step) || std::holds_alternative<CutBehind>(step)) ++cuts_;
  }
  auto written = std::make_shared<Result<>>();
  log_worker_.submit([files = files_, written, steps = std::move(steps)] { *written = files->write(steps); },
                     [written, done = std::move(done)]() mutable { done(std::move(*written)); });
  if (behind_snapshot_ >= kSnapshotEvery && !making_snapshot_) make_snapshot();
}

void ApacheDisk::read(Zxid until, std::move_only_function<void(Result<State>)> done) {
  when_written([this, until, done = std::move(done)](Zxid) mutable {
    auto state = std::make_shared<Result<State>>();
    snapshot_worker_.submit([files = files_, until, state] { *state = files->read(until); },
                            [state, done = std::move(done)]() mutable { done(std::move(*state)); });
  });
}

void ApacheDisk::when_written(std::move_only_function<void(Zxid last)> then) {
  auto last = std::make_shared<Zxid>();
  log_worker_.submit([files = files_, last] { *last = files->last(); },
                     alive_.guard([last, then = std::move(then)]() mutable { then(*last); }));
}

void ApacheDisk::make_snapshot() {
  behind_snapshot_ = 0;
  making_snapshot_ = true;
  const auto tell = [](const Result<>& kept) {
    if (!kept) log::warning("ensemble", "could not write a snapshot", {{"reason", kept.error().message}});
  };
  when_written([this, tell](Zxid last) {
    auto made = std::make_shared<Result<std::string>>();
    snapshot_worker_.submit([files = files_, last, made] { *made = files->make_snapshot(last); },
                            alive_.guard([this, tell, made, cuts = cuts_] {
                              making_snapshot_ = false;
                              if (!*made) return tell(std::unexpected(made->error()));
                              auto kept = std::make_shared<Result<>>();
                              const auto keep = [files = files_, kept, name = **made, fits = cuts == cuts_] {
                                if (fits) {
                                  *kept = files->keep_snapshot(name);
                                } else {
                                  files->drop_snapshot(name);
                                }
                              };
                              log_worker_.submit(keep, [tell, kept] { tell(*kept); });
                            }));
  });
}

// --- on the workers

Result<Stored> ApacheDisk::Files::load() {
  log_.reset();
  prepared_.reset();
  for (env::Files* files : {&data_, &logs_}) {
    if (auto folder = files->make_directory(kVersionFolder); !folder) return std::unexpected(folder.error());
    if (auto synced = files->sync_directory(""); !synced) return std::unexpected(synced.error());
  }
  remove_unfinished();
  Stored stored;
  const auto snapshots = find(data_, snapshot_of);
  if (!snapshots) return std::unexpected(snapshots.error());
  last_ = {};
  is_unknown_ = snapshots->empty();
  if (!snapshots->empty()) {
    std::optional<Recent> recent;
    const auto remember = [&recent](Zxid before, Zxid zxid, BytesView transaction) {
      if (!recent) recent.emplace(before);
      recent->add({.zxid = zxid, .transaction = std::make_shared<const Bytes>(transaction)});
    };
    auto state = migrate::read_apache_state(data_, logs_, {}, {.until = {}, .on_transaction = remember});
    if (state) {
      if (state->torn_at) {
        if (auto cut = cut_torn(state->log, *state->torn_at); !cut) return std::unexpected(cut.error());
      }
      last_ = state->last_zxid;
      stored.recent = recent ? *std::move(recent) : Recent(last_);
      stored.state = std::make_shared<const migrate::ApacheState>(*std::move(state));
    } else if (state.error().kind == ErrorKind::corrupt) {
      is_unknown_ = true;
      stored.damage = state.error().message;
    } else {
      return std::unexpected(state.error());
    }
  }
  if (stored.state != nullptr && stored.state->is_fenced) {
    auto plan = load_plan();
    if (!plan) return std::unexpected(plan.error());
    stored.plan = *std::move(plan);
  }
  const auto accepted = read_epoch(kAcceptedEpochFile, last_.epoch());
  if (!accepted) return std::unexpected(accepted.error());
  const auto current = read_epoch(kCurrentEpochFile, last_.epoch());
  if (!current) return std::unexpected(current.error());
  stored.current = *current;
  if (stored.current < last_.epoch()) {  // a crash came between the transactions of an epoch and its file
    stored.current = last_.epoch();
    if (auto written = write_epoch(kCurrentEpochFile, stored.current); !written) {
      return std::unexpected(written.error());
    }
  }
  stored.accepted = std::max(*accepted, stored.current);
  return stored;
}

Result<std::optional<Record>> ApacheDisk::Files::load_plan() {
  const auto fence = migrate::read_fence(logs_);
  if (!fence) return std::unexpected(fence.error());
  const auto plan = *fence ? decode_finish_plan((*fence)->transaction) : std::nullopt;
  if (!plan) return fail(ErrorKind::corrupt, in_folder(kFenceFile) + " is damaged, or was written by a newer release");
  if (plan->last_before() == last_) return Record{plan->zxid, std::make_shared<const Bytes>((*fence)->transaction)};
  // The ensemble has continued without the plan, and a crash came between its snapshot and the removal of the logs.
  if (auto removed = last_ >= plan->zxid ? migrate::remove_fence(logs_) : Result<>(); !removed) {
    return std::unexpected(removed.error());
  }
  return std::nullopt;
}

// ZooKeeper's server does not start with a log in which a record lacks sectors.
Result<> ApacheDisk::Files::cut_torn(const std::string& log, uint64_t at) {
  log::warning("ensemble", "truncating incomplete transactions that a crash left at the end of the log",
               {{"log", log}, {"byte", at}});
  if (at == 0) {
    if (auto removed = logs_.remove(log); !removed) return removed;
    return logs_.sync_directory(kVersionFolder);
  }
  auto file = logs_.open(log, env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  if (auto cut = (*file)->resize(at); !cut) return cut;
  return (*file)->sync();
}

Result<> ApacheDisk::Files::write(const std::vector<DiskStep>& steps) {
  for (const DiskStep& any : steps) {
    if (intact_) intact_ = std::visit([this](const auto& of_kind) { return step(of_kind); }, any);
  }
  if (intact_) intact_ = flush();
  return intact_;
}

// ZooKeeper's server does not start when its log is ahead of currentEpoch, unless the next value lies beside that.
Result<> ApacheDisk::Files::step(const AcceptEpoch& step) {
  if (auto written = write_epoch(kAcceptedEpochFile, step.epoch); !written) return written;
  prepared_ = step.epoch;
  return prepare_epoch(kCurrentEpochFile, step.epoch);
}

Result<> ApacheDisk::Files::step(const EnterEpoch& step) {
  if (auto flushed = flush(); !flushed) return flushed;
  if (std::exchange(prepared_, std::nullopt) != step.epoch) return write_epoch(kCurrentEpochFile, step.epoch);
  return put_epoch_in_place(kCurrentEpochFile);
}

Result<> ApacheDisk::Files::step(const Record& step) {
  if (decode_finish_plan(*step.transaction)) {
    if (auto flushed = flush(); !flushed) return flushed;
    return migrate::write_fence(logs_, {.is_cell = false, .transaction = *step.transaction});
  }
  if (!log_) {
    auto log = logs_.open(in_folder(log_name(step.zxid)), env::Files::Open::create_or_truncate);
    if (!log) return std::unexpected(log.error());
    Bytes header;  // first of all: ZooKeeper's server does not start with a log that lacks it
    append_log_header(&header);
    if (auto written = (*log)->write_and_sync(0, header); !written) return written;
    if (auto synced = logs_.sync_directory(kVersionFolder); !synced) return synced;
    log_ = *std::move(log);
    position_ = size_ = header.size();
  }
  append_log_record(*step.transaction, &unwritten_);
  last_ = step.zxid;
  return ++unsynced_ < kTransactionsUnsyncedMax ? Result<>() : flush();
}

Result<> ApacheDisk::Files::flush() {
  if (unwritten_.empty()) return {};
  const uint64_t end = position_ + unwritten_.size();
  if (const uint64_t size = log_size(end, size_, kStepBytes); size != size_) {
    if (auto grown = log_->resize(size); !grown) return grown;
    size_ = size;
  }
  if (auto written = log_->write_at(position_, unwritten_); !written) return written;
  position_ = end;
  unwritten_.clear();
  unsynced_ = 0;
  return log_->sync();
}

// Snapshots first, then logs from their end on: at each step the rest is a state of its own.
Result<> ApacheDisk::Files::step(const CutBehind& step) {
  if (auto flushed = flush(); !flushed) return flushed;
  log_.reset();
  const auto is_behind = [&](Zxid zxid) { return zxid > step.last_kept; };
  if (auto removed = remove_files(data_, snapshot_of, is_behind); !removed) return removed;
  const auto snapshots = find(data_, snapshot_of);
  if (!snapshots) return std::unexpected(snapshots.error());
  if (snapshots->empty()) {  // logs alone are no state: the leader has to send its tree
    is_unknown_ = true;
    return {};
  }
  if (auto removed = remove_files(logs_, parse_log_name, is_behind); !removed) return removed;
  const auto logs = find(logs_, parse_log_name);
  if (!logs) return std::unexpected(logs.error());
  for (auto log = logs->rbegin(); log != logs->rend(); ++log) {
    if (auto cut = cut_log(log->second, step.last_kept); !cut) return cut;
  }
  last_ = std::min(last_, step.last_kept);
  return {};
}

Result<> ApacheDisk::Files::cut_log(const std::string& name, Zxid last_kept) {
  auto file = logs_.open(name, env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  LogReader reader(kRecordBytesMax);
  Bytes held;
  for (uint64_t read = 0;;) {
    auto piece = (*file)->read_at(read, kReadBytes);
    if (!piece) return std::unexpected(piece.error());
    read += piece->size();
    held += *piece;
    BytesView in = held;
    for (;;) {
      const uint64_t offset = reader.offset();
      const auto item = reader.next(&in, piece->empty());
      if (!item) return std::unexpected(item.error());
      if (std::holds_alternative<LogWaits>(*item)) break;
      if (std::holds_alternative<LogEnd>(*item)) return {};
      const auto transaction = decode_transaction(std::get<LogRecord>(*item).transaction);
      if (!transaction) return std::unexpected(transaction.error());
      if (transaction->header.zxid <= last_kept) continue;
      if (auto cut = (*file)->resize(offset); !cut) return cut;
      return (*file)->sync();
    }
    held.erase(0, held.size() - in.size());
  }
}

Result<> ApacheDisk::Files::step(const Replace& step) {
  unwritten_.clear();
  unsynced_ = 0;
  log_.reset();
  const Zxid zxid = step.state->last_zxid;
  const std::string name = in_folder(snapshot_name(zxid));
  if (auto written = migrate::write_apache_snapshot(data_, name + ".tmp", *step.state); !written) return written;
  // The old state is there until the new one is complete. If it has more, that would come back behind the new one. Then
  // it goes before: a crash may leave a server that has nothing and knows it, never one that has forgotten what it
  // acknowledged.
  if (last_ > zxid || is_unknown_) {
    if (auto removed = remove_old({}); !removed) return removed;
  }
  if (auto put = env::put_in_place(data_, name + ".tmp", name); !put) return put;
  last_ = zxid;
  is_unknown_ = false;
  return remove_old(zxid);
}

// All but this snapshot. Logs go last: alone they are no state.
Result<> ApacheDisk::Files::remove_old(std::optional<Zxid> kept) {
  if (auto removed = remove_files(data_, snapshot_of, [&](Zxid zxid) { return zxid != kept; }); !removed) {
    return removed;
  }
  return remove_files(logs_, parse_log_name, [](Zxid) { return true; });
}

void ApacheDisk::Files::remove_unfinished() {
  const auto names = data_.list(kVersionFolder);
  if (!names) return;
  for (const std::string& name : *names) {
    if (name.starts_with("snapshot.") && name.ends_with(".tmp")) (void)data_.remove(in_folder(name));
  }
}

Result<Disk::State> ApacheDisk::Files::read(Zxid until) const {
  auto state = migrate::read_apache_state(data_, logs_, {}, {.until = until, .on_transaction = {}});
  if (!state) return std::unexpected(state.error());
  if (state->last_zxid != until) {
    return fail(ErrorKind::not_found,
                fmt::format("the transaction log on disk ends at zxid 0x{:x}, but should end at 0x{:x}",
                            state->last_zxid.value, until.value));
  }
  return std::make_shared<const migrate::ApacheState>(*std::move(state));
}

Result<std::string> ApacheDisk::Files::make_snapshot(Zxid until) const {
  const auto state = read(until);
  if (!state) return std::unexpected(state.error());
  std::string name = in_folder(snapshot_name(until));
  if (auto written = migrate::write_apache_snapshot(data_, name + ".tmp", **state); !written) {
    return std::unexpected(written.error());
  }
  return name;
}

void ApacheDisk::Files::drop_snapshot(const std::string& name) {
  (void)data_.remove(name + ".tmp");  // what stays is written over
}

Result<> ApacheDisk::Files::keep_snapshot(const std::string& name) {
  if (auto put = env::put_in_place(data_, name + ".tmp", name); !put) return put;
  log_.reset();  // the next transaction begins another one, so that this one can go some day

  const auto snapshots = find(data_, snapshot_of);
  if (!snapshots) return std::unexpected(snapshots.error());
  if (snapshots->size() <= kSnapshotsKept) return {};
  const Zxid oldest = (*snapshots)[snapshots->size() - kSnapshotsKept].first;
  if (auto removed = remove_files(data_, snapshot_of, [&](Zxid zxid) { return zxid < oldest; }); !removed) {
    return removed;
  }
  // Logs are needed from the one on that has what follows the oldest snapshot.
  const auto logs = find(logs_, parse_log_name);
  if (!logs) return std::unexpected(logs.error());
  for (size_t i = 0; i + 1 < logs->size() && (*logs)[i + 1].first <= Zxid(oldest.value + 1); ++i) {
    if (auto removed = logs_.remove((*logs)[i].second); !removed) return removed;
  }
  return {};
}

Result<> ApacheDisk::Files::write_epoch(std::string_view name, Epoch epoch) {
  if (auto prepared = prepare_epoch(name, epoch); !prepared) return prepared;
  return put_epoch_in_place(name);
}

Result<> ApacheDisk::Files::prepare_epoch(std::string_view name, Epoch epoch) {
  auto file = data_.open(in_folder(name) + ".tmp", env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  if (auto written = (*file)->write_and_sync(0, epoch_text(epoch)); !written) return written;
  return data_.sync_directory(kVersionFolder);
}

Result<> ApacheDisk::Files::put_epoch_in_place(std::string_view name) {
  return env::put_in_place(data_, in_folder(name) + ".tmp", in_folder(name));
}

Result<Epoch> ApacheDisk::Files::read_epoch(std::string_view name, Epoch otherwise) {
  const auto there = data_.exists(in_folder(name));
  if (!there) return std::unexpected(there.error());
  if (!*there) return otherwise;
  const auto file = data_.open(in_folder(name), env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto text = (*file)->read_at(0, 64);
  if (!text) return std::unexpected(text.error());
  return parse_epoch_text(*text);
}

}  // namespace conclave::ensemble
