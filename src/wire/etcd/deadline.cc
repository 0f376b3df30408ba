#include "wire/etcd/deadline.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

namespace conclave::wire::etcd {
namespace {

// Rounds up to microseconds, and caps the result at about 292 years, as Go does.
std::optional<Duration> parse_timeout(std::string_view text) {
  constexpr std::string_view kUnitLetters = "numSMH";
  constexpr std::array<uint64_t, 6> kUnitNanoseconds = {
      1, 1'000, 1'000'000, 1'000'000'000, 60'000'000'000, 3'600'000'000'000};
  if (text.empty()) return std::nullopt;
  const size_t unit = kUnitLetters.find(text.back());
  uint64_t count = 0;
  const auto [end, error] = std::from_chars(&text.front(), &text.back(), count);
  if (unit == std::string_view::npos || error != std::errc() || end != &text.back()) return std::nullopt;
  const uint64_t nanoseconds = std::min(count, INT64_MAX / kUnitNanoseconds[unit]) * kUnitNanoseconds[unit];
  return Duration::micros(static_cast<int64_t>((nanoseconds + 999) / 1000));
}

std::unexpected<Status> malformed_timeout(StatusCode code) {
  return std::unexpected(Status{code, "malformed grpc-timeout: expected up to eight digits and H, M, S, m, u or n"});
}

}  // namespace

std::expected<Instant, Status> grpc_deadline(std::string_view timeout, Instant now) {
  constexpr size_t kTimeoutBytesMax = 9;
  const auto time = parse_timeout(timeout);
  if (!time || timeout.size() > kTimeoutBytesMax) return malformed_timeout(StatusCode::internal);
  if (*time == Duration{0}) return std::unexpected(deadline_exceeded_status());
  return now + *time;
}

std::expected<Instant, Status> json_deadline(std::string_view timeout, Instant now) {
  if (timeout.empty()) return kNoDeadline;
  const auto time = parse_timeout(timeout);
  if (!time) return malformed_timeout(StatusCode::invalid_argument);
  return *time == Duration{0} ? kNoDeadline : now + *time;
}

Status deadline_exceeded_status() {
  return {StatusCode::deadline_exceeded, "context deadline exceeded"};
}

}  // namespace conclave::wire::etcd
