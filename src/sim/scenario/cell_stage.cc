#include "sim/scenario/cell_stage.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "replica/replica.h"
#include "sim/check/check_all.h"
#include "sim/cluster/clients/client_program.h"

namespace conclave::sim::scenario {
namespace {

constexpr Duration kPatience = Duration::seconds(20);
constexpr Duration kAftermath = Duration::seconds(8);  // enough for a lease and a lock-delay
constexpr Duration kBoot = Duration::millis(20);       // replicas have met

std::string in_one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

bool is_word(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) { return c >= 'a' && c <= 'z'; });
}

// Scripts mean something else by it.
bool is_taken(std::string_view name) {
  constexpr std::array<std::string_view, 19> kTaken = {
      "client", "until",  "status",  "tree", "sessions", "check",   "run", "load", "ask",  "master",
      "cell",   "engine", "engines", "for",  "quiet",    "program", "at",  "say",  "title"};
  const bool is_condition =
      name == "serving" || name == "agreed" || name == "answered" || name == "ended" || name == "free";
  return is_condition || std::ranges::find(kTaken, name) != kTaken.end() || (Machines::knows(name) && name != "drop");
}

// "Program a", "Store".
std::string title_of(std::string name) {
  if (name.size() == 1) return "Program " + name;
  name[0] = static_cast<char>(name[0] - 'a' + 'A');
  return name;
}

}  // namespace

Result<std::unique_ptr<CellStage>> CellStage::make(Command& command, const Variant& variant, Output& out) {
  Plan plan;
  plan.clients = 0;
  const std::string first = command.text("first", "1");
  const auto kind = consensus::parse_engine_kind(command.text("engine", std::string(to_string(variant.engine))));
  if (!kind) return std::unexpected(kind.error());
  plan.engine = static_cast<int64_t>(*kind);
  for (const auto& [name, value] : command.rest()) {
    if (auto set = apply_line(plan, fmt::format("{} {}", name, value)); !set) return std::unexpected(set.error());
  }
  plan.seed += variant.more_seed;
  if (auto valid = validate(plan); !valid) return std::unexpected(valid.error());
  if (auto finished = command.finished(); !finished) return std::unexpected(finished.error());
  std::unique_ptr<CellStage> stage(new CellStage(plan, variant));
  if (auto started = stage->start(first); !started) return std::unexpected(started.error());
  stage->ready_ = stage->now();
  if (variant.recording != nullptr) variant.recording->begin(stage->ready_);
  std::ranges::move(stage->told_, std::back_inserter(out));
  stage->told_.clear();
  return stage;
}

CellStage::CellStage(const Plan& plan, const Variant& variant)
    : plan_(plan),
      variant_(variant),
      cell_(std::make_unique<Cell>(plan_, findings_)),
      hosts_(*cell_),
      machines_(*cell_, hosts_, plan.seed),
      operator_(*cell_, hosts_, variant.recording, told_) {
  if (variant.recording != nullptr) {
    variant.recording->next_world();
    recorder_.emplace(*variant.recording).watch(*cell_);
  }
  cell_->when_exited([this](ReplicaId id) {
    const Cell::Exit exit = *cell_->exited(id);
    told_.push_back(
        fmt::format("replica {} {}: {}", id.value, exit.at_start ? "refuses to start" : "ended", exit.error.message));
  });
}

CellStage::~CellStage() {
  operator_.close();
  if (recorder_) recorder_->finish();
  for (const auto* const hosts : {&clients_, &programs_}) {
    for (const auto& [name, number] : *hosts) cell_->world().client(number).crash(Crash::kill);
  }
  cell_.reset();
}

