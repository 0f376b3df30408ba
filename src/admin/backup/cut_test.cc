// admin/backup/core/cut.h over the disks of real replicas, which its own module may not use.
#include "admin/backup/core/cut.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "commit/names.h"
#include "commit/record.h"
#include "replica/testing/cell.h"

namespace conclave::backup {
namespace cut_test {

using replica::TestCell;
using Phase = Window::Phase;

TEST(Cut, GoesBackUntilNoStepLacksAnEarlierOne) {
  const auto step = [](const char* transaction, Phase phase, uint64_t zxid) {
    return Window::Step{.transaction = transaction, .phase = phase, .zxid = Zxid(zxid), .before = Zxid(zxid - 1)};
  };
  const Rounds rounds{.floor = Zxid(10), .ceiling = Zxid(20), .horizon = Zxid(30)};
  // Leaving out the decision of t leaves out the promise of u, and so what the other cell has applied of u.
  const Cut cut = find_cut(
      {{.rounds = rounds, .steps = {step("t", Phase::decided, 15), step("u", Phase::promised, 16)}},
       {.rounds = rounds,
        .steps = {step("v", Phase::applied, 12), step("u", Phase::applied, 18), step("t", Phase::promised, 21)}}});
  EXPECT_EQ(cut.zxids, (std::vector{Zxid(14), Zxid(17)}));
  EXPECT_EQ(cut.committed, std::set<std::string>{"v"});
}

// Three cells of one replica. Each transaction makes one file in all of them; cell 0 has the records.
class ThreeCells {
 public:
  static constexpr size_t kCells = 3;
  static constexpr char kName[] = "0123456789ab";

  explicit ThreeCells(uint64_t seed) : random_(seed) {
    for (size_t i = 0; i < kCells; ++i) {
      cells_.push_back(std::make_unique<TestCell>(seed + i, 1));
      cells_.back()->wait_for_master();
    }
    write(0, replica::create("/txn"));
    write(0, replica::create("/txn/cell", kName));
  }

  // Some steps of some transactions, which overlap. The program of transaction 0 is lost after its first commit.
  void work() {
    for (uint64_t steps = random_.below(12); steps > 0; --steps) {
      if (progress_.size() < 4 || random_.below(8) == 0) progress_.push_back(0);
      const size_t number = progress_.size() - 1 - random_.below(std::min<size_t>(4, progress_.size()));
      if (number != 0 || progress_[0] < kCells + 3) advance(number, progress_[number]++);
    }
  }

  // Asks the cells one after the other, while the work goes on.
  void ask(Zxid Rounds::* round) {
    for (size_t i = 0; i < kCells; ++i) {
      work();
      rounds_[i].*round = cells_[i]->at(1).state().last_zxid();
    }
  }

  std::vector<HeldState> back_up(Settled* all) {
    std::vector<Window> windows;
    for (size_t i = 0; i < kCells; ++i) {
      cells_[i]->world.run_for(Duration::seconds(2));  // until the journal says what is committed
      windows.push_back(read_window(files(i), files(i), rounds_[i]).value());
    }
    const Cut cut = find_cut(windows);
    std::vector<HeldState> states;
    for (size_t i = 0; i < kCells; ++i) {
      EXPECT_GE(cut.zxids[i], rounds_[i].floor);
      moved_back += cut.zxids[i] < rounds_[i].ceiling ? 1 : 0;
      states.push_back(read_held_state(files(i), files(i), {.zxid_max = cut.zxids[i]}).value());
      const Settled settled = settle(cut, &states.back()).value();
      all->applied += settled.applied;
      all->dropped += settled.dropped;
    }
    return states;
  }

  size_t transactions() const { return progress_.size(); }
  // Those whose decision was acknowledged so far.
  std::vector<size_t> decided;
  size_t moved_back = 0;

 private:
  env::Files& files(size_t cell) { return cells_[cell]->process(ReplicaId(1)).world.files; }
  void write(size_t cell, state::Request request) {
    request.identities = state::super_identities();
    ASSERT_EQ(cells_[cell]->write(ReplicaId(1), std::move(request))->outcome.code, state::Code::ok);
  }
  void advance(size_t number, size_t step) {
    const std::string id = fmt::format("{:024x}", number);
    const auto branch = [&](size_t cell) {
      return commit::name_of({.cell = kName, .transaction = id, .number = static_cast<uint32_t>(cell + 1)});
    };
    const auto record = [](commit::Decision state) {
      return to_text(commit::Record{.state = state, .timeout = Duration::seconds(3), .members = {{"cell x"}}});
    };
    const bool commits = number % 5 != 4;
    if (step == 0) return write(0, replica::create("/txn/" + id, record(commit::Decision::open)));
    if (const size_t cell = step - 1; cell < kCells) {
      const auto file = std::get<state::CreateRequest>(replica::create(fmt::format("/file-{}", number)).body);
      return write(cell, {.body = state::PrepareRequest{branch(cell), {{file}}, {Zxid()}}});
    }
    if (step == kCells + 1 && commits) {
      decided.push_back(number);
      return write(0, replica::set("/txn/" + id, record(commit::Decision::committed)));
    }
    if (const size_t cell = step - kCells - 2; cell < kCells) {
      return write(cell, {.body = state::DecideRequest{branch(cell), commits}});
    }
    if (step == 2 * kCells + 2) write(0, {.body = state::DeleteRequest{"/txn/" + id}});
  }

  Random random_;
  std::vector<std::unique_ptr<TestCell>> cells_;
  std::vector<size_t> progress_;  // steps taken, by transaction
  std::array<Rounds, kCells> rounds_;
};

TEST(Cut, CH_92_ATransactionOverCellsIsInAllBackupsOrInNone) {
  Settled settled;
  size_t moved_back = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    ThreeCells cells(seed * 10);
    for (int i = 0; i < 8; ++i) cells.work();
    const std::vector<size_t> decided_before = cells.decided;
    for (const auto round : {&Rounds::floor, &Rounds::ceiling, &Rounds::horizon}) cells.ask(round);
    cells.work();
    const std::vector<HeldState> states = cells.back_up(&settled);
    moved_back += cells.moved_back;
    for (const HeldState& state : states) EXPECT_TRUE(state.service->promises().empty()) << seed;
    for (size_t number = 0; number < cells.transactions(); ++number) {
      const auto having = std::ranges::count_if(
          states, [&](const HeldState& state) { return state.service->exists(fmt::format("/file-{}", number)); });
      const bool must = std::ranges::count(decided_before, number) != 0;
      const bool may = std::ranges::count(cells.decided, number) != 0;
      EXPECT_TRUE((having == 0 && !must) || (having == 3 && may))
          << "seed " << seed << ": " << number << " in " << having;
    }
  }
  EXPECT_GT(moved_back, 0U);
  EXPECT_GT(settled.applied, 0U);
  EXPECT_GT(settled.dropped, 0U);
}

}  // namespace cut_test
}  // namespace conclave::backup
