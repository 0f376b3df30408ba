// Finds the file of the running program, and starts it or a program that is installed with it.
//
// On a system with an older glibc, the release archive runs its programs through its own copy of the dynamic loader
// (packaging/release/launcher). /proc/self/exe is then the loader, and the other programs need it too.
#pragma once

#include <string>
#include <vector>

namespace conclave::os {

// An absolute path; empty if it is not known.
std::string own_program();

// The arguments of execv() or spawn().
class ProgramStart {
 public:
  // An empty `program` is the running one. `arguments` begin with argv[0].
  ProgramStart(const std::string& program, std::vector<std::string> arguments);
  ProgramStart(const std::string& program, char** argv);
  ProgramStart(const ProgramStart&) = delete;
  ProgramStart& operator=(const ProgramStart&) = delete;

  const std::string& file() const { return file_; }
  const std::vector<std::string>& arguments() const { return arguments_; }
  // Returns only if it failed, and errno says why.
  void exec() const;

 private:
  std::string file_;
  std::vector<std::string> arguments_;
  std::vector<char*> argv_;
};

}  // namespace conclave::os