// Before there is a master clocks may jump: beyond any election timeout at the chosen one, and at the others as far as
// they wait before they promise anything to anybody.
Result<> CellStage::start(const std::string& first) {
  cell_->start_all();
  for (uint32_t number = 0; number < cell_->clients(); ++number) cell_->start_client(number);
  if (first == "none") return {};
  const auto id = hosts_.replica(first);
  if (!id) return std::unexpected(id.error());
  cell_->world().run_for(kBoot);
  for (const ReplicaId other : cell_->replicas()) {
    const Duration jump = other == *id ? plan_.election_timeout_max * 2 : plan_.election_timeout_min - kBoot;
    cell_->world().host(other).jump_clock(std::max(jump, Duration{0}));
  }
  wait([&] { return serving() && cell_->master() == *id; }, kPatience, fmt::format("led by {}", id->value));
  return {};
}

Result<> CellStage::end() {
  return checked_ ? Result<>() : wrong("a cell ends with \"check\"");
}

// ---------------------------------------------------------------- commands

Result<> CellStage::perform(Command& command, Output& out) {
  checked_ = false;
  auto done = dispatch(command);
  tell_findings();
  std::ranges::move(told_, std::back_inserter(out));
  told_.clear();
  return done;
}

Result<> CellStage::dispatch(Command& command) {
  if (command.take("client")) return open_client(command);
  if (command.take("program")) return start_program(command);
  if (command.take("until")) return until(command);
  if (command.take("status")) return show_status(*cell_, told_), Result<>();
  if (command.take("tree")) return show_tree(*cell_, told_), Result<>();
  if (command.take("sessions")) return show_sessions(*cell_, names_, told_), Result<>();
  if (command.take("check")) return check(), Result<>();
  if (command.take("run")) {
    const auto time = parse_duration(command.word());
    if (!time) return std::unexpected(time.error());
    cell_->world().run_for(*time);
    return {};
  }
  if (command.take("load")) return command.take("ends") ? end_load() : wrong("load ends");
  const bool waits = !command.take("ask");
  for (const auto& [name, number] : clients_) {
    if (command.take(name)) return ask(name, command, waits);
  }
  for (const auto& [name, number] : programs_) {
    if (!command.take(name)) continue;
    if (!running(number)) return tell_impossible(command, fmt::format("{} is gone", name)), Result<>();
    Command request = command;
    request.word();
    cell_->log().leave_out(request.word());  // the file of a lock
    if (auto asked = program(number).ask(command); !asked) return asked;
    if (waits) wait([this, n = number] { return running(n) && program(n).is_done(); }, kPatience, name + " answered");
    return {};
  }
  const auto done = act(command);
  if (!done && done.error().kind == ErrorKind::unavailable) {
    tell_impossible(command, done.error().message);
    return {};
  }
  if (!done) return std::unexpected(done.error());
  return *done ? Result<>() : wrong(fmt::format("cells know no command \"{}\"", command.word()));
}

Result<bool> CellStage::act(Command& command) {
  if (!Operator::knows(Command(command).word())) return machines_.perform(command, told_);
  const auto done = operator_.perform(command);
  return done ? Result<bool>(true) : std::unexpected(done.error());
}

// What follows may still show why.
void CellStage::tell_impossible(Command& command, const std::string& why) {
  told_.push_back(fmt::format("{}possible: {}: {}", kNot, command.line(), why));
  command.drop_rest();
}

Result<> CellStage::open_client(Command& command) {
  const std::string name = command.word();
  const auto number = new_host(name);
  if (!number) return std::unexpected(number.error());
  std::vector<env::Address> servers;
  const auto replicas = hosts_.hosts(command.text("replicas", "*"));
  if (!replicas) return std::unexpected(replicas.error());
  for (const uint32_t id : *replicas) servers.push_back(World::address(id, Cell::kClientPort));
  const auto timeout = command.duration("timeout", Duration::seconds(10));
  if (!timeout) return std::unexpected(timeout.error());
  const bool read_only = command.text("read-only", "off") == "on";
  clients_[name] = *number;
  if (recorder_) {
    recorder_->add_program(World::kFirstClient + *number, {.name = name, .title = "Client " + name},
                           ProgramMessages::Protocol::zookeeper);
  }
  client::Options options{.servers = servers, .session_timeout = *timeout, .seed = *number + 1};
  options.read_only = read_only;
  cell_->world().client(*number).boot([this, name, options](const env::World& env) {
    return std::make_shared<Session>(env, options, name, cell_->recorder(), cell_->world().scheduler(), told_,
                                     data_given_);
  });
  const bool waits = !command.take("later");
  if (waits) {
    const auto is_connected = [&] {
      return running(*number) && session(*number).state() == client::SessionState::connected;
    };
    if (wait(is_connected, kPatience, name + " connected")) names_[session(*number).id()] = name;
  }
  return {};
}

