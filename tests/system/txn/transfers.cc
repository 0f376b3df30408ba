// Moves money between accounts of several banks, one transfer after the other. For txn_test.py and measure.py.
//
//   txn_transfers [--cell HOST:PORT,... | --log FILE] [--transfers N | --seconds S] [--accounts N]
//                 [--seed N] [--kill STEP | --stop STEP] KIND:CONNECTION KIND:CONNECTION ...
//
// The decisions are in a cell, or in a log on this machine's disk; with neither each database commits by itself. KIND
// is postgres or mariadb; CONNECTION as `conclave txn recover` takes it. Each database has the tables accounts(id,
// balance), with accounts from 0 on, and transfers(name, amount). With --cell a bank may also be files of that cell or
// of another one: KIND is cell then, and CONNECTION its HOST:PORT,...
//
// After N transfers, or S seconds, it ends; or it kills itself then, or stops until it is continued, as soon as one
// gets to STEP (those of steps.h). Prints `killed at STEP` or `stopped at STEP`, and for each transfer
//
//   NAME committed|aborted END TOTAL CONNECTING STATEMENTS PREPARING ENDING WHY
//
// where END is the monotonic clock in microseconds, and what follows is how long the whole and its parts took.
// With --settle NAME, which may be repeated, it only prints the outcomes of these transactions.
#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <getopt.h>
#include <memory>
#include <random>
#include <signal.h>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "bank.h"
#include "log_manager.h"
#include "manager.h"
#include "steps.h"

namespace conclave::transfers {
namespace {

using Clock = std::chrono::steady_clock;
constexpr auto kPause = std::chrono::milliseconds(50);  // before a database is tried again

struct Settings {
  std::string cell, log, step;
  int signal = 0;
  int transfers = 1;
  double seconds = 0;  // instead
  int accounts = 10;
  uint64_t seed = 1;
  std::vector<std::string> banks, to_settle;
};

[[noreturn]] void misused(const std::string& why) {
  std::fprintf(stderr, "txn_transfers: %s\n", why.c_str());
  std::exit(2);
}

template <class Number>
Number number(std::string_view text) {
  Number value{};
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, value).ptr != end) misused("not a number: " + std::string(text));
  return value;
}

Settings parse(int argc, char** argv) {
  enum : int { kCell, kLog, kTransfers, kSeconds, kAccounts, kSeed, kKill, kStop, kSettle };
  constexpr auto option = [](const char* name, int value) { return ::option{name, required_argument, nullptr, value}; };
  const std::vector<::option> options = {option("cell", kCell),           option("log", kLog),
                                         option("transfers", kTransfers), option("seconds", kSeconds),
                                         option("accounts", kAccounts),   option("seed", kSeed),
                                         option("kill", kKill),           option("stop", kStop),
                                         option("settle", kSettle),       {}};
  Settings settings;
  for (int which = 0; (which = ::getopt_long(argc, argv, "", options.data(), nullptr)) != -1;) {
    if (which == kCell) settings.cell = optarg;
    if (which == kLog) settings.log = optarg;
    if (which == kTransfers) settings.transfers = number<int>(optarg);
    if (which == kSeconds) settings.seconds = number<double>(optarg);
    if (which == kAccounts) settings.accounts = number<int>(optarg);
    if (which == kSeed) settings.seed = number<uint64_t>(optarg);
    if (which == kKill || which == kStop) settings.step = optarg;
    if (which == kKill) settings.signal = SIGKILL;
    if (which == kStop) settings.signal = SIGSTOP;
    if (which == kSettle) settings.to_settle.emplace_back(optarg);
    if (which == '?') std::exit(2);
  }
  settings.banks.assign(argv + optind, argv + argc);
  if (settings.banks.size() < 2) misused("name two banks at least");
  const auto of_cell = [](const std::string& bank) { return bank.starts_with("cell:"); };
  if (settings.cell.empty() && std::ranges::any_of(settings.banks, of_cell)) misused("files of a cell need --cell");
  if (!settings.step.empty() && std::ranges::find(kSteps, settings.step) == kSteps.end()) {
    misused(settings.step + " is no step");
  }
  return settings;
}

