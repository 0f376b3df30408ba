#include "client/rollout/core/target.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "base/plant.h"

namespace conclave::rollout {
namespace {

constexpr size_t kTargetBytesMax = 1024;

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

std::vector<std::string_view> words_of(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  std::vector<std::string_view> words;
  for (text = trimmed(text, kSpace); !text.empty(); text = trimmed(text, kSpace)) {
    words.push_back(text.substr(0, text.find_first_of(kSpace)));
    text.remove_prefix(words.back().size());
  }
  return words;
}

std::unexpected<Error> refuse(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

}  // namespace

Result<> check_version(std::string_view version) {
  const auto fits = [](char c) { return is_letter_or_digit(c) || std::string_view("._+-").contains(c); };
  if (version.empty() || version.size() > kVersionBytesMax || !is_letter_or_digit(version.front()) ||
      !std::ranges::all_of(version, fits)) {
    return refuse(
        fmt::format("invalid version name: use up to {} letters, digits and . _ + -, starting with a letter or digit",
                    kVersionBytesMax));
  }
  if (version == kTargetName || version == kSeedsName) {
    return refuse(fmt::format("`{}` is reserved, and cannot be the name of a version", version));
  }
  return {};
}

Result<Target> parse_target(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  constexpr char kForms[] = "expected `VERSION` or `VERSION PERCENT FORMER_VERSION`";
  if (text.size() > kTargetBytesMax) return refuse(kForms);
  if (text.contains('\0')) return refuse("the file contains NUL bytes: UTF-16 is not supported, save it as UTF-8");
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::vector<std::string_view> words = words_of(text);
  if (words.empty()) return Target{};
  if (words.size() != 1 && words.size() != 3) return refuse(kForms);
  for (const std::string_view version : {words.front(), words.back()}) {
    if (auto good = check_version(version); !good) return std::unexpected(std::move(good.error()));
  }
  if (words.size() == 1) return Target{.version = std::string(words[0])};
  if (words[1].ends_with('%')) words[1].remove_suffix(1);
  const auto percent = parse_number<unsigned>(words[1], 0, kEveryMachine);
  if (!percent) return refuse("the roll-out percentage is not a whole number from 0 to 100");
  if (words[0] == words[2]) return refuse("the new version is the same as the previous version");
  return Target{.version = std::string(words[0]), .percent = *percent, .former = std::string(words[2])};
}

std::string to_string(const Target& target) {
  if (!target.is_under_way()) return target.version;
  return fmt::format("{} {} {}", target.version, target.percent, target.former);
}

bool is_in_stage(std::string_view machine, std::string_view version, unsigned percent) {
  const uint64_t seed = CONCLAVE_PLANT(stage_drawn_anew) ? percent : 0;
  return xxh3_64(fmt::format("{} {}", version, machine), seed) % kEveryMachine < percent;
}

const std::string& version_for(const Target& target, std::string_view machine) {
  return !target.is_under_way() || is_in_stage(machine, target.version, target.percent) ? target.version
                                                                                        : target.former;
}

}  // namespace conclave::rollout