Result<uint32_t> CellStage::new_host(const std::string& name) {
  if (!is_word(name)) return wrong(fmt::format("client \"{}\": a name is of small letters", name));
  if (is_taken(name)) return wrong(fmt::format("client \"{0}\": \"{0}\" means something else in scripts", name));
  if (clients_.contains(name) || programs_.contains(name)) {
    return wrong(fmt::format("there is a client {}: give a new name", name));
  }
  const auto number = static_cast<uint32_t>(plan_.clients) + static_cast<uint32_t>(clients_.size() + programs_.size());
  hosts_.add_client(name, number);
  return number;
}

Result<> CellStage::start_program(Command& command) {
  if (!plan_.has_lock_service()) return wrong("program: begin with \"cell lock-service=on\"");
  const std::string name = command.word();
  const auto number = new_host(name);
  if (!number) return std::unexpected(number.error());
  const std::string behind = command.text("behind");
  if (!behind.empty() && !behind.starts_with('/')) return wrong(fmt::format("behind={}: that is no path", behind));
  programs_[name] = *number;
  const uint32_t host = World::kFirstClient + *number;
  if (recorder_) {
    recorder_->add_program(host,
                           {.name = name, .title = title_of(name), .note = behind.empty() ? "" : "behind the lock"},
                           ProgramMessages::Protocol::chubby);
  }
  chubby::Options options{.grace = plan_.lock_grace};
  for (const ReplicaId id : cell_->replicas()) options.replicas.push_back(World::address(id.value, Cell::kLockPort));
  cell_->world().client(*number).boot([this, options, name, behind, n = *number](const env::World& env) {
    const auto host_of = [this](const std::string& other) {
      const auto found = programs_.find(other);
      return found == programs_.end() ? "" : World::address(World::kFirstClient + found->second, 0).host;
    };
    return std::make_shared<Program>(
        env, options,
        Program::Surroundings{
            .name = name, .behind = behind, .told = told_, .host_of = host_of, .on_change = [this, n] {
              show_stance(n);
            }});
  });
  show_stance(*number);
  return {};
}

void CellStage::show_stance(uint32_t number) {
  if (!recorder_ || !running(number)) return;
  using recording::Look;
  const Program& it = program(number);
  LockView::Belief belief;
  switch (it.stance()) {
    case Stance::idle:
      belief.is = "runs";
      break;
    case Stance::waits:
      belief.is = "waits for the lock", belief.look = Look::wait;
      break;
    case Stance::holds:
      belief.is = "holds the lock", belief.look = Look::hold, belief.holds = true;
      break;
    case Stance::in_jeopardy:
      belief.is = "holds the lock, in jeopardy", belief.look = Look::hold, belief.holds = true;
      break;
    case Stance::over:
      belief.is = "has lost its session";
      break;
  }
  recorder_->locks().believes(now(), World::kFirstClient + number, std::move(belief));
}

Result<> CellStage::ask(const std::string& name, Command& command, bool waits) {
  const uint32_t number = clients_.at(name);
  if (!running(number)) return tell_impossible(command, fmt::format("{} is gone", name)), Result<>();
  if (auto asked = session(number).ask(command); !asked) return asked;
  if (waits) wait([&] { return running(number) && session(number).is_done(); }, kPatience, name + " answered");
  return {};
}

