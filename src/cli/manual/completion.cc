#include "cli/manual/completion.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>

namespace conclave::cli {
namespace {

const OptionText* find_option(const CommandText& command, std::string_view name) {
  for (const OptionText& option : command.options) {
    if (std::ranges::find(option.names, name) != option.names.end()) return &option;
    if (std::ranges::find(option.aliases, name) != option.aliases.end()) return &option;
  }
  return nullptr;
}

Completion value_of(const OptionText& option, std::string_view typed, std::string_view before = "") {
  if (option.choices.empty() && option.kind == ValueKind::file) return {.what = Completing::files};
  if (option.choices.empty() && option.kind == ValueKind::directory) return {.what = Completing::directories};
  Completion out;
  for (const std::string& choice : option.choices) {
    if (choice.starts_with(typed)) out.words.emplace_back(std::string(before) + choice, "");
  }
  return out;
}

Completion option_names(const CommandText& command, std::string_view typed) {
  Completion out;
  for (const OptionText& option : command.options) {
    for (const std::string& name : option.names) {
      // The short name of what has a long one says less.
      const bool best = name == typed || name == option.names.back();
      if (best && name.starts_with(typed)) out.words.emplace_back(name, option.help);
    }
  }
  return out;
}

// How far the line has come before the word under the cursor.
struct Position {
  const CommandText* command;
  const OptionText* value_for = nullptr;  // the option that waits for its value
  size_t arguments = 0;
  size_t behind_dashes = 0;  // words behind "--", it included
};

void pass(std::string_view word, Position* at) {
  if (at->behind_dashes > 0 || word == "--") {
    ++at->behind_dashes;
  } else if (at->value_for != nullptr) {
    at->value_for = nullptr;
  } else if (word.starts_with('-')) {
    const OptionText* option = find_option(*at->command, word);
    if (option != nullptr && !option->value.empty()) at->value_for = option;
  } else {
    const auto& commands = at->command->commands;
    const auto found = std::ranges::find(commands, word, &CommandText::name);
    if (found == commands.end()) {
      ++at->arguments;
    } else {
      *at = {.command = &*found};
    }
  }
}

Completion next(const Position& at, std::string_view typed) {
  const CommandText& command = *at.command;
  // Behind "--" is the command line of another program (lock, elect).
  if (at.behind_dashes > 0) return {.what = at.behind_dashes == 1 ? Completing::programs : Completing::files};
  if (at.value_for != nullptr) return value_of(*at.value_for, typed);
  if (typed.starts_with('-')) {
    const size_t equals = typed.find('=');
    if (equals == typed.npos) return option_names(command, typed);
    const OptionText* option = find_option(command, typed.substr(0, equals));
    if (option == nullptr) return {};
    return value_of(*option, typed.substr(equals + 1), typed.substr(0, equals + 1));
  }
  Completion out;
  // A word that was neither a command nor an argument: nobody knows what goes on behind it.
  if (!command.commands.empty() && at.arguments > command.arguments.size()) return out;
  for (const CommandText& one : command.commands) {
    if (one.name.starts_with(typed)) out.words.emplace_back(one.name, one.what);
  }
  if (!out.words.empty()) return out;
  if (command.arguments.empty()) return command.commands.empty() ? option_names(command, typed) : out;
  const size_t last = command.arguments.size() - 1;
  if (at.arguments > last && !command.arguments[last].repeated) return option_names(command, typed);
  return value_of(command.arguments[std::min(at.arguments, last)], typed);
}

constexpr std::string_view kBash = R"(# bash completion of conclave: source <(conclave completion bash)
_conclave() {
  local IFS=$'\n' line="${COMP_LINE:0:COMP_POINT}" before
  local -a answer
  mapfile -t answer < <("${1/#\~\//$HOME/}" __complete "$line" 2>/dev/null)
  COMPREPLY=()
  case "${answer[0]-}" in
    files) compopt -o default ;;
    directories) compopt -o dirnames ;;
    programs) mapfile -t COMPREPLY < <(compgen -c -- "$2") ;;
    words)
      COMPREPLY=("${answer[@]:1}")
      COMPREPLY=("${COMPREPLY[@]%%$'\t'*}")
      # Of --engine=raft bash completes what stands behind the sign.
      before="${line##*[[:space:]]}"
      before="${before%"$2"}"
      COMPREPLY=("${COMPREPLY[@]#"$before"}")
      ;;
  esac
}
complete -F _conclave conclave conclave-gateway
)";

