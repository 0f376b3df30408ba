#include "os/process/own_program.h"

#include <filesystem>
#include <sys/auxv.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace conclave::os {
namespace {

constexpr const char* kExecutable = "/proc/self/exe";
constexpr const char* kLoaderLibraries = "$ORIGIN/../../lib/glibc";  // as in packaging/release/launcher

// The kernel passes the address of the loader only if it has loaded one for the program.
bool was_started_by_loader() {
  return getauxval(AT_BASE) == 0;
}

std::filesystem::path executable() {
  std::error_code error;
  return std::filesystem::read_symlink(kExecutable, error);
}

std::vector<std::string> words_of(char** argv) {
  std::vector<std::string> words;
  for (; *argv != nullptr; ++argv) words.emplace_back(*argv);
  return words;
}

}  // namespace

std::string own_program() {
  if (!was_started_by_loader()) return executable();
  return reinterpret_cast<const char*>(getauxval(AT_EXECFN));  // NOLINT(performance-no-int-to-ptr)
}

ProgramStart::ProgramStart(const std::string& program, std::vector<std::string> arguments)
    : file_(program.empty() ? kExecutable : program), arguments_(std::move(arguments)) {
  // A program that is missing is left to execv(), so that the caller gets the error.
  if (was_started_by_loader() && access(file_.c_str(), X_OK) == 0) {
    const std::string name = std::exchange(arguments_.front(), program.empty() ? own_program() : program);
    file_ = executable();
    arguments_.insert(arguments_.begin(), {file_, "--library-path", kLoaderLibraries, "--argv0", name});
  }
  for (std::string& argument : arguments_) argv_.push_back(argument.data());
  argv_.push_back(nullptr);
}

ProgramStart::ProgramStart(const std::string& program, char** argv) : ProgramStart(program, words_of(argv)) {}

void ProgramStart::exec() const {
  execv(file_.c_str(), argv_.data());
}

}  // namespace conclave::os
