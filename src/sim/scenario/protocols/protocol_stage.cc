#include "sim/scenario/protocols/protocol_stage.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>

#include "base/codec/text.h"
#include "sim/cluster/plan/fault.h"
#include "sim/scenario/links.h"

namespace conclave::sim::scenario {
namespace {

constexpr Duration kLimit = Duration::seconds(5);
constexpr Duration kProtocolAftermath = Duration::millis(500);

}  // namespace

Result<> ProtocolStage::perform(Command& command, Output& out) {
  auto done = dispatch(command);
  std::ranges::move(world_.take_told(), std::back_inserter(out));
  return done;
}

Result<> ProtocolStage::end() {
  world_.recording().end(now());
  world_.recording().set("hash", fmt::format("{:016x}", world_.hash()));
  return {};
}

Result<> ProtocolStage::dispatch(Command& command) {
  if (command.take("run")) {
    const auto time = parse_duration(command.word());
    if (!time) return std::unexpected(time.error());
    world_.run_for(*time);
    return {};
  }
  if (command.take("until")) return until(command);
  if (command.take("state")) {
    for (const std::string& name : world_.places()) world_.tell(fmt::format("{} {}", name, world_.state(name).is));
    return {};
  }
  const auto waited = wait(command);
  if (!waited) return std::unexpected(waited.error());
  if (*waited) return {};
  const auto act = action(command);
  if (!act) return std::unexpected(act.error());
  carry_out(command.line(), *act);
  return {};
}

// The script is right and what it expects has not come about: the steps after it still show where that leads.
void ProtocolStage::carry_out(const std::string& what, const Action& action) {
  const auto done = action();
  if (done) return;
  world_.tell(fmt::format("{}possible: {}: {}", kNot, what, done.error().message));
}

Result<> ProtocolStage::at(Duration time, const std::string& command) {
  const Instant when = world_.recording().begun().value_or(Instant()) + time;
  if (when < now()) {
    return wrong(fmt::format("at {}: it is {} already, so this belongs further up", sim::to_text(time),
                             sim::to_text(now() - Instant())));
  }
  Command later(command);
  const auto act = action(later);
  if (!act) return std::unexpected(act.error());
  if (auto finished = later.finished(); !finished) return finished;
  world_.at(when, [this, command, act = *act] { carry_out(command, act); });
  last_fault_ = std::max(last_fault_, when);
  return {};
}

void ProtocolStage::go_on(bool is_derailed, Output& out) {
  const Instant end = std::max(last_fault_, is_derailed ? now() : Instant()) + kProtocolAftermath;
  if (end > now()) world_.run_for(end - now());
  std::ranges::move(world_.take_told(), std::back_inserter(out));
}

// ---------------------------------------------------------------- what happens to places and links

Result<ProtocolStage::Action> ProtocolStage::action(Command& command) {
  for (const std::string what : {"kill", "start", "isolate"}) {
    if (command.take(what)) return on_places(what, command);
  }
  for (const std::string what : {"cut", "clog", "heal"}) {
    if (command.take(what)) return on_links(what, command);
  }
  if (command.take("latency")) {
    const auto time = parse_duration(command.word());
    if (!time) return std::unexpected(time.error());
    return [this, time = *time] { return world_.set_latency({time, time}), Result<>(); };
  }
  auto own = own_action(command);
  if (!own) return std::unexpected(own.error());
  if (!*own) return wrong(fmt::format("this protocol knows no command \"{}\"", command.word()));
  return **std::move(own);
}

Result<ProtocolStage::Action> ProtocolStage::on_places(const std::string& what, Command& command) {
  const std::string word = command.word();
  const auto chosen = places(word);
  if (!chosen) return std::unexpected(chosen.error());
  return [this, what, is_any = word == "*", chosen = *chosen]() -> Result<> {
    for (const std::string& name : chosen) {
      if (what == "isolate") {
        for (const std::string& other : world_.places()) {
          if (other != name) world_.cut(name, other), world_.cut(other, name);
        }
      } else if (world_.is_up(name) == (what == "start")) {
        if (!is_any) return wrong(fmt::format("{} {}", name, what == "start" ? "runs" : "is down"));
      } else if (what == "start") {
        world_.start(name);
        restart(name);
      } else {
        world_.kill(name);
      }
    }
    return {};
  };
}

Result<ProtocolStage::Action> ProtocolStage::on_links(const std::string& what, Command& command) {
  const auto chosen = links(what == "heal" && !command.has_word() ? "*-*" : command.word());
  if (!chosen) return std::unexpected(chosen.error());
  const auto time = what == "clog" ? parse_duration(command.word()) : Result<Duration>();
  if (!time) return std::unexpected(time.error());
  return [this, what, chosen = *chosen, time = *time]() -> Result<> {
    for (const auto& [from, to] : chosen) {
      if (what == "cut") world_.cut(from, to);
      if (what == "heal") world_.heal(from, to);
      if (what == "clog") world_.clog(from, to, time);
    }
    return {};
  };
}

// ---------------------------------------------------------------- names

Result<std::string> ProtocolStage::place(const std::string& word) const {
  if (world_.knows(word)) return word;
  return wrong(fmt::format("there is no \"{}\" here, but {}", word, fmt::join(world_.places(), ", ")));
}

Result<std::vector<std::string>> ProtocolStage::places(std::string_view words) const {
  if (words == "*") return world_.places();
  std::vector<std::string> found;
  do {
    const auto one = place(std::string(take_until(',', &words)));
    if (!one) return std::unexpected(one.error());
    found.push_back(*one);
  } while (!words.empty());
  return found;
}

Result<ProtocolStage::Links> ProtocolStage::links(const std::string& word) const {
  return parse_links<std::string>(word, [this](std::string_view words) { return places(words); });
}

// ---------------------------------------------------------------- waiting

Result<> ProtocolStage::until(Command& command) {
  const auto limit = command.duration("within", kLimit);
  if (!limit) return std::unexpected(limit.error());
  std::string what = command.line().substr(command.line().find("until") + 6);
  what = what.substr(0, what.find(" within="));
  const auto reached = condition(command);
  if (!reached) return std::unexpected(reached.error());
  if (world_.run_until(*reached, *limit)) return {};
  world_.tell(fmt::format("{}{} within {}", kNot, what, sim::to_text(*limit)));
  return {};
}

Result<std::function<bool()>> ProtocolStage::condition(Command& command) {
  const std::string whom = command.word();
  std::string what = command.word();
  while (command.has_word()) what += " " + command.word();
  if (what.empty()) return wrong("until PLACES STATE, or until A->B MESSAGE");
  if (!whom.contains("->")) {
    const auto chosen = places(whom);
    if (!chosen) return std::unexpected(chosen.error());
    return [this, chosen = *chosen, what] {
      return std::ranges::all_of(chosen, [&](const auto& name) { return world_.state(name).is.starts_with(what); });
    };
  }
  const auto link = links(whom);
  if (!link) return std::unexpected(link.error());
  const auto sent = [this, link = *link, what] {
    uint64_t count = 0;
    for (const auto& [from, to] : link) count += world_.sent(from, to, what);
    return count;
  };
  return [sent, before = sent()] { return sent() > before; };
}

}  // namespace conclave::sim::scenario
