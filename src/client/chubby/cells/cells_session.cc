// The sessions with the cells as one session (X2).
#include <algorithm>
#include <fmt/format.h>

#include "base/assert.h"
#include "base/plant.h"
#include "client/chubby/cells/cells.h"

namespace conclave::chubby {
namespace {

constexpr Duration kEndPatienceOfCells = Duration::seconds(5);
// An idle session that ends during jeopardy reports nothing.
constexpr Duration kReviewInJeopardy = Duration::millis(250);

std::vector<std::string> names_of_cells(const std::vector<CellReplicas>& cells) {
  std::vector<std::string> names;
  names.reserve(cells.size());
  for (const CellReplicas& cell : cells) names.push_back(cell.name);
  return names;
}

}  // namespace

Cells::Cells(const env::Clock& clock, env::Executor& executor, env::Network& network, env::Entropy& entropy,
             const std::vector<CellReplicas>& cells, const Options& options)
    : Cells(executor, entropy, names_of_cells(cells),
            [&clock, &executor, &network, &entropy, cells, options,
             members = std::make_shared<std::vector<KnownMembers>>(cells.size())](size_t cell) {
              Options own = options;
              own.members = {members, &(*members)[cell]};
              own.cell = cells[cell].name;
              own.replicas = cells[cell].replicas;
              return std::make_unique<Client>(clock, executor, network, entropy, std::move(own));
            }) {}

Cells::Cells(env::Executor& executor, env::Entropy& entropy, std::vector<std::string> names, Connect connect)
    : executor_(executor),
      entropy_(entropy),
      names_(std::move(names)),
      connect_(std::move(connect)),
      review_timer_(executor),
      line_(executor, [this] {
        const SessionState state = session_state();
        return state != SessionState::jeopardy && state != SessionState::expired;
      }) {
  CONCLAVE_ASSERT(!names_.empty());
  begin_sessions();
}

Cells::~Cells() = default;

void Cells::later(Task task) {
  executor_.post(alive_.guard(std::move(task)));
}

void Cells::begin_sessions() {
  std::vector<std::unique_ptr<LockService>> services;
  std::vector<NameSpace::Cell> cells;
  for (size_t cell = 0; cell < names_.size(); ++cell) {
    services.push_back(connect_(cell));
    services.back()->on_session([this](SessionEvent) { review(); });
    cells.push_back({.name = names_[cell], .service = services.back().get()});
  }
  const SpreadNode home{
      .named = {.cell = 0, .path = "/"}, .token = "/", .opened = {.handle = services.front()->root()}};
  handles_[root()] = {.node = std::make_shared<const SpreadNode>(home), .mode = {}, .on_event = nullptr};
  sessions_.push_back({.services = std::move(services), .names = NameSpace(std::move(cells))});
}

SessionState Cells::session_state() const {
  if (expiry_) return SessionState::expired;
  for (const SessionState state :
       {SessionState::expired, SessionState::jeopardy, SessionState::safe, SessionState::opening}) {
    const auto is_so = [state](const auto& service) { return service->session_state() == state; };
    if (std::ranges::any_of(sessions_.back().services, is_so)) return state;
  }
  return SessionState::none;
}

Client& Cells::slowest() {
  const auto& services = sessions_.back().services;
  const auto silent = std::ranges::find_if(services, [](const auto& service) {
    return service->session_state() != SessionState::safe && service->session_state() != SessionState::none;
  });
  return dynamic_cast<Client&>(silent == services.end() ? *services.front() : **silent);
}

Client& Cells::client_of(std::string_view cell) {
  const auto position = static_cast<size_t>(std::ranges::find(names_, cell) - names_.begin());
  return dynamic_cast<Client&>(*sessions_.back().services.at(position));
}

Client& Cells::first_to_expire() {
  const auto end_of = [](const std::unique_ptr<LockService>& service) {
    const SessionState state = service->session_state();
    const bool has_none = state == SessionState::none || state == SessionState::opening;
    return has_none ? Instant{INT64_MAX} : dynamic_cast<const Client&>(*service).lease_end();
  };
  return dynamic_cast<Client&>(**std::ranges::min_element(sessions_.back().services, {}, end_of));
}

void Cells::review() {
  if (expiry_) return;
  const auto tell = [this](SessionEvent event) {
    later([this, event] {
      const auto listener = listener_;
      if (listener) listener(event);
    });
  };
  const SessionState state = session_state();
  const bool was_in_jeopardy = std::exchange(in_jeopardy_, state == SessionState::jeopardy);
  if (state == SessionState::expired) {
    tell(SessionEvent::expired);
    retire(/*expired=*/true, kEndPatienceOfCells, [] {});
    return;
  }
  if (in_jeopardy_ != was_in_jeopardy) tell(in_jeopardy_ ? SessionEvent::jeopardy : SessionEvent::safe);
  if (in_jeopardy_) review_timer_.arm(kReviewInJeopardy, [this] { review(); });
  line_.advance();
}

void Cells::restart() {
  review();
  expiry_.reset();
}

void Cells::end(Duration patience, Task done) {
  // Behind all calls, or when half of the time is over.
  const auto once = std::make_shared<Task>(
      [this, patience, done = std::move(done)]() mutable { retire(/*expired=*/false, patience / 2, std::move(done)); });
  const auto go = [once] {
    if (*once) std::exchange(*once, nullptr)();
  };
  if (expiry_) return go();
  executor_.schedule(patience / 2, alive_.guard(go));
  line_.add({.id = CallId(++last_call_),
             .handle = HandleId(),
             .kind = Line::Kind::change,
             .closes = true,
             .start = [this, go](const TurnPtr&) { later(go); },
             .fail = [this, go](const CallError&) { later(go); }});
}

void Cells::retire(bool expired, Duration patience, Task done) {
  const auto former = std::prev(sessions_.end());
  std::vector<Duration> delays(names_.size());
  for (auto& [id, handle] : handles_) {
    const std::shared_ptr<const SpreadNode> node = std::exchange(handle.node, nullptr);
    if (node == nullptr || !expired || !former->names.at(node->cell).get_sequencer(node->opened.handle)) continue;
    delays[node->cell] = std::max(delays[node->cell], Duration::millis(handle.lock_delay_ms));
  }
  former->names.stop();
  CallError why{.code = CallCode::session_expired, .message = "the session was ended by this client"};
  for (size_t cell = 0; cell < names_.size(); ++cell) {
    if (former->names.at(cell).session_state() != SessionState::expired) continue;
    why.message = fmt::format("the session with cell {} has expired", names_[cell]);
    const auto* const client = dynamic_cast<const Client*>(former->services[cell].get());
    if (client != nullptr && !client->last_failure().empty()) why.message += ": " + client->last_failure();
  }
  if (expired) expiry_ = why;
  line_.give_up([](const Line::Call&) { return true; }, why);
  in_jeopardy_ = false;
  begin_sessions();
  if (expired && CONCLAVE_PLANT(session_ends_in_one)) return;

  const auto left = std::make_shared<size_t>(names_.size());
  const auto ended = [this, former, left, done = std::make_shared<Task>(std::move(done))] {
    if (--*left != 0) return;
    later([this, former, done] {
      sessions_.erase(former);
      (*done)();
    });
  };
  for (size_t cell = 0; cell < names_.size(); ++cell) {
    executor_.schedule(delays[cell], alive_.guard([service = former->services[cell].get(), patience, ended] {
      auto* const client = dynamic_cast<Client*>(service);
      if (client == nullptr) return ended();
      client->end(patience, ended);
    }));
  }
}

}  // namespace conclave::chubby
