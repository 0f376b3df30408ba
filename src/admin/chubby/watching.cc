#include "admin/chubby/watching.h"

#include <chrono>
#include <signal.h>
#include <utility>
#include <vector>

#include "admin/chubby/text.h"

namespace conclave::cli {
namespace {

using chubby::Event;
using chubby::EventKind;
using chubby::LockInfo;
using chubby::LockPlace;
using chubby::Opened;
using chubby::OpenOptions;
using chubby::Outcome;
using chubby::SessionEvent;
using chubby::SessionInfo;

int64_t now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::vector<wire::chubby::WaitLine> lines_of(const std::vector<LockInfo>& locks) {
  const auto places_of = [](const std::vector<LockPlace>& places) {
    std::vector<wire::chubby::WaitPlace> out;
    out.reserve(places.size());
    for (const LockPlace& place : places)
      out.push_back({.session = place.session,
                     .shared = place.mode == chubby::LockMode::shared,
                     .lost = place.lost,
                     .stands_by = place.stands_by});
    return out;
  };
  std::vector<wire::chubby::WaitLine> out;
  out.reserve(locks.size());
  for (const LockInfo& lock : locks)
    out.push_back({.path = lock.path, .holders = places_of(lock.holders), .waiters = places_of(lock.waiters)});
  return out;
}

void print_event(CellRun& run, std::string_view event, std::string_view child = {}) {
  run.print(run.json() ? event_json(event, child, now_ms()) : event_text(event, child, now_ms()));
}

// A node that does not exist cannot be watched, so this polls for it.
void watch_node(CellRun& run, const std::string& name, bool was_missing) {
  if (run.finished()) return;
  OpenOptions open{.events = {.contents = true, .children = true, .lock_acquired = true, .lock_conflict = true},
                   .on_event = [&run](const Event& event) {
                     print_event(run, to_string(event.kind), event.child);
                     if (event.kind == EventKind::handle_invalid) run.finish(kCellRefused);
                   }};
  run.service().open(name, std::move(open), [&run, name, was_missing](const Outcome<Opened>& opened) {
    if (!opened && opened.error().code != chubby::CallCode::no_node) return run.fail(name, opened.error());
    run.reached();
    if (opened) {
      if (was_missing) print_event(run, "created");
      return print_event(run, "watching");
    }
    if (!was_missing) run.complain(name + ": no such node; waiting for it to be created");
    run.executor().schedule(Duration::millis(500), [&run, name] { watch_node(run, name, /*was_missing=*/true); });
  });
}

}  // namespace

void run_events(CellRun& run, const std::string& name) {
  run.world().on_signal({SIGINT, SIGTERM}, [&run](int) { run.finish(kCellDone); });
  run.service().on_session([&run](SessionEvent event) {
    print_event(run, to_string(event));
    if (event == SessionEvent::expired) run.finish(kCellUnreachable);
  });
  watch_node(run, name, /*was_missing=*/false);
}

void run_locks(CellRun& run) {
  run.client().list_locks([&run](const Outcome<std::vector<LockInfo>>& locks) {
    if (!locks) return run.fail("locks", locks.error());
    // Who the holders are, the sessions say.
    run.client().list_sessions([&run, locks = *locks](const Outcome<std::vector<SessionInfo>>& sessions) {
      if (!sessions) return run.fail("locks", sessions.error());
      const std::vector<wire::chubby::WaitCycle> cycles = waiting_cycles(lines_of(locks));
      run.print(run.json() ? locks_json(locks, cycles, *sessions) : locks_text(locks, cycles, *sessions));
      run.finish(cycles.empty() ? kCellDone : kCellRefused);
    });
  });
}

void run_sessions(CellRun& run) {
  run.client().list_sessions([&run](const Outcome<std::vector<SessionInfo>>& sessions) {
    if (!sessions) return run.fail("sessions", sessions.error());
    run.print(run.json() ? sessions_json(*sessions) : sessions_text(*sessions));
    run.finish(kCellDone);
  });
}

}  // namespace conclave::cli
