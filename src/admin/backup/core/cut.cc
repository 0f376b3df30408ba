#include "admin/backup/core/cut.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <utility>
#include <variant>

#include "commit/names.h"
#include "commit/record.h"
#include "state/service/evaluate/evaluator.h"
#include "state/txn/transaction.h"

namespace conclave::backup {
namespace {

std::string_view last_name(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool says_committed(std::string_view path, BytesView contents) {
  if (!commit::may_be_record(path)) return false;
  const auto record = commit::parse_record(contents);
  return record && record->state == commit::Decision::committed;
}

// The transaction of the promise that this node holds.
std::optional<std::string> promised_by(std::string_view path) {
  if (path.substr(0, path.rfind('/')) != commit::kHeldDirectory) return std::nullopt;
  const auto branch = commit::parse_branch(last_name(path));
  return branch ? std::optional(branch->transaction) : std::nullopt;
}

class WindowReader {
 public:
  explicit WindowReader(const Rounds& rounds) : window_{.rounds = rounds} {}

  // `service`: before the transaction.
  void see(const state::Service& service, const state::Transaction& txn) {
    if (txn.zxid <= window_.rounds.floor) return;
    read_floor(service);
    const auto step = [&](std::string transaction, Window::Phase phase) {
      window_.steps.push_back(
          {.transaction = std::move(transaction), .phase = phase, .zxid = txn.zxid, .before = service.last_zxid()});
    };
    for (const state::FactBody& fact : txn.facts) {
      if (const auto* made = std::get_if<state::CreateTxn>(&fact)) {
        note_name(made->path, made->data);
        if (auto transaction = promised_by(made->path)) step(*std::move(transaction), Window::Phase::promised);
      } else if (const auto* written = std::get_if<state::SetDataTxn>(&fact)) {
        if (!says_committed(written->path, written->data)) continue;
        // Recovery writes a record again to mark the participants that have ended.
        const auto former = service.get(written->path, state::super_identities());
        if (former && says_committed(written->path, former->data)) continue;
        step(std::string(last_name(written->path)), Window::Phase::decided);
      } else if (const auto* removed = std::get_if<state::DeleteTxn>(&fact);
                 removed != nullptr && txn.facts.size() > 1) {
        // A promise that is dropped is removed without other facts.
        if (auto transaction = promised_by(removed->path)) step(*std::move(transaction), Window::Phase::applied);
      }
    }
  }

  Window finish(const state::Service& service) {
    read_floor(service);
    return std::move(window_);
  }

 private:
  // Programs may keep their records in any directory.
  void read_floor(const state::Service& service) {
    if (std::exchange(floor_read_, true)) return;
    for (std::vector<std::string> paths = {""}; !paths.empty();) {
      const std::string path = std::move(paths.back());
      paths.pop_back();
      const BytesView contents = service.get(path, state::super_identities())->data;
      note_name(path, contents);
      if (says_committed(path, contents)) window_.committed.emplace(last_name(path));
      const auto children = service.children(path, state::super_identities());
      for (const std::string_view child : *children) paths.push_back(fmt::format("{}/{}", path, child));
    }
  }

  void note_name(std::string_view path, BytesView contents) {
    if (last_name(path) != commit::kCellFile) return;
    const std::string_view name = contents.substr(0, contents.find(' '));
    if (commit::is_cell_name(name)) window_.names.emplace(name);
  }

  Window window_;
  bool floor_read_ = false;
};

}  // namespace

Result<Window> read_window(env::Files& files, env::Files& journal, const Rounds& rounds) {
  WindowReader reader(rounds);
  const auto held =
      read_held_state(files, journal,
                      {.zxid_max = rounds.horizon,
                       .snapshot_max = rounds.floor,
                       .before_each = [&reader](const state::Service& service, const state::Transaction& txn) {
                         reader.see(service, txn);
                       }});
  if (!held) return std::unexpected(held.error());
  if (held->service->last_zxid() != rounds.horizon) {
    return fail(ErrorKind::unavailable,
                fmt::format("the replica's log does not have the transactions from {:#x} to {:#x}", rounds.floor.value,
                            rounds.horizon.value));
  }
  return reader.finish(*held->service);
}

Cut find_cut(const std::vector<Window>& windows) {
  Cut cut;
  std::map<std::string_view, std::vector<std::pair<size_t, const Window::Step*>>> transactions;
  for (const Window& window : windows) {
    for (const Window::Step& step : window.steps) transactions[step.transaction].emplace_back(cut.zxids.size(), &step);
    cut.zxids.push_back(window.rounds.ceiling);
    cut.committed.insert(window.committed.begin(), window.committed.end());
    cut.names.insert(window.names.begin(), window.names.end());
  }
  for (bool moved = true; std::exchange(moved, false);) {
    for (const auto& [transaction, steps] : transactions) {
      auto first_missing = Window::Phase::applied;
      for (const auto& [cell, step] : steps) {
        if (step->zxid > cut.zxids[cell]) first_missing = std::min(first_missing, step->phase);
      }
      for (const auto& [cell, step] : steps) {
        if (step->phase <= first_missing || step->zxid > cut.zxids[cell]) continue;
        cut.zxids[cell] = step->before;
        moved = true;
      }
    }
  }
  for (size_t cell = 0; cell < windows.size(); ++cell) {
    for (const Window::Step& step : windows[cell].steps) {
      if (step.phase != Window::Phase::promised && step.zxid <= cut.zxids[cell]) cut.committed.insert(step.transaction);
    }
  }
  return cut;
}

Result<Settled> settle(const Cut& cut, HeldState* held) {
  state::Service& service = *held->service;
  Settled settled;
  std::vector<state::RequestBody> requests = {state::EpochStartRequest{}};
  for (const auto& [name, since] : service.promises()) {
    const auto branch = commit::parse_branch(name);
    const bool commits = branch && cut.committed.contains(branch->transaction);
    if (!commits && !(branch && cut.names.contains(branch->cell))) {
      settled.left.emplace_back(name);
      continue;
    }
    ++(commits ? settled.applied : settled.dropped);
    requests.emplace_back(state::DecideRequest{.name = std::string(name), .commit = commits});
  }
  if (requests.size() == 1) return settled;
  // A promise that the cell has accepted is within its limits, whatever they are.
  state::Evaluator evaluator(service, Epoch(service.last_zxid().epoch().value + 1),
                             {.transaction_bytes_max = state::EvaluatorSettings::kNoLimit});
  for (state::RequestBody& body : requests) {
    const state::Request request{.identities = state::super_identities(), .body = std::move(body)};
    const auto evaluated = evaluator.evaluate(request, {.time_ms = service.last_time_ms()});
    const auto* const txn = std::get_if<state::Transaction>(&evaluated);
    if (txn == nullptr)
      return fail(ErrorKind::corrupt, "the backup is inconsistent: a transaction across cells cannot be completed");
    service.apply(*txn);
    evaluator.on_applied(txn->zxid);
  }
  held->at.zxid = service.last_zxid();
  return settled;
}

}  // namespace conclave::backup
