#include "client/rollout/text.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>

namespace conclave::rollout {
namespace {

constexpr size_t kNamesShown = 5;

// "a (ERROR), b"; those with errors come first, and an error is shown once.
std::string stragglers_text(std::vector<Straggler> stragglers) {
  std::ranges::stable_partition(stragglers, [](const Straggler& one) { return !one.error.empty(); });
  std::vector<std::string> names;
  std::string_view last_error;
  for (const Straggler& one : stragglers) {
    std::string_view why =
        one.standing == Standing::lost ? "the machine stopped reporting its status" : std::string_view();
    if (!one.error.empty()) why = one.error == last_error ? "the same error" : std::string_view(one.error);
    last_error = one.error;
    names.push_back(why.empty() ? one.machine : fmt::format("{} ({})", one.machine, why));
  }
  return names_text(names);
}

}  // namespace

std::string time_text(Duration time) {
  const int64_t ms = time.ms();
  if (ms % 60'000 == 0 && ms > 0) return fmt::format("{} min", ms / 60'000);
  return ms % 1000 == 0 ? fmt::format("{} s", ms / 1000) : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
}

std::string size_text(uint64_t bytes) {
  if (bytes < 1024) return fmt::format("{} bytes", bytes);
  auto size = static_cast<double>(bytes) / 1024;
  for (const char* unit : {"KiB", "MiB", "GiB"}) {
    if (size < 1024) return fmt::format("{:.1f} {}", size, unit);
    size /= 1024;
  }
  return fmt::format("{:.1f} TiB", size);
}

std::string machines_text(size_t count) {
  return fmt::format("{} machine{}", count, count == 1 ? "" : "s");
}

std::string names_text(const std::vector<std::string>& names) {
  const size_t shown = std::min(names.size(), kNamesShown);
  const std::string more = shown < names.size() ? fmt::format(" and {} more", names.size() - shown) : "";
  return fmt::format("{}{}", fmt::join(std::span(names).first(shown), ", "), more);
}

std::string reason_text(Verdict verdict, const Decision& decision, const std::string& version) {
  const std::string which = decision.stragglers.empty() ? "" : ": " + stragglers_text(decision.stragglers);
  switch (verdict) {
    case Verdict::fetching:
      return fmt::format("{} is not yet complete on {} of the machines{}", version, decision.lacking, which);
    case Verdict::switching:
      return fmt::format("some machines have not switched to version {}{}", version, which);
    case Verdict::switch_failed:
      return fmt::format("some machines cannot switch to version {}{}", version, which);
    case Verdict::none_healthy:
      return fmt::format("all machines that switched to {} are unhealthy, as they were before the switch", version);
    case Verdict::confirming:
      return fmt::format("{} is {}", version, confirmation_text(decision));
    default:
      return fmt::format(
          "{} of {} machines that switched to the new version are unhealthy ({}), compared with {} of {} other "
          "machines",
          decision.switched.ill.size(), decision.switched.counted, names_text(decision.switched.ill),
          decision.others.ill.size(), decision.others.counted);
  }
}

std::string confirmation_text(const Decision& decision) {
  std::vector<std::string> silent;
  std::vector<Straggler> others;
  for (const Straggler& one : decision.stragglers) {
    if (one.standing == Standing::silent) {
      silent.push_back(one.machine);
    } else {
      others.push_back(one);
    }
  }
  std::string text = "confirmed by " + machines_text(decision.confirmed);
  if (!others.empty()) text += "; not confirmed by " + stragglers_text(others);
  if (!silent.empty()) text += "; no report from " + names_text(silent);
  return text;
}

}  // namespace conclave::rollout