constexpr std::string_view kZsh = R"(#compdef conclave conclave-gateway
# zsh completion of conclave: source <(conclave completion zsh), behind compinit; or this text as the file _conclave in a
# directory of $fpath
_conclave() {
  local line="${(j: :)words[1,CURRENT-1]} $PREFIX" word
  local -a answer described
  answer=("${(@f)$(${~words[1]} __complete "$line" 2>/dev/null)}")
  case "$answer[1]" in
    files) _files ;;
    directories) _files -/ ;;
    programs) _command_names -e ;;
    words)
      for word in "${(@)answer[2,-1]}"; do
        described+=("${${word%%$'\t'*}//:/\\:}:${word#*$'\t'}")
      done
      _describe conclave described
      ;;
  esac
}
if [[ "${funcstack[1]-}" == _conclave ]]; then
  _conclave "$@"
else
  compdef _conclave conclave conclave-gateway
fi
)";

constexpr std::string_view kFish = R"(# fish completion of conclave: conclave completion fish | source
function __conclave_complete
    set -l program (commandline -opc)[1]
    set -l answer ($program __complete (commandline -cp | string collect) 2>/dev/null)
    switch "$answer[1]"
        case files
            __fish_complete_path (commandline -ct)
        case directories
            __fish_complete_directories (commandline -ct)
        case programs
            __fish_complete_command
        case words
            printf '%s\n' $answer[2..]
    end
end
complete -c conclave -f -a '(__conclave_complete)'
complete -c conclave-gateway -f -a '(__conclave_complete)'
)";

}  // namespace

std::vector<std::string> typed_words(std::string_view line) {
  std::vector<std::string> words(1);
  char quote = '\0';
  bool in_word = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == '\0' && std::isspace(static_cast<unsigned char>(c)) != 0) {
      if (in_word) words.emplace_back();
      in_word = false;
      continue;
    }
    in_word = true;
    if (c == quote) {
      quote = '\0';
    } else if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == '\\' && quote != '\'' && i + 1 < line.size()) {
      words.back() += line[++i];
    } else {
      words.back() += c;
    }
  }
  return words;
}

Completion complete_line(const CommandText& program, std::string_view line) {
  std::vector<std::string> words = typed_words(line);
  words.erase(words.begin());  // the name of the program
  if (words.empty()) return {};
  if (words.size() > 1 && words.front() == "help") words.erase(words.begin());
  const std::string typed = words.back();
  words.pop_back();
  Position at{.command = &program};
  for (const std::string& word : words) pass(word, &at);
  Completion out = next(at, typed);
  const bool first = words.empty() && !program.commands.empty();
  if (first && std::string_view("help").starts_with(typed)) out.words.emplace_back("help", "what a command does");
  return out;
}

std::string to_string(const Completion& completion) {
  static constexpr std::string_view kNames[] = {"words", "files", "directories", "programs"};
  std::string out = fmt::format("{}\n", kNames[static_cast<size_t>(completion.what)]);
  for (const auto& [word, meaning] : completion.words) out += fmt::format("{}\t{}\n", word, meaning);
  return out;
}

std::string_view completion_script(std::string_view shell) {
  return shell == "zsh" ? kZsh : shell == "fish" ? kFish : kBash;
}

}  // namespace conclave::cli
