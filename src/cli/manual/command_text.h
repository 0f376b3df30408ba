// What a command says of itself. Its help, its man page and the completion of the shell are made of it.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace conclave::cli {

// What a value is of that the shell knows better than we do.
enum class ValueKind { other, file, directory };

// An option, or an argument, which has a name without dashes.
struct OptionText {
  std::vector<std::string> names;  // as they are typed, short ones first
  std::string value;               // "N", "FILE", "text|json"; empty: it takes none
  std::vector<std::string> choices;
  ValueKind kind = ValueKind::other;
  bool required = false;
  bool repeated = false;
  std::string help;
  std::vector<std::string> aliases;
};

// What stands behind the names. Of an argument the name says it, unless it is one of a few words or has a form.
inline std::string shown_value(const OptionText& option) {
  const bool option_of_dashes = option.names.front().starts_with('-');
  return option_of_dashes || option.value.find_first_of("|[") != std::string::npos ? option.value : "";
}

struct CommandText {
  std::string name;  // one word
  std::string what;
  std::vector<OptionText> options;
  std::vector<OptionText> arguments;
  std::vector<CommandText> commands;
  std::string more;                                             // what stands below the options
  std::vector<std::pair<std::string, std::string>> exit_codes;  // "0", "done"; what is said of no number has none
  std::optional<std::string> example;                           // its arguments; none if the command only groups others
  std::string group;                                            // its heading in the list of commands
  bool has_page = true;                                         // false: another program writes its man page
};

}  // namespace conclave::cli
