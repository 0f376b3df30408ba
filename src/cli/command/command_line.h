// What a command accepts, as data. The parser, help, man pages and shell completion are all derived from it.
//
//   void declare_greet(CommandLine* command) {
//     auto* name = command->make<std::string>();
//     command->add_option("name", *name, "whom to greet")->required();
//     command->example = "world";
//     command->run = [=] { return greet(*name); };
//   }
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command/option.h"
#include "cli/command/output.h"

namespace conclave::cli {

struct CommandLine {
  // `names` is "--long", "--long,-l", or the name of a positional argument.
  template <class Value>
  Option* add_option(std::string_view names, Value& target, std::string_view help) {
    return add_target(names, &target, help);
  }
  Option* add_flag(std::string_view names, bool& target, std::string_view help) {
    return add_target(names, &target, help);
  }
  // The subcommand starts with a copy of this command's footer.
  CommandLine* add_subcommand(std::string_view word, std::string_view what);
  // Returns null if there is no such option.
  Option* find(std::string_view long_name);
  // REQUIRES: the option exists.
  bool given(std::string_view long_name) { return find(long_name)->given; }

  // Creates an object for the options to write to. It lives as long as this command.
  template <class Value, class... Arguments>
  Value* make(Arguments&&... arguments) {
    auto* value = new Value(std::forward<Arguments>(arguments)...);
    owned.emplace_back(value, [](void* made) { delete static_cast<Value*>(made); });
    return value;
  }

  std::string name;
  std::string summary;
  std::string footer;   // may contain "Exit codes: 0 done; 1 failed.", which man pages show as a section
  std::string example;  // the arguments of a typical call; a test parses them
  std::list<Option> options;
  std::list<CommandLine> subcommands;
  std::function<int()> run;  // returns the exit code; without it, a subcommand is required

  std::vector<std::string>* after_dashes = nullptr;  // if set, receives the words after "--"
  std::vector<std::string>* rest = nullptr;          // if set, receives all words from the first positional one on
  // The command parses its arguments itself: `rest` receives all of them, and `footer` is its help.
  bool parses_itself = false;

  std::vector<std::unique_ptr<void, void (*)(void*)>> owned;

 private:
  Option* add_target(std::string_view names, Option::Target target, std::string_view help);
};

// Adds --json and its synonym --output json. Without `json`, they switch print_note() and print_json_result().
void add_json_option(CommandLine* command, bool* json = &invocation().json);

}  // namespace conclave::cli
