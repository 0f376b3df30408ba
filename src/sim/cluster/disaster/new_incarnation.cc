#include "sim/cluster/disaster/new_incarnation.h"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "admin/backup/core/new_cell.h"
#include "replica/replica.h"
#include "sim/cluster/keys/crowd.h"
#include "state/keys/keyspace.h"
#include "state/txn/transaction.h"
#include "storage/identity.h"

namespace conclave::sim {
namespace {

void complain(Cell& former, std::string what) {
  former.findings().add("disaster", "the new incarnation " + std::move(what));
}

// What ends all that belonged to clients.
std::vector<state::FactBody> endings_of(const state::Service& service) {
  std::vector<state::FactBody> facts{state::EpochStartTxn{}};
  for (const state::SessionView& session : service.sessions()) {
    state::CloseSessionTxn closing{.id = session.id, .ephemerals = {}, .locks = {}};
    for (std::string& path : service.ephemerals(session.id)) closing.ephemerals.push_back({.path = std::move(path)});
    facts.emplace_back(std::move(closing));
  }
  if (service.keyspace().is_open()) facts.emplace_back(state::KeysTxn{});  // the leap of its revision
  return facts;
}

// As transactions of the new epoch; the snapshot at `index` has them all.
void write_down(std::vector<state::FactBody> endings, Epoch epoch, Index index, int64_t time_ms, LogRecorder* log) {
  for (uint32_t n = 0; n < endings.size(); ++n) {
    state::Transaction txn;
    txn.zxid = Zxid(epoch, n + 1);
    txn.time_ms = time_ms;
    txn.facts.push_back(std::move(endings[n]));
    Bytes payload;
    state::encode(txn, &payload);
    log->committed({.index = index, .kind = consensus::EntryKind::transaction, .payload = Blob(std::move(payload))});
  }
}

// D4
void check_ended(Cell& former, const state::Service& service) {
  const auto held = std::ranges::count_if(service.locks(), [](const auto& lock) {
    return std::ranges::any_of(lock.second.places(), [](const state::LockPlace& place) { return !place.lost; });
  });
  if (service.session_count() + service.ephemeral_count() + static_cast<uint64_t>(held) == 0) return;
  complain(former, fmt::format("has {} sessions, {} ephemeral nodes and {} held locks of the former one (D4)",
                               service.session_count(), service.ephemeral_count(), held));
}

// D6
void check_refused(Cell& former, ReplicaId id, CellId cell, consensus::EngineKind engine) {
  Workbench workbench(former.world());
  const env::World env = workbench.with(former.world().host(id).disk().image());
  const auto journal = env.files.list(storage::kJournalDirectory);
  if (!journal || journal->empty()) return;  // it never came so far as to know its cell
  replica::Options options{.cell = cell};
  options.engine = engine;
  options.consensus.self = id;
  options.consensus.members = {{.id = id}};
  const auto opened = replica::Replica::open(env, std::move(options));
  if (opened) complain(former, fmt::format("takes the disk that replica {} had in the former one (D6)", id.value));
}

}  // namespace

std::optional<Heritage> make_incarnation(Cell& former, SavedState& saved, consensus::EngineKind engine,
                                         const std::vector<ReplicaId>& founders) {
  World& world = former.world();
  Workbench workbench(world);
  std::vector<state::FactBody> endings = endings_of(*saved.service);
  const Zxid last_saved = saved.service->last_zxid();
  const env::World env = workbench.with();
  auto made = backup::begin_incarnation(*saved.service, saved.at, saved.promised, consensus::number_of(engine),
                                        founders, env.clock, env.entropy);
  if (!made) {
    complain(former, "cannot be made: " + made.error().message);
    return std::nullopt;
  }
  check_ended(former, *saved.service);
  if (former.key_crowd() != nullptr) former.key_crowd()->restored(last_saved, *saved.service);
  write_down(std::move(endings), made->at.ballot.epoch(), made->at.index, env.clock.wall_ms(), saved.log.get());
  saved.log->leave_out(former.lock_crowd().strangers());
  if (made->at.zxid != saved.log->last()) {
    complain(former, fmt::format("begins with {:#x}; with every session ended it would be {:#x} (D4)",
                                 made->at.zxid.value, saved.log->last().value));
  }
  if (made->at.zxid.epoch() <= former.log().last().epoch()) {
    complain(former, fmt::format("begins with {:#x}, and the former one came to {:#x} (D5)", made->at.zxid.value,
                                 former.log().last().value));
  }

  // Disks have names that checks and nemesis know.
  for (consensus::Member& member : made->founders) member.disk = consensus::DiskId(member.id.value);
  for (const ReplicaId id : former.replicas()) {
    check_refused(former, id, made->at.cell, engine);
    world.host(id).disk().wipe();
    if (std::ranges::find(founders, id) == founders.end()) continue;
    const env::World fresh = workbench.with();
    const auto written = backup::make_data_directory(fresh.files, *made, id, *saved.service, fresh.clock, {});
    if (!written) complain(former, "cannot be written: " + written.error().message);
    world.host(id).disk().restore(workbench.disk());
  }
  world.forget_peer_frames();  // The new cell has another ID, so its handshake keeps these frames out.
  return Heritage{.world = &world,
                  .first_client = former.clients_end(),
                  .cell = made->at.cell,
                  .snapshot = made->at.index,
                  .log = saved.log.get(),
                  .key_crowd = former.key_crowd()};
}

}  // namespace conclave::sim
