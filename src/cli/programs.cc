#include "cli/programs.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <string>

#include "os/process/own_program.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr int kExitNoProgram = 127;  // as of a shell

}  // namespace

int become_program(const TableRow& command, char** argv) {
  const std::string_view name = command.name;
  if (command.package.empty()) {
    fmt::print(stderr,
               "conclave {}: `./dev run` builds only the basic commands. Run `./dev build release conclave` to build "
               "this command.\n",
               name);
    return kExitNoProgram;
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
  fmt::print(stderr,
             "conclave {0}: this command needs the separate program {1}, which was not found at {2} or {3}. The Debian "
             "package {4} contains the program. In the source tree, `./dev build release {1}` builds the program if "
             "the required libraries are installed (docs/start/building.md).\n",
             name, program, beside.string(), installed.string(), command.package);
  return kExitNoProgram;
}

}  // namespace conclave::cli
