#include "client/flow/history.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <map>

#include "storage/inspect.h"
#include "wire/flow/disk.h"

namespace conclave::flow {
namespace {

// Of entries that were written several times the last one counts.
class Inputs final : public storage::JournalInspector {
 public:
  explicit Inputs(Index behind) : behind_(behind) {}

  void on_record(const storage::JournalRecordView& record) override {
    if (record.type != storage::RecordType::entry || !record.identity_known || record.index <= behind_) return;
    found_[record.index] =
        record.checksum_ok
            ? wire::flow::decode_input(record.index, record.payload)
            : fail(ErrorKind::corrupt, fmt::format("{}: input {} is damaged", record.file, record.index.value));
  }
  Result<std::vector<Input>> take() {
    std::vector<Input> out;
    for (auto& [position, input] : found_) {
      if (!input) return std::unexpected(std::move(input.error()));
      out.push_back(*std::move(input));
    }
    return out;
  }

 private:
  const Index behind_;
  std::map<Index, Result<Input>> found_;
};

Result<std::vector<Input>> inputs_after(env::Files& files, const std::optional<Checkpoint>& checkpoint) {
  Inputs inputs(checkpoint ? checkpoint->state.position : Index());
  const auto read = storage::inspect_journal(files, kJournalDirectory, inputs);
  if (!read) return std::unexpected(read.error());
  auto found = inputs.take();
  if (!found) return found;
  if (auto whole = check_inputs(checkpoint, *found); !whole) return std::unexpected(whole.error());
  return found;
}

// Moves the start of `history` to the previous checkpoint, or to the first input. False: the journal does not reach.
bool extend_backwards(env::Files& files, History* history) {
  if (!history->checkpoint) return false;
  const auto ids = list_checkpoints(files).value_or(std::vector<CheckpointId>());
  std::optional<Checkpoint> previous;
  if (const auto id = std::ranges::upper_bound(ids, history->checkpoint->id, std::greater()); id != ids.end()) {
    auto read = read_checkpoint(files, *id);
    if (!read) return false;
    previous = *std::move(read);
  }
  auto inputs = inputs_after(files, previous);
  if (!inputs || inputs->empty()) return false;
  history->checkpoint = std::move(previous);
  history->inputs = *std::move(inputs);
  return true;
}

}  // namespace

Result<std::vector<CheckpointId>> list_checkpoints(env::Files& files) {
  const auto names = files.list("");
  if (!names) return std::unexpected(names.error());
  std::vector<CheckpointId> out;
  for (const std::string& name : *names) {
    if (const auto id = wire::flow::parse_file_name(name)) out.push_back(*id);
  }
  std::ranges::sort(out, std::greater());
  return out;
}

Result<Checkpoint> read_checkpoint(env::Files& files, CheckpointId id) {
  const std::string name = wire::flow::file_name(id);
  const auto file = files.open(name, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  const auto bytes = (*file)->read_at(0, *size);
  if (!bytes) return std::unexpected(bytes.error());
  auto checkpoint = wire::flow::decode_checkpoint(*bytes);
  if (!checkpoint) return fail(checkpoint.error().kind, name + ": " + checkpoint.error().message);
  return checkpoint;
}

Result<std::optional<Checkpoint>> newest_checkpoint(env::Files& files) {
  const auto ids = list_checkpoints(files);
  if (!ids) return std::unexpected(ids.error());
  std::optional<Error> damage;
  for (const CheckpointId id : *ids) {
    auto checkpoint = read_checkpoint(files, id);
    if (checkpoint) return std::optional(*std::move(checkpoint));
    if (!damage) damage = checkpoint.error();
  }
  if (damage) return std::unexpected(*std::move(damage));
  return std::nullopt;
}

Result<> check_inputs(const std::optional<Checkpoint>& checkpoint, const std::vector<Input>& inputs) {
  Index last = checkpoint ? checkpoint->state.position : Index();
  for (const Input& input : inputs) {
    if (input.position != last.next()) {
      return fail(ErrorKind::corrupt,
                  fmt::format("the flow's journal lacks inputs {} to {}", last.value + 1, input.position.value - 1));
    }
    last = input.position;
  }
  return {};
}

Result<History> read_history(env::Files& files, Index until) {
  auto owner = read_owner(files);
  if (!owner) return std::unexpected(owner.error());
  const auto has_journal = files.exists(kJournalDirectory);
  if (!has_journal) return std::unexpected(has_journal.error());
  if (!*has_journal)
    return fail(ErrorKind::not_found,
                "no journal found in the data directory: only a flow in `log` mode writes a journal");
  auto checkpoint = newest_checkpoint(files);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  auto inputs = inputs_after(files, *checkpoint);
  if (!inputs) return std::unexpected(inputs.error());
  History history{.owner = *std::move(owner), .checkpoint = *std::move(checkpoint), .inputs = *std::move(inputs)};
  while ((history.inputs.empty() || !check_until(history, until)) && extend_backwards(files, &history)) {
  }
  return history;
}

Result<> check_until(const History& history, Index until) {
  const uint64_t behind = history.checkpoint ? history.checkpoint->state.position.value : 0;
  const uint64_t last = behind + history.inputs.size();
  if (until == Index() || (until.value > behind && until.value <= last)) return {};
  if (history.inputs.empty())
    return fail(ErrorKind::invalid_argument, "the flow's journal has no inputs to replay after the checkpoint");
  return fail(ErrorKind::invalid_argument,
              fmt::format("the requested input is out of range: the journal only has inputs {} to {}{}", behind + 1,
                          last, behind == 0 ? "" : ": earlier inputs were replaced by a checkpoint"));
}

}  // namespace conclave::flow
