#include <fmt/format.h>
#include <utility>

#include "cli/command/command_line.h"
#include "cli/manual/completion.h"

namespace conclave::cli {

void declare_completion(CommandLine* command) {
  auto* shell = command->make<std::string>();
  command->add_option("shell", *shell, "shell to generate completions for")
      ->required()
      ->choices({"bash", "zsh", "fish"});
  command->footer =
      "Run the line for your shell, or add that line to the shell's start-up file:\n  bash  source <(conclave "
      "completion bash)\n  zsh   source <(conclave completion zsh)    after compinit\n  fish  conclave completion fish "
      "| source\n"
      "Exit codes: 0 success; 2 bad arguments.";
  command->example = "bash";
  command->run = [=] {
    fmt::print("{}", completion_script(*shell));
    return 0;
  };
}

}  // namespace conclave::cli
