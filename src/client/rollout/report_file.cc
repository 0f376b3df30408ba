#include "client/rollout/report_file.h"

#include <fmt/format.h>
#include <utility>

#include "client/rollout/nodes.h"

namespace conclave::rollout {
namespace {

using chubby::CallCode;
using chubby::Opened;
using chubby::Outcome;

constexpr Duration kRetrySoon = Duration::millis(250);
constexpr Duration kRetryRefused = Duration::seconds(30);

}  // namespace

// The random part keeps two processes with the same machine name from overwriting each other's reports.
ReportFile::ReportFile(Context& context, std::string releases, const std::string& machine)
    : context_(context),
      releases_(std::move(releases)),
      path_(fmt::format("{}/{}.{:016x}", node_in(releases_, kReportsName), machine, context.entropy().u64())) {}

void ReportFile::publish(const Report& report) {
  wanted_ = to_string(report);
  flush();
}

void ReportFile::reopen() {
  if (file_ != chubby::HandleId()) context_.service().close(std::exchange(file_, chubby::HandleId()), nullptr);
  written_.clear();
  flush();
}

void ReportFile::withdraw(std::function<void()> done) {
  withdrawn_ = true;
  context_.service().remove(file_, [done = std::move(done)](const Outcome<void>& /*removed*/) { done(); });
}

void ReportFile::flush() {
  if (busy_ || withdrawn_ || wanted_ == written_) return;
  busy_ = true;
  if (file_ == chubby::HandleId()) return open_directory();
  context_.service().set_contents(
      file_, wanted_, std::nullopt,
      alive_.guard([this, text = wanted_, file = file_](const Outcome<chubby::Stat>& written) {
        if (!written) return retry(written.error());
        context_.problem(path_, "");
        if (file == file_) written_ = text;
        busy_ = false;
        flush();
      }));
}

// A follower does not create the directory of releases: its name may be mistyped. The client library caches that a node
// is missing, so waiting for it costs the cell nothing.
void ReportFile::open_directory() {
  context_.service().open(releases_, {}, alive_.guard([this](const Outcome<Opened>& releases) {
    if (!releases && releases.error().code == CallCode::no_node) return retry(releases.error());
    if (releases) context_.service().close(releases->handle, nullptr);
    context_.service().open(node_in(releases_, kReportsName),
                            {.creation = chubby::Creation::if_missing, .directory = true},
                            alive_.guard([this](const Outcome<Opened>& reports) {
                              if (!reports) return retry(reports.error());
                              context_.service().close(reports->handle, nullptr);
                              open_file();
                            }));
  }));
}

void ReportFile::open_file() {
  const auto on_event = [this](const chubby::Event& event) {
    if (event.kind == chubby::EventKind::handle_invalid && event.handle == file_) reopen();
  };
  context_.service().open(path_,
                          {.mode = {.write = true},
                           .creation = chubby::Creation::if_missing,
                           .ephemeral = true,
                           .contents = wanted_,
                           .on_event = alive_.guard(on_event)},
                          alive_.guard([this, text = wanted_](const Outcome<Opened>& opened) {
                            if (!opened) return retry(opened.error());
                            context_.problem(path_, "");
                            file_ = opened->handle;
                            written_ = opened->created ? text : "";
                            busy_ = false;
                            flush();
                          }));
}

void ReportFile::retry(const chubby::CallError& error) {
  const bool is_refused =
      !is_gone(error) && error.code != CallCode::session_expired && error.code != CallCode::not_open;
  if (is_refused) {
    context_.problem(path_, "cannot write this machine's roll-out status: " +
                                context_.describe(node_in(releases_, kReportsName), error));
  }
  reopen();  // an outdated report must not stay
  context_.executor().schedule(is_refused ? kRetryRefused : kRetrySoon, alive_.guard([this] {
    busy_ = false;
    flush();
  }));
}

}  // namespace conclave::rollout
