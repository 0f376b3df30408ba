#include "admin/backup/core/new_cell.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "admin/backup/core/held_state.h"
#include "admin/backup/core/immediate_worker.h"
#include "base/assert.h"
#include "base/plant.h"
#include "consensus/paxos/parts/ballots.h"
#include "env/faults.h"
#include "state/keys/keyspace.h"
#include "state/keys/planner/closure.h"
#include "state/service/evaluate/evaluator.h"
#include "state/txn/cell_record.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"

namespace conclave::backup {
namespace {

constexpr size_t kSliceBytes = 1 << 20;
constexpr uint64_t kSegmentBytes = 64 << 10;  // it holds one record: a replica begins another one when it starts
constexpr uint64_t kRoundMax = INT32_MAX;     // clients take a zxid for a signed number

// Two restores of one backup must not give the same revisions either. This grows faster than a cell's revision, and
// stays below 10^14 until 2051: Lua, in which clients are written, prints larger numbers with an exponent.
int64_t revision_by_clock(const env::Clock& clock) {
  constexpr int64_t kYear2020Ms = 1'577'836'800'000, kRevisionsPerMs = 100;
  return (clock.wall_ms() - kYear2020Ms) * kRevisionsPerMs;
}

// The master of one epoch without a cell: each fact applies at once.
class Closer {
 public:
  Closer(state::Service& service, Epoch epoch, const env::Clock& clock)
      : service_(service), evaluator_(service, epoch, {}), clock_(clock) {}

  void run(SessionId session, state::RequestBody body) {
    const state::Request request{.session = session, .body = std::move(body)};
    const auto evaluated = evaluator_.evaluate(request, {.time_ms = clock_.wall_ms()});
    const auto* txn = std::get_if<state::Transaction>(&evaluated);
    CONCLAVE_ASSERT(txn != nullptr);  // nobody else asks for anything
    service_.apply(*txn);
    evaluator_.on_applied(txn->zxid);
  }