Result<> CellStage::end_load() {
  const auto running_load = [this](uint32_t number) { return number < cell_->clients() && running(number); };
  for (uint32_t number = 0; running_load(number); ++number) cell_->client(number).stop_asking();
  const auto is_idle = [&] {
    for (uint32_t number = 0; running_load(number); ++number) {
      if (cell_->client(number).under_way() > 0) return false;
    }
    return true;
  };
  wait(is_idle, kPatience, "load ended");
  return {};
}

// ---------------------------------------------------------------- waiting

bool CellStage::wait(const std::function<bool()>& reached, Duration limit, const std::string& what) {
  if (cell_->world().run_until(reached, limit)) return true;
  told_.push_back(std::string(kNot) + fmt::format("{} within {}", what, to_text(limit)));
  return false;
}

Result<> CellStage::until(Command& command) {
  const auto limit = command.duration("within", kPatience);
  if (!limit) return std::unexpected(limit.error());
  if (!command.has_word()) return wrong("until what?");
  std::string what = command.line().substr(command.line().find("until") + 6);
  what = what.substr(0, what.find(" within="));
  const auto reached = condition(command);
  if (!reached) return std::unexpected(reached.error());
  wait(*reached, *limit, what);
  return {};
}

Result<std::function<bool()>> CellStage::condition(Command& command) {
  if (command.take("serving")) return [this] { return serving(); };
  if (command.take("agreed")) return [this] { return agreed(); };
  if (command.take("answered")) {
    return [this] {
      return std::ranges::all_of(clients_,
                                 [this](const auto& c) { return !running(c.second) || session(c.second).is_done(); }) &&
             std::ranges::all_of(programs_,
                                 [this](const auto& p) { return !running(p.second) || program(p.second).is_done(); });
    };
  }
  for (const auto& [name, number] : clients_) {
    if (command.take(name)) return session_condition(name, command);
  }
  for (const auto& [name, number] : programs_) {
    if (command.take(name)) return program_condition(name, command);
  }
  if (command.take("free")) {
    return [this, path = command.word()] {
      const auto master = cell_->master();
      const state::Lock* const lock = master ? cell_->at(*master).state().lock(path) : nullptr;
      return master && (lock == nullptr || !lock->is_held());
    };
  }
  const bool is_master = command.take("master");
  const bool is_not = is_master && command.take("not");
  if (!is_master && !command.take("ended")) return wrong(fmt::format("until \"{}\": what is that?", command.word()));
  const auto id = hosts_.replica(command.word());
  if (!id) return std::unexpected(id.error());
  if (!is_master) return [this, id = *id] { return !cell_->running(id); };
  return [this, id = *id, is_not] {
    const auto master = cell_->master();
    return master && (*master == id) != is_not;
  };
}

Result<std::function<bool()>> CellStage::session_condition(const std::string& name, Command& command) {
  const uint32_t number = clients_.at(name);
  const std::string word = command.word();
  const auto wanted = word == "connected"      ? client::SessionState::connected
                      : word == "disconnected" ? client::SessionState::connecting
                                               : client::SessionState::expired;
  if (wanted == client::SessionState::expired && word != "expired") {
    return wrong("sessions are connected, disconnected or expired");
  }
  return [this, number, wanted] { return running(number) && session(number).state() == wanted; };
}

Result<std::function<bool()>> CellStage::program_condition(const std::string& name, Command& command) {
  const uint32_t number = programs_.at(name);
  const std::string word = command.word();
  const auto wanted = word == "waits" ? Stance::waits : word == "holds" ? Stance::holds : Stance::over;
  if (wanted == Stance::over && word != "over") return wrong("a program waits, holds, or its session is over");
  return [this, number, wanted] { return running(number) && program(number).stance() == wanted; };
}

// ---------------------------------------------------------------- faults at their time

