#include "client/blocking/flow/replay.h"

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <system_error>

#include "base/codec/text.h"
#include "client/flow/history.h"
#include "flow/machine.h"
#include "os/files/files.h"

namespace conclave::flow {
namespace {

bool is_debugged() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    constexpr std::string_view kField = "TracerPid:";
    if (line.starts_with(kField)) return trimmed(std::string_view(line).substr(kField.size())) != "0";
  }
  return false;
}

void say(const std::string& text) {
  std::fputs((text + "\n").c_str(), stderr);
}

}  // namespace

std::optional<Replay> parse_replay(std::string_view text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return std::nullopt;
  const std::string_view number = text.substr(colon + 1);
  const auto until = number.empty() ? std::optional(uint64_t{0}) : parse_number<uint64_t>(number);
  if (!until) return std::nullopt;
  return Replay{.directory = std::string(text.substr(0, colon)), .until = Index(*until)};
}

Command this_command() {
  std::ifstream in("/proc/self/cmdline", std::ios::binary);
  std::error_code error;
  Command out{.directory = std::filesystem::current_path(error).string(), .arguments = {}};
  for (std::string argument; std::getline(in, argument, '\0');) out.arguments.push_back(argument);
  return out;
}

std::optional<Result<>> replay(const Replay& what, std::string_view flow, std::string_view name, Process& process) {
  if (std::error_code error; !std::filesystem::exists(what.directory, error) && !error) {
    return fail(ErrorKind::not_found, "cannot find the directory to replay: " + what.directory);
  }
  const auto files = os::Files::open_directory(what.directory);
  if (!files) return std::unexpected(files.error());
  const auto owner = read_owner(**files);
  if (!owner) return std::unexpected(owner.error());
  if (owner->flow != flow || owner->name != name) {
    say(fmt::format(
        "flow: the process `{}` of {} has nothing to replay: the data directory belongs to the process `{}` of {}",
        name, flow, owner->name, owner->flow));
    return std::nullopt;
  }
  const auto history = read_history(**files, what.until);
  if (!history) return fail(history.error().kind, what.directory + ": " + history.error().message);
  if (const auto there = check_until(*history, what.until); !there) {
    return fail(there.error().kind, what.directory + ": " + there.error().message);
  }

  Machine machine({.name = owner->name}, process);
  if (history->checkpoint) machine.load(*history->checkpoint);
  const Index first = machine.state().position.next();
  for (const Input& input : history->inputs) {
    if (what.until != Index() && input.position > what.until) break;
    if (input.position == what.until && is_debugged()) {
      say(fmt::format("flow: paused before input {} of `{}`: set a breakpoint in the debugger and continue",
                      input.position.value, name));
      std::raise(SIGTRAP);
    }
    if (auto same = machine.replay(input); !same) return same;
  }
  say(history->inputs.empty() ? fmt::format("flow: `{}` has no inputs to replay after its checkpoint", name)
                              : fmt::format("flow: `{}` replayed inputs {} to {} with the same results", name,
                                            first.value, machine.state().position.value));
  return Result<>();
}

}  // namespace conclave::flow
