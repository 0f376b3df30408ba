#include "admin/shell/command_line.h"

#include <algorithm>
#include <fmt/ranges.h>
#include <iterator>
#include <utility>

#include "base/codec/text.h"
#include "settings/spelling/near.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

constexpr CommandSpec kCommands[] = {
    {"ls", "[-s] [-R] [-w] path", "list a node's children; -R recurses, otherwise -s adds its stat; -w sets a watch",
     "sRw", "", 1, 1, true},
    {"get", "[-s] [-w] path", "print a node's data; -s adds its stat, -w sets a watch", "sw", "", 1, 1, true},
    {"set", "[-s] [-v version] path data",
     "write a node's data; -v writes only if the node has the given version, -s prints the stat", "s", "v", 2, 2, true},
    {"create", "[-e] [-s] [-c] [-t ttl] path [data] [acl]",
     "create a node; -e ephemeral, -s sequential, -c container, -t time to live in ms", "esc", "t", 1, 3, true},
    {"delete", "[-v version] path", "remove a node without children", "", "v", 1, 1, true},
    {"deleteall", "path", "remove a node and all its descendants", "", "", 1, 1, true},
    {"stat", "[-w] path", "print a node's metadata; -w sets a watch, even on a missing node", "w", "", 1, 1, true},
    {"watch", "[-r] path", "print a node's watch events until unwatch; -r includes descendants", "r", "", 1, 1, true},
    {"unwatch", "path", "remove the watches on a node", "", "", 1, 1, true},
    {"getAcl", "[-s] path", "print a node's ACL; -s adds its stat", "s", "", 1, 1, true},
    {"setAcl", "[-s] [-R] [-v version] path acl",
     "set a node's ACL, e.g. world:anyone:r,ip:10.0.0.1:cdrwa; -R recurses", "sR", "v", 2, 2, true},
    {"addauth", "scheme credentials", "authenticate, e.g. digest user:password", "", "", 2, 2, false},
    {"sync", "[path]", "wait until the connected replica has applied all acknowledged writes", "", "", 0, 1, true},
    {"config", "[-c] [-s] [-w]",
     "list the members; -c prints only version and client addresses, -s adds the stat, -w sets a watch", "csw", "", 0,
     0, false},
    {"reconfig",
     "[-s] [-v version] [[-file path] | [-members ID=ADDRESSES[,...]]] | [-add ID=ADDRESSES[,...]]* [-remove "
     "ID[,...]]*",
     "replace the member list, or add and remove members; ADDRESSES are host:port1:port2[:role];port3; -v makes the "
     "change only if the member list has the given version (hexadecimal, as config shows it)",
     "s", "", 0, 0, false, "v file members add remove"},
    {"count", "path", "count a node's descendants", "", "", 1, 1, true},
    {"ephemerals", "[path]", "list this session's ephemeral nodes, optionally by path prefix", "", "", 0, 1, true},
    {"whoami", "", "list the authenticated identities of this connection", "", "", 0, 0, false},
    {"session", "", "print the session's ID, timeout and server", "", "", 0, 0, false},
    {"help", "[command]", "list the commands, or describe one", "", "", 0, 1, false},
    {"quit", "", "close the session and exit", "", "", 0, 0, false},
};

std::unexpected<Error> usage_fault(const CommandSpec& spec, std::string_view what) {
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}; usage: {}", spec.name, what, usage_of(spec)));
}

bool is_option(std::string_view word) {
  return word.size() > 1 && word[0] == '-' && std::isalpha(static_cast<unsigned char>(word[1])) != 0;
}

bool takes_text(const CommandSpec& spec, std::string_view option) {
  std::string_view names = spec.text_options;
  while (!names.empty()) {
    if (take_until(' ', &names) == option) return true;
  }
  return false;
}

}  // namespace

