#include "client/blocking/txn/cell/cell.h"

#include <chrono>
#include <future>
#include <map>
#include <utility>

#include "client/blocking/txn/ledger.h"

namespace conclave::txn {

using chubby::CallCode;
using Kind = chubby::Change::Kind;

namespace {

constexpr Duration kPatience = Duration::seconds(10);  // with a cell that does not answer
// With one decision, before the next one is told: it may wait for the lease of a lost client that has a file cached.
constexpr Duration kTurn = Duration::millis(50);

std::unexpected<Error> failed(const chubby::CallError& error) {
  const bool unreachable = error.code == CallCode::session_expired || error.code == CallCode::deadline_exceeded ||
                           error.code == CallCode::cancelled;
  return fail(unreachable ? ErrorKind::unavailable : ErrorKind::invalid_argument, words(error));
}

// As all who use the cell know it.
Result<std::string> name_of_cell(const blocking::Client& client) {
  auto name = Ledger(client).cell({.timeout = kPatience});
  if (!name) return failed(name.error());
  return "cell " + *name;
}

// Whoever finds nothing promised comes behind somebody who has ended it, as it was decided.
Result<> ended(const chubby::Outcome<void>& decided) {
  if (!decided && decided.error().code != CallCode::no_node) return failed(decided.error());
  return {};
}

class CellDatabase final : public Database {
 public:
  explicit CellDatabase(blocking::Client& client) : client_(client) {}

  Result<std::string> name() override {
    if (client_.session_state() == chubby::SessionState::expired) client_.restart();
    return name_of_cell(client_);
  }

  Result<std::vector<std::string>> prepared() override {
    const auto promises = client_.list_promises({.timeout = kPatience});
    std::erase_if(deciding_, [](const auto& one) { return one.second.wait_for(kNow) == std::future_status::ready; });
    std::vector<std::string> names;
    if (!promises && promises.error().code == CallCode::not_supported) return names;  // then there can be none
    if (!promises) return failed(promises.error());
    for (const chubby::PromiseInfo& promise : *promises) names.push_back(promise.name);
    return names;
  }

  Result<bool> end(const Branch& branch, Decision decision, bool /*by_force*/) override {
    const std::string promise = name_of(branch);
    Answer& answer = deciding_[promise];
    if (!answer.valid()) {
      answer = client_.start<void>(
          [promise, commit = decision == Decision::committed](chubby::LockService& service,
                                                              chubby::Completion<void> done) {
            return service.decide(promise, commit, std::move(done));
          },
          {.timeout = kPatience});
    }
    const auto& core = client_.core();
    const Instant until = core->now() + kTurn;
    core->give_way([&] { return answer.wait_for(kNow) == std::future_status::ready; }, until);
    if (answer.wait_for(std::chrono::microseconds((until - core->now()).us)) != std::future_status::ready) return false;
    const auto done = ended(deciding_.extract(promise).mapped().get());
    if (!done) return std::unexpected(done.error());
    return true;
  }

 private:
  using Answer = std::future<chubby::Outcome<void>>;
  static constexpr std::chrono::seconds kNow{0};

  blocking::Client& client_;
  std::map<std::string, Answer> deciding_;  // by promise
};

}  // namespace

void CellParticipant::create(std::string name, Bytes contents) {
  change({.kind = Kind::create, .name = std::move(name), .contents = std::move(contents)});
}
void CellParticipant::set_contents(std::string name, Bytes contents, std::optional<uint64_t> generation) {
  change(
      {.kind = Kind::set_contents, .name = std::move(name), .contents = std::move(contents), .generation = generation});
}
void CellParticipant::remove(std::string name, std::optional<uint64_t> generation) {
  change({.kind = Kind::remove, .name = std::move(name), .generation = generation});
}
void CellParticipant::check(std::string name, std::optional<uint64_t> generation) {
  change({.kind = Kind::check, .name = std::move(name), .generation = generation});
}
void CellParticipant::lock(std::string name, std::optional<blocking::Lock>* held, blocking::LockOptions options) {
  options.wait = false;
  locks_.push_back({.name = std::move(name), .held = held, .options = std::move(options)});
}

Result<std::string> CellParticipant::begin(const Branch& branch) {
  promise_ = name_of(branch);
  return name_of_cell(client_);
}

blocking::CallOptions CellParticipant::begin_calls() {
  const std::lock_guard lock(mutex_);
  stop_ = std::stop_source();
  return {.timeout = std::nullopt, .stop = stop_.get_token()};
}

void CellParticipant::interrupt() {
  const std::lock_guard lock(mutex_);
  stop_.request_stop();
}

// Locks belong to the session, and need no promise: if the program is lost they are free again.
Result<> CellParticipant::prepare() {
  const blocking::CallOptions options = begin_calls();
  for (WantedLock& wanted : locks_) {
    auto taken = blocking::Lock::acquire(client_, wanted.name, wanted.options, options);
    if (!taken) return failed({.code = taken.error().code, .message = wanted.name});
    wanted.held->emplace(*std::move(taken));
  }
  if (changes_.empty()) return {};
  may_be_prepared_ = true;
  const auto promised = client_.prepare(promise_, changes_, options);
  if (!promised) return failed(promised.error());
  return {};
}

Result<> CellParticipant::end(Decision decision) {
  if (decision != Decision::committed) {
    for (WantedLock& wanted : locks_) wanted.held->reset();
  }
  if (!may_be_prepared_) return {};
  return ended(client_.decide(promise_, decision == Decision::committed, begin_calls()));
}

std::unique_ptr<Database> cell_database(blocking::Client& client) {
  return std::make_unique<CellDatabase>(client);
}

}  // namespace conclave::txn
