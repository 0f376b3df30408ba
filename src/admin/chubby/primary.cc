#include "admin/chubby/primary.h"

#include <fmt/format.h>
#include <signal.h>
#include <utility>

#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "client/chubby/names.h"
#include "wire/chubby/sequencer.h"

namespace conclave::cli {
namespace {

// A new primary causes an event. A crashed one does not, and a missing file cannot be watched.
constexpr Duration kPrimaryPollInterval = Duration::millis(500);

}  // namespace

using chubby::CallCode;
using chubby::Outcome;

// A crashed primary leaves its identity in the file. The identity counts if the lock is held, and if it was written
// under that lock or when the file was created.
void read_primary(CellRun& run, const std::string& name, chubby::HandleId handle,
                  chubby::Completion<std::string> done) {
  run.service().get_contents(handle, [&run, name,
                                      done = std::move(done)](const Outcome<chubby::Contents>& read) mutable {
    if (!read) return done(std::unexpected(read.error()));
    const chubby::Stat& stat = read->stat;
    const bool is_stale = stat.content_generation < stat.lock_generation && stat.content_generation != stat.instance;
    if (is_stale || read->contents.empty()) return done("");
    const Sequencer sequencer{.path = run.options().cells.empty() ? chubby::parse_name(name)->path : name,
                              .generation = stat.lock_generation};
    run.service().check_sequencer(sequencer.text(),
                                  [id = read->contents, done = std::move(done)](const Outcome<bool>& held) mutable {
                                    if (!held) return done(std::unexpected(held.error()));
                                    done(*held ? id : "");
                                  });
  });
}

PrimaryCommand::PrimaryCommand(CellRun& run, std::string name, bool follow)
    : run_(run), name_(std::move(name)), follow_(follow), timer_(run.executor()) {
  if (follow_) run_.world().on_signal({SIGINT, SIGTERM}, [this](int) { run_.finish(kCellDone); });
  run_.service().on_session([this](chubby::SessionEvent event) {
    if (event == chubby::SessionEvent::jeopardy) run_.complain("no master answers, so the primary may have changed");
    if (event == chubby::SessionEvent::safe) run_.complain("a master answers again");
  });
  open();
}

void PrimaryCommand::open() {
  if (run_.finished()) return;
  run_.service().restart();
  run_.service().open(name_, {.events = {.contents = follow_}, .on_event = [this](const chubby::Event&) { look(); }},
                      [this](const Outcome<chubby::Opened>& opened) {
                        if (!opened) return on_error(opened.error());
                        handle_ = opened->handle;
                        look();
                      });
}

void PrimaryCommand::look() {
  if (run_.finished()) return;
  read_primary(run_, name_, handle_, [this, handle = handle_, number = ++looks_](const Outcome<std::string>& primary) {
    if (handle != handle_ || number < reported_look_) return;
    reported_look_ = number;
    if (!primary) return on_error(primary.error());
    report(*primary);
    timer_.arm(kPrimaryPollInterval, [this] { look(); });
  });
}

void PrimaryCommand::on_error(const chubby::CallError& error) {
  if (follow_ && (error.code == CallCode::no_node || error.code == CallCode::handle_invalid)) {
    report("");
  } else if (follow_ && error.code == CallCode::session_expired && handle_ != chubby::HandleId()) {
    run_.complain("the session has expired; opening a new one");
  } else {
    return run_.fail(name_, error);
  }
  if (handle_ != chubby::HandleId()) run_.service().close(std::exchange(handle_, {}), nullptr);
  timer_.arm(kPrimaryPollInterval, [this] { open(); });
}

void PrimaryCommand::report(const std::string& primary) {
  if (run_.finished()) return;
  run_.reached();
  if (std::exchange(told_, primary) != primary) {
    if (run_.json()) {
      run_.print(fmt::format("{{\"primary\":{}}}\n", primary.empty() ? "null" : json_string(primary)));
    } else if (!primary.empty()) {
      run_.print((follow_ ? printable(primary) : primary) + "\n");
    } else {
      run_.complain(name_ + ": there is no primary in this election");
    }
  }
  if (!follow_) run_.finish(primary.empty() ? kCellRefused : kCellDone);
}

}  // namespace conclave::cli
