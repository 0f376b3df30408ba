#include "admin/backup/scheduled/retention.h"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::backup {

namespace chrono = std::chrono;

std::string Stored::name() const {
  const chrono::sys_seconds time{chrono::seconds(time_ms / 1000)};
  const auto day = chrono::floor<chrono::days>(time);
  const chrono::year_month_day date(day);
  const chrono::hh_mm_ss of_day(time - day);
  return fmt::format("{:06}-{:04}{:02}{:02}T{:02}{:02}{:02}Z.{}", number, static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), of_day.hours().count(),
                     of_day.minutes().count(), of_day.seconds().count(), is_archive ? "archive" : "backup");
}

std::optional<Stored> parse_stored(std::string_view name) {
  std::string_view rest = name;
  const auto number = parse_number<uint64_t>(take_until('-', &rest));
  if (!number || rest.size() < 16) return std::nullopt;
  const auto field = [rest](size_t at, size_t digits) {
    return parse_number<uint16_t>(rest.substr(at, digits)).value_or(0);
  };
  const chrono::year_month_day date{chrono::year(field(0, 4)), chrono::month(field(4, 2)), chrono::day(field(6, 2))};
  if (!date.ok()) return std::nullopt;
  const int64_t seconds = int64_t{chrono::sys_days(date).time_since_epoch().count()} * 86'400 +
                          int64_t{field(9, 2)} * 3600 + int64_t{field(11, 2)} * 60 + field(13, 2);
  const Stored stored{.number = *number, .is_archive = name.ends_with(".archive"), .time_ms = seconds * 1000};
  return stored.name() == name ? std::optional(stored) : std::nullopt;
}

std::vector<Stored> expired(const std::vector<Stored>& stored, size_t keep) {
  std::vector<Stored> backups = stored;
  std::erase_if(backups, [](const Stored& one) { return one.is_archive; });
  if (backups.size() < keep) return {};
  const uint64_t oldest_kept = backups[backups.size() - keep].number;
  uint64_t covering_archive = 0;  // has the log that follows that backup
  for (const Stored& one : stored) {
    if (one.is_archive && one.number <= oldest_kept) covering_archive = one.number;
  }
  std::vector<Stored> old = stored;
  std::erase_if(old,
                [&](const Stored& one) { return one.number >= (one.is_archive ? covering_archive : oldest_kept); });
  return old;
}

}  // namespace conclave::backup
