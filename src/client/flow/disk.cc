#include "client/flow/disk.h"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>
#include <utility>

#include "base/engine_number.h"
#include "client/flow/history.h"
#include "env/whole_file.h"
#include "wire/flow/disk.h"

namespace conclave::flow {
namespace {

// Of a journal whose entries are inputs of a flow (docs/internals/formats/journal.md). No engine of a cell has this
// number.
constexpr EngineNumber kOfFlows{64};
constexpr ReplicaId kSelf(1);
constexpr consensus::Ballot kBallot = {.round = 1, .replica = kSelf};

std::string title(EngineNumber number) {
  return number == kOfFlows ? "a process of a flow" : plain_title(number);
}

// A checkpoint that was not written completely may have filled the disk. Failures are ignored: the next start retries.
void remove_partial_checkpoints(env::Files& files) {
  constexpr std::string_view kPartial = ".new";  // env::write_whole()
  for (const std::string& name : files.list("").value_or(std::vector<std::string>())) {
    if (name.ends_with(kPartial) && wire::flow::parse_file_name(name.substr(0, name.size() - kPartial.size()))) {
      (void)files.remove(name);
    }
  }
}

// What the worker does, and what comes of it.
template <class T>
struct Job {
  Result<T> result;
};

}  // namespace

Result<std::unique_ptr<Disk>> Disk::open(const env::World& world, const std::string& flow, const Name& name,
                                         uint64_t segment_bytes) {
  if (auto locked = world.files.lock(); !locked) return std::unexpected(locked.error());
  auto owner = open_owner(world.files, world.entropy, flow, name);
  if (!owner) return std::unexpected(owner.error());
  remove_partial_checkpoints(world.files);
  return std::unique_ptr<Disk>(new Disk(world, *std::move(owner), segment_bytes));
}

bool Disk::has_run() const {
  const auto ids = list_checkpoints(world_.files);
  return world_.files.exists(kJournalDirectory).value_or(false) ||
         (ids && std::ranges::any_of(*ids, [](CheckpointId id) { return id.number > 0; }));
}

Result<Disk::Recovered> Disk::recover() {
  auto checkpoint = newest_checkpoint(world_.files);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const Index behind = *checkpoint ? (*checkpoint)->state.position : Index();
  auto opened =
      storage::Journal::open(world_.files, world_.journal_worker, world_.clock, world_.faults, kJournalDirectory,
                             {.cell = CellId(owner_.place),
                              .replica = kSelf,
                              .engine = kOfFlows,
                              .engine_title = title,
                              .segment_bytes = segment_bytes_,
                              .spare_segments_max = 1},
                             behind);
  if (!opened) return std::unexpected(opened.error());
  if (const auto& damaged = opened->recovered.damaged; !damaged.empty()) {
    return fail(ErrorKind::corrupt, fmt::format("the flow's journal is damaged at input {} and at {} more inputs",
                                                damaged.front().value, damaged.size() - 1));
  }
  Recovered out{.checkpoint = *std::move(checkpoint), .inputs = {}};
  for (const consensus::Entry& entry : opened->recovered.entries) {
    auto input = wire::flow::decode_input(entry.index, entry.payload.view());
    if (!input) return std::unexpected(input.error());
    out.inputs.push_back(*std::move(input));
  }
  if (auto whole = check_inputs(out.checkpoint, out.inputs); !whole) return std::unexpected(whole.error());
  journal_ = std::move(opened->journal);
  journal_->on_failure(alive_.guard([this](Error error) { fail_with(std::move(error)); }));
  return out;
}

void Disk::append(const std::vector<Input>& inputs, Task done) {
  consensus::Persist persist;
  for (const Input& input : inputs) {
    persist.entries.push_back({.index = input.position,
                               .ballot = kBallot,
                               .kind = consensus::EntryKind::transaction,
                               .payload = Blob(wire::flow::encode(input))});
  }
  journal_->append(persist, alive_.guard(std::move(done)));
}

void Disk::save(const Checkpoint& checkpoint, Task done) {
  const auto job = std::make_shared<Job<void>>();
  world_.snapshot_worker.submit(
      [job, &files = world_.files, checkpoint] {
        job->result = env::write_whole(files, wire::flow::file_name(checkpoint.id), wire::flow::encode(checkpoint));
        if (!job->result) remove_partial_checkpoints(files);
      },
      alive_.guard([this, job, done = std::move(done)]() mutable {
        if (!job->result) return fail_with(std::move(job->result.error()));
        done();
      }));
}

void Disk::load(CheckpointId id, std::move_only_function<void(Checkpoint)> done) {
  const auto job = std::make_shared<Job<Checkpoint>>();
  world_.snapshot_worker.submit([job, &files = world_.files, id] { job->result = read_checkpoint(files, id); },
                                alive_.guard([this, job, done = std::move(done)]() mutable {
                                  if (!job->result) return fail_with(std::move(job->result.error()));
                                  done(*std::move(job->result));
                                }));
}

void Disk::keep(const Needed& needed) {
  if (journal_ != nullptr) journal_->release(needed.behind);
  world_.snapshot_worker.submit(
      [&files = world_.files, needed] {
        const auto ids = list_checkpoints(files);
        if (!ids) return;
        for (const CheckpointId id : *ids) {
          // One that stays too long does no harm; the next call tries again.
          const bool stays = std::ranges::find(needed.checkpoints, id) != needed.checkpoints.end();
          if (!stays) (void)files.remove(wire::flow::file_name(id));
        }
      },
      [] {});
}

bool Disk::is_behind() const {
  return journal_ != nullptr && journal_->holdings().bytes_waiting > kBytesWaitingMax;
}

void Disk::fail_with(Error error) {
  if (auto failed = std::exchange(failed_, nullptr)) failed(std::move(error));
}

}  // namespace conclave::flow