std::optional<std::string> Command::text(std::string_view option) const {
  const auto found = texts.find(option);
  if (found == texts.end()) return std::nullopt;
  return fmt::format("{}", fmt::join(found->second, ","));
}

std::span<const CommandSpec> shell_commands() {
  return kCommands;
}

const CommandSpec* find_command(std::string_view name) {
  if (name == "exit") name = "quit";
  if (name == "rmr") name = "deleteall";
  const auto* found = std::ranges::find(kCommands, name, &CommandSpec::name);
  return found == std::end(kCommands) ? nullptr : found;
}

std::string hint_on_command(std::string_view name) {
  std::vector<std::string_view> names;
  for (const CommandSpec& spec : kCommands) names.push_back(spec.name);
  return settings::hint_on_name(name, names);
}

std::string no_such_command(std::string_view name) {
  const std::string meant = hint_on_command(name);
  return fmt::format("there is no command \"{}\"{}", name, meant.empty() ? "; try help" : meant);
}

std::string usage_of(const CommandSpec& spec) {
  return spec.arguments.empty() ? std::string(spec.name) : fmt::format("{} {}", spec.name, spec.arguments);
}

std::string commands_help() {
  std::string out;
  for (const CommandSpec& spec : kCommands) out += fmt::format("  {}\n      {}\n", usage_of(spec), spec.help);
  return out;
}

std::string path_fault(std::string_view path) {
  if (!path.starts_with('/')) return fmt::format("the path \"{}\" does not begin with a slash", path);
  if (path.size() > 1 && path.ends_with('/')) return fmt::format("the path \"{}\" ends in a slash", path);
  if (path.contains("//")) return fmt::format("the path \"{}\" has an empty component", path);
  return {};
}

Result<Command> parse_command(std::span<const std::string> words) {
  Command command;
  command.spec = find_command(words.front());
  if (command.spec == nullptr) return fail(ErrorKind::invalid_argument, no_such_command(words.front()));
  const CommandSpec& spec = *command.spec;
  command.json = words.size() > 1 && words[1] == "--json";
  bool options_end = false;
  for (size_t i = command.json ? 2 : 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--" && !options_end) {
      options_end = true;
      continue;
    }
    if (options_end || !is_option(word)) {
      command.arguments.push_back(word);
      continue;
    }
    if (takes_text(spec, word.substr(1))) {
      if (i + 1 == words.size()) return usage_fault(spec, fmt::format("{} needs a value", word));
      command.texts[word.substr(1)].push_back(words[++i]);
      continue;
    }
    for (size_t letter = 1; letter < word.size(); ++letter) {
      const char flag = word[letter];
      if (spec.flags.find(flag) != std::string_view::npos) {
        command.flags.insert(flag);
        continue;
      }
      if (spec.number_flags.find(flag) == std::string_view::npos) {
        return usage_fault(spec, fmt::format("there is no option -{}", flag));
      }
      const bool attached = letter + 1 < word.size();
      if (!attached && i + 1 == words.size()) return usage_fault(spec, fmt::format("-{} needs a number", flag));
      const std::string text = attached ? word.substr(letter + 1) : words[++i];
      const auto value = settings::parse_integer(text);
      if (!value) return usage_fault(spec, fmt::format("-{}: {}", flag, value.error().message));
      if (flag == 'v' && !std::in_range<int32_t>(*value)) return usage_fault(spec, "-v: the version is out of range");
      command.numbers[flag] = *value;
      break;
    }
  }
  if (command.arguments.size() < spec.arguments_min) return usage_fault(spec, "an argument is missing");
  if (command.arguments.size() > spec.arguments_max) {
    return usage_fault(spec, fmt::format("unexpected extra argument \"{}\"", command.arguments[spec.arguments_max]));
  }
  if (spec.path_first && !command.arguments.empty()) {
    if (const std::string fault = path_fault(command.arguments.front()); !fault.empty())
      return usage_fault(spec, fault);
  }
  return command;
}

}  // namespace conclave::cli
