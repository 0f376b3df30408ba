#include "measure/gossip/gossip.h"

#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <fstream>
#include <optional>
#include <string_view>
#include <vector>

#include "base/codec/text.h"
#include "measure/gossip/report.h"

namespace conclave::measure::gossip {
namespace {

constexpr std::string_view kGossip = "--gossip";
constexpr size_t kMembersMin = 3;
constexpr size_t kMembersMax = 10'000;
constexpr size_t kRunsMax = 10'000;

std::unexpected<Error> wrong(std::string message) {
  return fail(ErrorKind::invalid_argument, std::move(message));
}

Result<size_t> number_of(std::string_view name, std::string_view text, size_t min, size_t max) {
  const auto number = parse_number<size_t>(text, min, max);
  if (!number) return wrong(fmt::format("{} {}: must be a whole number from {} to {}", name, text, min, max));
  return *number;
}

Result<> apply(std::string_view name, std::string_view value, Options* out) {
  if (name == "--svg") {
    out->svg_file = value;
    return {};
  }
  const bool members = name == kGossip;
  const auto number = number_of(name, value, members ? kMembersMin : 1, members ? kMembersMax : kRunsMax);
  if (!number) return std::unexpected(number.error());
  (members ? out->members : out->runs) = *number;
  return {};
}

}  // namespace

bool asked_for(std::span<const std::string> args) {
  return std::ranges::any_of(args, [](std::string_view arg) { return arg.substr(0, arg.find('=')) == kGossip; });
}

std::string usage() {
  return fmt::format(
      "usage: conclave bench --gossip MEMBERS [options]\n"
      "  --gossip MEMBERS   simulate how each gossip method spreads an update among this many members ({} to {}),\n"
      "                     and compare with theory; see docs/internals/protocols/gossip.md\n"
      "  --runs N           runs to average for each method (default {})\n"
      "  --svg FILE         plot how many members lack the update after each round\n",
      kMembersMin, kMembersMax, Options().runs);
}

Result<Options> parse_options(std::span<const std::string> args) {
  Options options;
  options.help = std::ranges::any_of(args, [](std::string_view arg) { return arg == "--help" || arg == "-h"; });
  if (options.help) return options;
  for (size_t i = 0; i < args.size(); ++i) {
    std::string_view name = args[i];
    std::optional<std::string_view> value;
    if (const size_t equals = name.find('='); equals != std::string_view::npos) {
      value = name.substr(equals + 1);
      name = name.substr(0, equals);
    }
    if (name != kGossip && name != "--runs" && name != "--svg") {
      return wrong(fmt::format("{}: cannot be used with --gossip (try --help)", name));
    }
    if (!value && i + 1 < args.size()) value = args[++i];
    if (!value || value->empty()) return wrong(fmt::format("{}: a value is missing", name));
    if (auto applied = apply(name, *value, &options); !applied) return std::unexpected(applied.error());
  }
  return options;
}

int run_gossip(std::span<const std::string> args) {
  const auto options = parse_options(args);
  if (!options) {
    fmt::print(stderr, "conclave bench: {}\n", options.error().message);
    return 2;
  }
  if (options->help) {
    fmt::print("{}", usage());
    return 0;
  }
  std::vector<Row> rows;
  const std::vector<sim::gossip::Method> methods = sim::gossip::methods();
  for (const sim::gossip::Method& method : methods) {
    fmt::print(stderr, "[{}/{}] {}\n", rows.size() + 1, methods.size(), method.name);
    rows.push_back({.name = method.name,
                    .measured = sim::gossip::measure(method, options->members, options->runs, 1),
                    .predicted = sim::gossip::predict(method, options->members)});
  }
  fmt::print("{}", to_text(rows, options->members));
  if (options->svg_file.empty()) return 0;
  std::ofstream file(options->svg_file);
  file << to_svg(rows, options->members);
  file.close();
  if (file) return 0;
  fmt::print(stderr, "conclave bench: cannot write {}\n", options->svg_file);
  return 1;
}

}  // namespace conclave::measure::gossip
