// The schedule of `conclave lock --once-per`. Times are Unix milliseconds on the cell's clock. Pure.
//
// The lock file records when the current period began. Periods follow the runs and not the calendar, because cron
// starts jobs exactly on calendar boundaries, where two machines would fall into different periods.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/codec/text.h"
#include "base/time.h"

namespace conclave::cli {

class OncePer {
 public:
  // Returns nothing if the file contains something other than a record. An empty file means that no job has run.
  static std::optional<OncePer> read(std::string_view contents, Duration period) {
    contents = trimmed(contents, " \t\r\n");
    if (contents.empty()) return OncePer(0, period);
    if (!contents.starts_with(kPrefix)) return std::nullopt;
    const auto began_ms = parse_number<int64_t>(contents.substr(kPrefix.size()), 0, kYear10000Ms);
    return began_ms ? std::optional(OncePer(*began_ms + period.ms(), period)) : std::nullopt;
  }

  // A job may start a tenth of a period early, so that an early cron does not skip a whole period.
  int64_t earliest_ms() const { return due_ms_ - period_.ms() / 10; }
  // Returns the record for a job that starts now. The periods move only if it is late by more than half of one.
  std::string record(int64_t now_ms) const {
    return std::string(kPrefix) + std::to_string(now_ms - due_ms_ > period_.ms() / 2 ? now_ms : due_ms_) + '\n';
  }

 private:
  static constexpr std::string_view kPrefix = "conclave-once-per/1 ";
  static constexpr int64_t kYear10000Ms = 253'402'300'800'000;

  OncePer(int64_t due_ms, Duration period) : due_ms_(due_ms), period_(period) {}

  int64_t due_ms_;
  Duration period_;
};

}  // namespace conclave::cli
