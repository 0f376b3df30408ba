// Recognizes the file that stands for a spread directory (docs/internals/formats/spread.md). It needs nothing else of
// the library, so that programs which copy trees can use it. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace conclave::chubby {

inline constexpr std::string_view kPartsDirectory = "/.spread";
// Every marker has this length, so the stat of a file shows whether its contents have to be read.
inline constexpr size_t kMarkerBytes = 1021;
inline constexpr std::string_view kMarkerTitle = "conclave spread directory ";

constexpr bool is_marker(std::string_view contents) {
  return contents.size() == kMarkerBytes && contents.starts_with(kMarkerTitle);
}

}  // namespace conclave::chubby
