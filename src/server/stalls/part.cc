#include "server/stalls/part.h"

#include <fmt/format.h>
#include <string>

#include "base/log.h"
#include "os/clock.h"

namespace conclave::server {
namespace {

PartFigures longest_turn(std::string_view window, const LongestTurn::Turn& turn) {
  return {.kind = PartFigures::Kind::gauge,
          .help = "Highest CPU time of an event loop iteration in the labelled time window, in microseconds",
          .figures = {{"loop_longest_turn_cpu_us", static_cast<uint64_t>(turn.cpu.us)}},
          .in_mntr = false,
          .labels = fmt::format(R"(window="{}",job_name="{}")", window, turn.job)};
}

}  // namespace

void StallsPart::begin() {
  meter_.emplace(world_.env().clock, os::thread_cpu_time, [this](const Stall& stall) { report(stall); });
  world_.loop().observe_turns(&*meter_);
}

// Within ten seconds of a log line, only a stall of twice that length gets another one.
void StallsPart::report(const Stall& stall) {
  past_.past().on_stall(stall);
  const Instant now = world_.env().clock.now();
  if (now < quiet_until_ && stall.time < last_logged_ * 2) return;
  quiet_until_ = now + Duration::seconds(10);
  last_logged_ = stall.time;
  log::write(stall.cpu > TurnMeter::kStall ? log::Level::warning : log::Level::info, "loop", "the event loop stalled",
             {{"job", stall.job}, {"ms", stall.time.ms()}, {"cpu_ms", stall.cpu.ms()}});
}

std::vector<PartFigures> StallsPart::figures() const {
  const TurnMeter::Totals totals = meter_ ? meter_->totals() : TurnMeter::Totals();
  std::vector<PartFigures> all{{.kind = PartFigures::Kind::counter,
                                .help = "Event loop iterations that took more than 25 ms",
                                .figures = {{"loop_stalls", totals.stalls}}}};
  const auto add_time = [&](std::string_view name, Duration time, std::string_view help) {
    all.push_back(
        {.kind = PartFigures::Kind::counter, .help = help, .figures = {{name, static_cast<uint64_t>(time.us)}}});
  };
  add_time("loop_cpu_us", os::thread_cpu_time(), "CPU time of the event loop, in microseconds");
  add_time("loop_charged_us", world_.loop().charged(),
           "Estimated CPU time that the event loop charged to its budgets, in microseconds");
  add_time("loop_overrun_us", totals.overrun,
           "CPU time that event loop iterations took beyond 10 ms each, in microseconds");
  const auto add = [&](std::string_view name, uint64_t value, std::string labels) {
    all.push_back({.kind = PartFigures::Kind::histogram,
                   .help = "Duration of event loop iterations, in ms",
                   .figures = {{name, value}},
                   .in_mntr = false,
                   .labels = std::move(labels)});
  };
  uint64_t turns = 0;
  for (size_t i = 0; i < totals.turns.size(); ++i) {
    const std::string bound = i < TurnMeter::kBoundsMs.size() ? std::to_string(TurnMeter::kBoundsMs[i]) : "+Inf";
    add("loop_turn_ms_bucket", turns += totals.turns[i], fmt::format("le=\"{}\"", bound));
  }
  add("loop_turn_ms_sum", static_cast<uint64_t>(totals.time.ms()), "");
  add("loop_turn_ms_count", turns, "");
  if (meter_) {
    all.push_back(longest_turn("1s", meter_->longest_of_second()));
    all.push_back(longest_turn("1m", meter_->longest_of_minute()));
  }
  return all;
}

}  // namespace conclave::server
