#include "sim/spread/program.h"

#include <algorithm>
#include <fmt/format.h>

#include "sim/spread/machines.h"

namespace conclave::sim::spread {
namespace {

using chubby::Creation;
using chubby::HandleId;
using chubby::Opened;
using chubby::Outcome;

constexpr chubby::Mode kReadWrite = {.read = true, .write = true};
constexpr uint64_t kUnansweredMax = 20;

Duration some_millis(Random& random, uint64_t most) {
  return Duration::micros(static_cast<int64_t>(random.below(most * 1000)));
}

}  // namespace

Program::Program(const env::World& world, uint64_t number, std::vector<chubby::CellReplicas> cells, bool complete,
                 Shared& shared)
    : executor_(world.executor),
      random_(world.entropy.u64()),
      number_(number),
      list_(std::move(cells)),
      complete_(complete),
      shared_(shared),
      cells_(world.clock, world.executor, world.network, world.entropy, list_,
             {.connect_timeout = Duration::millis(500), .grace = kLease * 2, .first_contact = kLease}) {
  cells_.on_session([this](chubby::SessionEvent event) { on_session(event); });
}

void Program::on_session(chubby::SessionEvent event) {
  if (event != chubby::SessionEvent::expired) return;
  ++shared_.expiries;
  ++session_;
  shared_.holders.erase(number_);
  for (const HandleId file : std::exchange(files_, {})) cells_.close(file, nullptr);
  appeared_.clear();
  cells_.restart();
}

void Program::act() {
  executor_.schedule(some_millis(random_, 600), alive_.guard([this] { act(); }));
  if (unanswered_ >= kUnansweredMax) return;
  if (!complete_) return intrude();
  appear();
  for (uint64_t burst = random_.between(1, 5); burst > 0; --burst) change();
  if (random_.chance(1, 10)) list();
  if (!locking_ && random_.chance(1, 3)) lock();
}

void Program::appear() {
  for (const chubby::CellReplicas& cell : list_) {
    if (!appeared_.insert(cell.name).second) continue;
    cells_.open(fmt::format("/ls/{}/{}", cell.name, presence()),
                {.mode = kReadWrite, .creation = Creation::if_missing, .ephemeral = true},
                [this, session = session_, name = cell.name](const Outcome<Opened>& opened) {
                  if (session != session_) return;
                  if (opened) return files_.push_back(opened->handle);
                  appeared_.erase(name);
                });
  }
}

void Program::change() {
  const Stamp stamp{.program = number_, .session = session_, .number = next_change_++};
  shared_.rules.asked(stamp);
  ++unanswered_;
  const auto answered = [this, stamp](const auto& outcome) {
    --unanswered_;
    if (outcome) {
      ++acknowledged_;
      return shared_.rules.acknowledged(stamp);
    }
    // Only the loss of a session takes the later changes with it; any other refusal concerns this change alone.
    const bool lost = outcome.error().code == chubby::CallCode::session_expired;
    shared_.rules.excused(stamp, lost ? next_change_ : 0);
  };
  chubby::CallId call;
  if (!files_.empty() && random_.chance(2, 3)) {
    call = cells_.set_contents(files_[random_.below(files_.size())], stamp.text(), std::nullopt, answered);
  } else {
    call = cells_.open("/jobs/" + stamp.text(), {.creation = Creation::must, .contents = stamp.text()},
                       [this, stamp, answered](const Outcome<Opened>& opened) {
                         if (opened) shared_.children.insert(stamp.text());
                         if (opened) cells_.close(opened->handle, nullptr);
                         answered(opened);
                       });
  }
  if (!random_.chance(1, 8)) return;
  executor_.schedule(some_millis(random_, random_.chance(1, 2) ? 3 : 1000), alive_.guard([this, call, stamp] {
    if (cells_.cancel(call)) shared_.rules.excused(stamp, 0);
  }));
}

void Program::list() {
  cells_.open("/jobs", {}, [this](const Outcome<Opened>& opened) {
    if (!opened) return;
    cells_.read_directory(opened->handle, [this, before = shared_.children](const Outcome<chubby::Directory>& listed) {
      if (!listed) return;
      if (!std::ranges::includes(*listed, before, {}, &chubby::DirectoryEntry::name)) {
        shared_.rules.broken("names", fmt::format("a listing by program {} lacks a child, or is not sorted", number_));
      }
    });
    cells_.close(opened->handle, nullptr);
  });
}

void Program::lock() {
  locking_ = true;
  cells_.open("/jobs/lock", {.mode = kReadWrite, .lock_delay_ms = 500, .creation = Creation::if_missing},
              [this](const Outcome<Opened>& opened) {
                locking_ = opened.has_value();
                if (!opened) return;
                cells_.acquire(opened->handle, chubby::LockMode::exclusive,
                               [this, handle = opened->handle](const Outcome<chubby::Acquired>& acquired) {
                                 if (acquired) return hold(handle);
                                 cells_.close(handle, nullptr);
                                 locking_ = false;
                               });
              });
}

void Program::hold(HandleId handle) {
  for (const auto& [number, holder] : shared_.holders) {
    if (holder->cells_.session_state() != chubby::SessionState::safe) continue;
    shared_.rules.broken("locks", fmt::format("program {} got the lock that program {} holds", number_, number));
  }
  shared_.holders[number_] = this;
  executor_.schedule(some_millis(random_, 1500), alive_.guard([this, handle] {
    shared_.holders.erase(number_);
    cells_.close(handle, nullptr);
    locking_ = false;
  }));
}

void Program::intrude() {
  ++unanswered_;
  const std::string name = fmt::format("/jobs/stray-{}", next_change_++);
  cells_.open(name, {.creation = random_.chance(1, 2) ? Creation::must : Creation::never},
              [this, name](const Outcome<Opened>& opened) {
                --unanswered_;
                const chubby::CallCode code = opened ? chubby::CallCode::unknown : opened.error().code;
                if (code == chubby::CallCode::wrong_cell) ++shared_.refusals;
                if (opened || code == chubby::CallCode::no_node) {
                  shared_.rules.broken("names", name + " was not refused to a client that lacks a cell");
                }
              });
}

}  // namespace conclave::sim::spread