 private:
  state::Service& service_;
  state::Evaluator evaluator_;
  const env::Clock& clock_;
};

}  // namespace

Result<NewCell> begin_incarnation(state::Service& service, const storage::SnapshotMeta& at, consensus::Ballot promised,
                                  EngineNumber engine, const std::vector<ReplicaId>& founders, const env::Clock& clock,
                                  env::Entropy& entropy) {
  CONCLAVE_ASSERT(!founders.empty());
  const uint64_t round = std::max({promised.round, at.ballot.round, uint64_t{service.last_zxid().epoch().value}});
  if (round + kRoundsAhead > kRoundMax) {
    return fail(ErrorKind::limit, "cannot restore the cell again: its epoch number would exceed the maximum");
  }
  const uint64_t ahead = CONCLAVE_PLANT(epochs_not_ahead) ? 0 : kRoundsAhead;
  const consensus::Ballot ballot = paxos::next_ballot(founders.front(), round + ahead);  // the other engines take any

  Closer closer(service, ballot.epoch(), clock);
  const bool has_secret = !service.cell_secret().empty();
  // A state without a secret comes from ZooKeeper. The repair settings of a former cell are about its former members.
  const DataFormat format = has_secret ? service.data_format() : kNewestDataFormat;
  closer.run(SessionId(),
             state::EpochStartRequest{.secret = has_secret ? Bytes() : entropy.bytes(state::kCellSecretBytes),
                                      .record = state::first_record(format)});
  for (const state::SessionView& session : service.sessions()) {
    const SessionId id = session.id;
    if (CONCLAVE_PLANT(former_sessions_go_on)) break;
    while (service.session(id)) closer.run(id, state::CloseSessionRequest{.expired = true});
  }
  if (service.keyspace().is_open()) {
    const keys::Request restore{keys::Caller::cell(), keys::RestoreRequest{revision_by_clock(clock)}};
    closer.run(SessionId(), state::KeysRequest{encode(restore)});
  }
  if (keys::closure_of(service.keyspace().urls()) == keys::Closure::rollback) {
    const keys::Request reopen{keys::Caller::cell(), keys::AnnounceRequest{keys::kClosureMember, ""}};
    closer.run(SessionId(), state::KeysRequest{encode(reopen)});
  }
  service.set_membership({});  // the founders are the members

  NewCell cell{.at = at, .engine = engine, .founders = {}};
  cell.at.cell = CellId(entropy.u64() | 1);
  cell.at.index = at.index.next();
  cell.at.ballot = ballot;
  cell.at.zxid = service.last_zxid();
  cell.at.taken_ms = clock.wall_ms();
  for (const ReplicaId founder : founders) {
    cell.founders.push_back({.id = founder, .voter = true, .disk = consensus::DiskId(entropy.u64() | 1)});
  }
  std::ranges::sort(cell.founders, {}, &consensus::Member::id);
  return cell;
}

Result<storage::SnapshotFile> write_state(env::Files& files, const std::string& directory,
                                          const storage::SnapshotMeta& at, state::Service& service,
                                          const Progress& progress) {
  ImmediateWorker worker;
  env::Faults no_faults;
  auto store = storage::SnapshotStore::open(files, worker, no_faults, directory, at.cell);
  if (!store) return std::unexpected(store.error());
  auto writer = (*store)->begin(at, storage::SnapshotVersion{service.snapshot_version()});
  if (!writer) return std::unexpected(writer.error());
  const auto cursor = service.begin_snapshot();
  for (bool more = true; more;) {
    Bytes slice;
    more = cursor->next(kSliceBytes, &slice);
    const bool lasting = cursor->part() == state::SnapshotPart::nodes;
    Result<> written;
    (*writer)->append(std::move(slice), lasting ? storage::ChunkLife::lasting : storage::ChunkLife::once,
                      [&written](Result<> result) { written = std::move(result); });
    if (!written) return std::unexpected(written.error());
    if (progress) progress(cursor->nodes_emitted(), cursor->nodes_total());
  }
  Result<storage::SnapshotFile> file;
  (*writer)->commit([&file](Result<storage::SnapshotFile> result) { file = std::move(result); });
  return file;
}

Result<> make_data_directory(env::Files& files, const NewCell& cell, ReplicaId self, state::Service& service,
                             const env::Clock& clock, const Progress& progress) {
  if (auto snapshot = write_state(files, kSnapshotDirectory, cell.at, service, progress); !snapshot) {
    return std::unexpected(snapshot.error());
  }
  return make_journal(files, storage::kJournalDirectory, cell, self, clock);
}

Result<> make_journal(env::Files& files, const std::string& directory, const NewCell& cell, ReplicaId self,
                      const env::Clock& clock) {
  const auto founder = std::ranges::find(cell.founders, self, &consensus::Member::id);
  CONCLAVE_ASSERT(founder != cell.founders.end());
  if (auto made = files.make_directory(directory); !made) return made;
  const storage::Identity identity{
      .cell = cell.at.cell, .replica = self, .disk = founder->disk, .founders = cell.founders, .listed = true};
  if (auto saved = storage::save_identity(files, directory, identity); !saved) return saved;

  ImmediateWorker worker;
  env::Faults no_faults;
  auto opened = storage::Journal::open(
      files, worker, clock, no_faults, directory,
      {.cell = cell.at.cell, .replica = self, .engine = cell.engine, .segment_bytes = kSegmentBytes}, cell.at.index);
  if (!opened) return std::unexpected(opened.error());
  std::optional<Error> failure;
  bool durable = false;
  opened->journal->on_failure([&failure](Error error) { failure = std::move(error); });
  opened->journal->append(
      {.number = 1, .hard_state = consensus::HardState{.promised = cell.at.ballot, .committed = cell.at.index}},
      [&durable] { durable = true; });
  if (failure) return std::unexpected(*failure);
  CONCLAVE_ASSERT(durable);
  return files.sync_directory("");
}

}  // namespace conclave::backup
