// A release of Apache ZooKeeper, and the changes of its behavior since 3.8.0 that could break an older client. Pure.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::wire::zookeeper {

struct Release {
  int major = 0, minor = 0, patch = 0;
  friend auto operator<=>(const Release&, const Release&) = default;
};

// Conclave can behave like the releases from the first of these to the last one of the line of the second.
inline constexpr Release kDefaultRelease{3, 8, 0};
inline constexpr Release kNewestRelease{3, 9, 6};

// Parses the beginning of a text such as "3.8.0-5a02a05eddb5, built on ...".
std::optional<Release> parse_release(std::string_view text);
std::string to_string(const Release& release);
// Returns the release that Conclave can behave like that is nearest to this one.
Release nearest_supported(const Release& release);

// `exists` needs permission to read the node (ZOOKEEPER-2590).
constexpr bool exists_needs_read(const Release& release) {
  return release >= (release.minor == 8 ? Release{3, 8, 4} : Release{3, 9, 2});
}
// Inside a multi the opcode of a create counts as well as its mode: create2 returns a stat (ZOOKEEPER-4026).
constexpr bool multi_has_create2(const Release& release) {
  return release >= Release{3, 8, 2};
}
// `check` outside a multi is treated like an unknown opcode (ZOOKEEPER-2623).
constexpr bool check_needs_multi(const Release& release) {
  return release >= (release.minor == 8 ? Release{3, 8, 5} : Release{3, 9, 3});
}
// The kinds `data` and `children` of checkWatches and removeWatches match one-shot watches only (ZOOKEEPER-4471).
constexpr bool watch_kinds_are_exact(const Release& release) {
  return release >= Release{3, 9, 0};
}

}  // namespace conclave::wire::zookeeper
