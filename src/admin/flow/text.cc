#include "admin/flow/text.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "admin/chubby/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "flow/line.h"

namespace conclave::cli {
namespace {

using flow::Entry;
using flow::Input;
using flow::Obstacle;
using flow::Summary;

constexpr size_t kMessageBytesShown = 60;

std::string id_text(flow::CheckpointId id) {
  return fmt::format("{}.{}", id.era, id.number);
}

// What rules out the newer checkpoints. None under Keep::log.
std::vector<Obstacle> obstacles_of(flow::Record record) {
  if (record.keep == flow::Keep::log || !has_line(record)) return {};
  return advance_line(record);
}

std::string obstacle_text(const Obstacle& one) {
  if (one.process == one.receiver) {
    return fmt::format(
        "{} cannot use checkpoint {}: the checkpoint includes message {} from {}, which {} would not have sent after "
        "the rollback",
        one.process, id_text(one.checkpoint), one.number, one.sender, one.sender);
  }
  return fmt::format(
      "{} cannot use checkpoint {}: the checkpoint no longer holds message {}, which {} would need again after the "
      "rollback",
      one.process, id_text(one.checkpoint), one.number, one.receiver);
}

std::string entry_json(const Entry& entry) {
  std::vector<std::string> checkpoints;
  checkpoints.reserve(entry.checkpoints.size());
  for (const Summary& one : entry.checkpoints) {
    checkpoints.push_back(fmt::format(R"({{"checkpoint":"{}","input":{},"time_ms":{}}})", id_text(one.id),
                                      one.position.value, one.time_ms));
  }
  return fmt::format(R"({{"process":"{}","address":{},"checkpoints":[{}]}})", entry.name, json_string(entry.address),
                     fmt::join(checkpoints, ","));
}

std::string_view kind_text(Input::Kind kind) {
  switch (kind) {
    case Input::Kind::begin:
      return "begin";
    case Input::Kind::message:
      return "message";
    case Input::Kind::alarm:
      return "alarm";
  }
  return "?";
}

std::string from_text(const Input& input) {
  if (input.kind == Input::Kind::begin) return "begins";
  if (input.kind == Input::Kind::alarm) return fmt::format("alarm {}", input.number);
  return fmt::format("message {} {}", input.number, input.from.empty() ? "from outside" : "of " + input.from);
}

std::string beginning_of(BytesView bytes) {
  std::string text = printable_lines(bytes.substr(0, kMessageBytesShown));
  std::ranges::replace(text, '\n', ' ');
  return text + (bytes.size() > kMessageBytesShown ? " ..." : "");
}

// The last ones that are to be shown.
std::vector<const Input*> shown_inputs(const flow::History& history, const ReplayRange& range) {
  std::vector<const Input*> out;
  for (const Input& input : history.inputs) {
    if (range.until == 0 || input.position.value <= range.until) out.push_back(&input);
  }
  if (out.size() > range.shown) out.erase(out.begin(), out.end() - static_cast<ptrdiff_t>(range.shown));
  return out;
}

std::string replay_variable(std::string_view directory, const ReplayRange& range) {
  return fmt::format("{}:{}", directory, range.until == 0 ? "" : std::to_string(range.until));
}

}  // namespace

std::string shell_word(std::string_view word) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./:,=@%";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string_view::npos) return std::string(word);
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string line_text(std::string_view path, const flow::Record& record) {
  std::string out = fmt::format("{} uses the recovery mode `{}`", path, to_string(record.keep));
  if (record.keep == flow::Keep::log) {
    out += ": a crashed process resumes where it stopped, and no other process rolls back\n\n";
    std::vector<std::vector<std::string>> rows = {{"PROCESS", "ADDRESS"}};
    for (const Entry& one : record.processes) rows.push_back({one.name, one.address});
    return out + columns_text(rows);
  }
  out +=
      fmt::format(": if one process crashes, all roll back to the recovery line. Rollbacks so far: {}\n\n", record.era);
  std::vector<std::vector<std::string>> rows = {{"PROCESS", "ADDRESS", "LINE", "OF", "NEWER", "INPUTS BETWEEN"}};
  for (const Entry& one : record.processes) {
    const Summary& line = one.checkpoints.front();
    const Summary& newest = one.checkpoints.back();
    rows.push_back({one.name, one.address, id_text(line.id), utc(line.time_ms),
                    std::to_string(one.checkpoints.size() - 1), std::to_string(newest.position - line.position)});
  }
  out += columns_text(rows);
  const std::vector<Obstacle> obstacles = obstacles_of(record);
  if (!obstacles.empty()) out += "\nWhy newer checkpoints cannot be used:\n";
  for (const Obstacle& one : obstacles) out += "  " + obstacle_text(one) + '\n';
  return out;
}

std::string line_json(std::string_view path, const flow::Record& record) {
  std::vector<std::string> processes, obstacles;
  for (const Entry& one : record.processes) processes.push_back(entry_json(one));
  for (const Obstacle& one : obstacles_of(record)) {
    obstacles.push_back(
        fmt::format(R"({{"process":"{}","checkpoint":"{}","sender":"{}","receiver":"{}","message":{}}})", one.process,
                    id_text(one.checkpoint), one.sender, one.receiver, one.number));
  }
  return fmt::format(R"({{"flow":{},"keep":"{}","era":{},"processes":[{}],"ruled_out":[{}]}})"
                     "\n",
                     json_string(path), to_string(record.keep), record.era, fmt::join(processes, ","),
                     fmt::join(obstacles, ","));
}

std::string history_text(const flow::History& history, const flow::Command& command, std::string_view directory,
                         const ReplayRange& range) {
  const uint64_t behind = history.checkpoint ? history.checkpoint->state.position.value : 0;
  std::string out = fmt::format("process `{}` of {}: ", history.owner.name, history.owner.flow);
  out += behind == 0 ? "no checkpoint" : fmt::format("a checkpoint at input {}", behind);
  out += fmt::format(", then {} inputs\n\n", history.inputs.size());
  std::vector<std::vector<std::string>> rows = {{"INPUT", "TIME", "WHAT", "BYTES"}};
  for (const Input* one : shown_inputs(history, range)) {
    rows.push_back(
        {std::to_string(one->position.value), utc(one->time_ms), from_text(*one), beginning_of(one->bytes.view())});
  }
  out += columns_text(rows);
  std::vector<std::string> words;
  words.reserve(command.arguments.size());
  for (const std::string& argument : command.arguments) words.push_back(shell_word(argument));
  const std::string variable = shell_word(replay_variable(directory, range));
  out += fmt::format(
      "\nTo run it again{}, without the cell and the other processes:\n  cd {}\n  CONCLAVE_FLOW_REPLAY={} {}\n",
      range.until == 0 ? "" : fmt::format(" to input {}", range.until), shell_word(command.directory), variable,
      fmt::join(words, " "));
  if (range.until == 0) return out;
  return out +
         fmt::format("In a debugger, which stops before that input:\n  CONCLAVE_FLOW_REPLAY={} gdb -ex run --args {}\n",
                     variable, fmt::join(words, " "));
}

std::string history_json(const flow::History& history, const flow::Command& command, std::string_view directory,
                         const ReplayRange& range) {
  std::vector<std::string> inputs, arguments;
  for (const Input* one : shown_inputs(history, range)) {
    inputs.push_back(fmt::format(R"({{"input":{},"kind":"{}","from":"{}","number":{},"time_ms":{},{}}})",
                                 one->position.value, kind_text(one->kind), one->from, one->number, one->time_ms,
                                 json_data("bytes", one->bytes.view())));
  }
  for (const std::string& argument : command.arguments) arguments.push_back(json_string(argument));
  return fmt::format(
      R"({{"flow":{},"process":"{}","checkpoint_input":{},"inputs":[{}],"directory":{},"command":[{}],"replay":{}}})"
      "\n",
      json_string(history.owner.flow), history.owner.name,
      history.checkpoint ? history.checkpoint->state.position.value : 0, fmt::join(inputs, ","),
      json_string(command.directory), fmt::join(arguments, ","), json_string(replay_variable(directory, range)));
}

}  // namespace conclave::cli