Result<> CellStage::at(Duration time, const std::string& fault) {
  const std::string what = Command(fault).word();
  if (!Machines::knows(what) && !Operator::knows(what))
    return wrong("at TIME: what is done to a machine, such as \"kill 2\"");
  const Instant when = ready_ + time;
  if (when <= now() && now() > ready_) {
    return wrong(fmt::format("at {}: that time has passed here; write it right below \"cell\"", to_text(time)));
  }
  const auto line = later_.emplace(when, fault);
  last_fault_ = std::max(last_fault_, when);
  cell_->world().scheduler().at(when, [this, line, fault] {
    later_.erase(line);
    Command command(fault);
    auto done = act(command);
    if (done) {
      if (auto finished = command.finished(); !finished) done = std::unexpected(finished.error());
    }
    if (done) return;
    if (!variant_.goes_on) return tell_impossible(command, done.error().message);
    variant_.recording->note(now(), "Not possible: " + fault, done.error().message);
  });
  return {};
}

void CellStage::go_on(bool is_derailed, Output& out) {
  const Instant end = std::max(last_fault_, is_derailed ? now() : Instant()) + kAftermath;
  if (end > now()) cell_->world().run_for(end - now());
  check();
  tell_findings();
  std::ranges::move(std::exchange(told_, {}), std::back_inserter(out));
}

std::string CellStage::value(std::string_view name) const {
  const auto master = cell_->master();
  if (!master) return "nobody";
  if (name == "master") return to_string(*master);
  if (name == "ballot") return to_string(cell_->at(*master).role().ballot);
  const auto& locks = cell_->at(*master).state().locks();
  if (locks.empty()) return "nobody";
  const state::Lock& lock = locks.begin()->second;
  if (name == "generation") return text_of(lock.generation());
  if (name != "holder") return std::string(name);
  for (const state::LockPlace& place : lock.places()) {
    for (const auto& [program_name, number] : programs_) {
      const bool runs = cell_->world().client(number).running();
      const bool is_it = runs && cell_->world().client(number).process<Program>().session() == place.holder.session;
      if (is_it && !place.lost) return program_name;
    }
  }
  return "nobody";
}

bool CellStage::serving() {
  const auto master = cell_->master();
  if (!master) return false;
  return std::ranges::all_of(cell_->replicas(), [&](ReplicaId id) {
    const bool is_member = cell_->membership().find(id) != nullptr;
    return !is_member || !cell_->running(id) || (cell_->up(id) && cell_->at(id).serving());
  });
}

bool CellStage::agreed() {
  if (!serving()) return false;
  return std::ranges::all_of(cell_->replicas(), [&](ReplicaId id) {
    if (!cell_->running(id)) return true;
    const replica::Replica& replica = cell_->at(id);
    return replica.state().last_zxid() == cell_->log().last() && replica.status().damaged == 0;
  });
}

// ---------------------------------------------------------------- what is wrong

void CellStage::tell_findings() {
  const check::Violations& found = findings_.list();
  for (; findings_told_ < found.size(); ++findings_told_) {
    const check::Violation& one = found[findings_told_];
    told_.push_back(std::string(kFound) + one.checker + ": " + in_one_line(one.what));
  }
}

void CellStage::check() {
  for (const auto& [when, fault] : later_) {
    if (!variant_.goes_on) told_.push_back(fmt::format("{}possible: {}: the scenario ends before", kNot, fault));
  }
  operator_.check();
  for (const auto& [name, number] : clients_) {
    if (running(number)) session(number).note_contact();
  }
  check::History history = cell_->recorder().history();
  history.log = cell_->log().log();
  history.ended = cell_->world().now();
  check::CheckOptions options;
  options.expiry.drift_ppm = plan_.clock_drift_ppm;
  const check::Report report = check::check_all(history, options);
  for (const check::Violation& one : report.violations) {
    told_.push_back(std::string(kFound) + one.checker + ": " + in_one_line(one.what));
  }
  if (report.violations.empty() && !findings_.any()) {
    told_.push_back(fmt::format("ok: {} operations, {} watch events, {} transactions", history.operations.size(),
                                history.watch_events.size(), history.log.size()));
  }
  checked_ = true;
}

}  // namespace conclave::sim::scenario