std::unique_ptr<Manager> make_manager(const Settings& settings, std::shared_ptr<blocking::Client> cell, Steps& steps) {
  // Recovery waits for the timeout of a lost transfer. A single transfer must succeed on a busy machine too.
  const bool is_single = settings.step.empty() && settings.seconds == 0 && settings.transfers == 1;
  if (cell != nullptr) return cell_manager(std::move(cell), steps, Duration::seconds(is_single ? 30 : 1));
  if (!settings.log.empty()) return log_manager(settings.log, settings.banks, steps);
  return no_manager();
}

class Teller {
 public:
  explicit Teller(const Settings& settings)
      : random_(settings.seed),
        accounts_(settings.accounts),
        cell_(settings.cell.empty() ? nullptr : open_cell(settings.cell)),
        manager_(make_manager(settings, cell_, steps_)) {
    for (const std::string& bank : settings.banks) {
      banks_.push_back(open_bank(bank, bank == "cell:" + settings.cell ? cell_ : nullptr));
    }
  }

  Steps& steps() { return steps_; }

  // Between any two. Banks are always used in one order: no database sees a deadlock over two of them.
  void transfer() {
    const size_t one = below(banks_.size());
    const size_t other = (one + 1 + below(banks_.size() - 1)) % banks_.size();
    const std::array<Bank*, 2> banks = {banks_[std::min(one, other)].get(), banks_[std::max(one, other)].get()};
    const auto begun = Clock::now();
    while (!banks[0]->open() || !banks[1]->open()) std::this_thread::sleep_for(kPause);
    const auto connected = Clock::now();
    steps_.begin(1 + static_cast<uint32_t>(below(2)));
    const std::unique_ptr<GlobalTransaction> transaction = manager_->begin();
    const txn::Ended ended = move_money(*transaction, banks);
    const auto end = Clock::now();
    const auto us = [](Clock::duration time) {
      return std::chrono::duration_cast<std::chrono::microseconds>(time).count();
    };
    std::puts(fmt::format("{} {} {} {} {} {} {} {} {}", transaction->name(), to_string(ended.outcome),
                          us(end.time_since_epoch()), us(end - begun), us(connected - begun),
                          steps_.statements.take_us(), steps_.preparing.take_us(), steps_.ending.take_us(), ended.why)
                  .c_str());
    std::fflush(stdout);
  }

 private:
  size_t below(size_t limit) { return static_cast<size_t>(random_() % limit); }

  txn::Ended move_money(GlobalTransaction& transaction, const std::array<Bank*, 2>& banks) {
    const int amount = static_cast<int>(below(201)) - 100;
    for (Bank* const bank : banks) {
      const Change change{.transfer = transaction.name(),
                          .account = below(static_cast<size_t>(accounts_)),
                          .amount = bank == banks[0] ? amount : -amount};
      auto changed = transaction.enlist(*bank, change);
      if (changed) changed = make(*bank, change);
      if (changed) continue;
      transaction.roll_back();
      return {.outcome = txn::Outcome::aborted, .why = changed.error().message};
    }
    return transaction.commit();
  }

  Result<> make(Bank& bank, const Change& change) {
    const Inside inside(steps_.statements);
    return bank.make(change);
  }

  Steps steps_;
  std::mt19937_64 random_;
  const int accounts_;
  const std::shared_ptr<blocking::Client> cell_;  // that decides; null: none does
  std::vector<std::unique_ptr<Bank>> banks_;
  const std::unique_ptr<Manager> manager_;
};

}  // namespace
}  // namespace conclave::transfers

int main(int argc, char** argv) {
  using namespace conclave::transfers;
  const Settings settings = parse(argc, argv);
  for (const std::string& name : settings.to_settle) {
    fmt::print("{}\n", to_string(conclave::txn::settle(*open_cell(settings.cell), name).value()));
  }
  if (!settings.to_settle.empty()) return 0;
  Teller teller(settings);
  const auto end = Clock::now() + std::chrono::duration<double>(settings.seconds);
  for (int i = 0; settings.seconds > 0 ? Clock::now() < end : i < settings.transfers; ++i) teller.transfer();
  if (settings.step.empty()) return 0;
  teller.steps().strike(settings.step, settings.signal);
  while (!teller.steps().struck()) teller.transfer();
}
