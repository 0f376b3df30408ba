#include "wire/zookeeper/release.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::wire::zookeeper {

std::optional<Release> parse_release(std::string_view text) {
  Release release;
  for (int* const part : {&release.major, &release.minor, &release.patch}) {
    const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    const auto number = parse_number<int>(text.substr(0, digits));
    if (!number) return std::nullopt;
    *part = *number;
    text.remove_prefix(digits);
    if (part != &release.patch && !text.starts_with('.')) return std::nullopt;
    if (part != &release.patch) text.remove_prefix(1);
  }
  return release;
}

std::string to_string(const Release& release) {
  return fmt::format("{}.{}.{}", release.major, release.minor, release.patch);
}

Release nearest_supported(const Release& release) {
  if (release.major == kNewestRelease.major && release.minor == kNewestRelease.minor) return release;
  return std::clamp(release, kDefaultRelease, kNewestRelease);
}

}  // namespace conclave::wire::zookeeper
