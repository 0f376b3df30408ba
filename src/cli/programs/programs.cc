#include "cli/programs/programs.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <string>
#include <vector>

#include "os/process/own_program.h"

#ifdef CONCLAVE_ONE_PROGRAM
#define CONCLAVE_COMMAND(name) int name##_main(int argc, char** argv);
#include <built_in_commands.inc>  // written by cli/CMakeLists.txt
#undef CONCLAVE_COMMAND
#endif

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr int kExitNoProgram = 127;  // as of a shell

struct BuiltIn {
  std::string_view name;
  int (*main)(int argc, char** argv);
};

std::vector<BuiltIn> built_in_programs() {
  return {
#ifdef CONCLAVE_ONE_PROGRAM
#define CONCLAVE_COMMAND(name) {#name, name##_main},
#include <built_in_commands.inc>  // NOLINT(readability-duplicate-include)
#undef CONCLAVE_COMMAND
#endif
  };
}

}  // namespace

bool is_program_command(std::string_view name) {
  return std::ranges::any_of(kProgramCommands, [&](const ProgramCommand& one) { return one.name == name; });
}

bool run_built_in_programs(int argc, char** argv) {
  return std::ranges::all_of(built_in_programs(), [&](const BuiltIn& one) { return one.main(argc, argv) == 0; });
}

int become_program(std::string_view name, int argc, char** argv) {
  for (const BuiltIn& one : built_in_programs()) {
    if (one.name == name) return one.main(argc, argv);
  }
  const fs::path self = os::own_program();
  const std::string program = fmt::format("conclave-{}", name);
  const fs::path beside = fmt::format("{}-{}", self.string(), name);
  const fs::path installed = self.parent_path().parent_path() / "libexec/conclave" / program;  // cmake/install.cmake
  for (const fs::path& path : {beside, installed}) {
    const os::ProgramStart start(path, argv);
    start.exec();
    if (errno == ENOENT || errno == ENOTDIR) continue;
    fmt::print(stderr, "conclave {}: cannot run {}: {}\n", name, path.string(), strerror(errno));
    return kExitNoProgram;
  }
  const auto* const command = std::ranges::find(kProgramCommands, name, &ProgramCommand::name);
  fmt::print(stderr,
             "conclave {}: this command is a program of its own, {}, which is not here: there is neither {} nor {}. "
             "The Debian package {} has it. In the source tree `./dev build` makes it, if its libraries are installed "
             "(docs/building.md).\n",
             name, program, beside.string(), installed.string(), command->package);
  return kExitNoProgram;
}

}  // namespace conclave::cli
