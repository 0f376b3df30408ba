#include "services/agent/meeting.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "base/log.h"
#include "settings/server_line.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

using chubby::Contents;
using chubby::HandleId;
using chubby::Opened;
using chubby::Outcome;

constexpr Duration kPauseAlone = Duration::seconds(30);
constexpr Duration kPause = Duration::seconds(600);
constexpr Duration kTurn = Duration::seconds(10);

}  // namespace

Meeting::Meeting(chubby::LockService& service, env::Executor& executor, registry::Agent& agent, std::string file)
    : service_(service), executor_(executor), agent_(agent), file_(std::move(file)), random_(agent.run()) {
  service_.on_session(alive_.guard([this](chubby::SessionEvent event) {
    if (event == chubby::SessionEvent::expired) service_.restart();
  }));
  look();
  take_turn();
}

// All agents in the file may have gone, and a new one then finds nobody. So about one member of the group reads the
// file in each turn, and contacts the agents that it lists.
void Meeting::take_turn() {
  turn_timer_ = executor_.schedule(kTurn, [this] { take_turn(); });
  const size_t others = agent_.addresses(SIZE_MAX).size();
  if (others > 0 && !is_waiting_ && random_.below(others + 1) == 0) look();
}

void Meeting::look() {
  is_waiting_ = true;
  executor_.cancel(timer_);
  timer_ = executor_.schedule(agent_.alone() ? kPauseAlone : kPause, [this] { look(); });
  service_.open(file_, {.mode = {.write = true}, .creation = chubby::Creation::if_missing},
                alive_.guard([this](const Outcome<Opened>& opened) {
                  if (!opened) return tell("open", opened.error());
                  read(opened->handle);
                }));
}

void Meeting::read(HandleId handle) {
  service_.get_contents(handle, alive_.guard([this, handle](const Outcome<Contents>& contents) {
    if (!contents) {
      service_.close(handle, nullptr);
      return tell("read", contents.error());
    }
    is_waiting_ = false;
    std::string text = contents->contents;
    std::ranges::replace(text, '\n', ',');
    std::vector<std::string> lines = settings::parse_list(text);
    std::vector<env::Address> addresses;
    for (const std::string& line : lines) {
      if (const auto address = settings::parse_address(line); address && line != agent_.address())
        addresses.push_back(*address);
    }
    agent_.look_at(std::move(addresses));
    const bool is_there = std::ranges::find(lines, agent_.address()) != lines.end();
    if (!is_there && (agent_.alone() || lines.size() < kAddressesMax)) {
      return write(handle, std::move(lines), contents->stat.content_generation);
    }
    service_.close(handle, nullptr);
  }));
}

void Meeting::write(HandleId handle, std::vector<std::string> lines, uint64_t generation) {
  lines.insert(lines.begin(), agent_.address());
  lines.resize(std::min(lines.size(), kAddressesMax));
  service_.set_contents(handle, fmt::format("{}\n", fmt::join(lines, "\n")), generation,
                        alive_.guard([this, handle](const Outcome<chubby::Stat>& written) {
                          service_.close(handle, nullptr);
                          // Somebody else has written meanwhile: he is there to be met.
                          if (written || written.error().code != chubby::CallCode::generation_mismatch) {
                            if (!written) tell("write", written.error());
                            return;
                          }
                          look();
                        }));
}

void Meeting::tell(std::string_view what, const chubby::CallError& error) {
  log::warning(
      "registry", "cannot discover other agents: failed to access the discovery path in the cell (set by --meet)",
      {{"file", file_}, {"reason", fmt::format("{}: {} {}", what, chubby::to_string(error.code), error.message)}});
}

}  // namespace conclave::cli
