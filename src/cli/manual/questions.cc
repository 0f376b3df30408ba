#include "cli/manual/questions.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <system_error>
#include <utility>

#include "cli/manual/completion.h"
#include "cli/manual/man_page.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

bool write(const fs::path& path, std::string_view text) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  std::ofstream file(path);
  file << text;
  file.close();
  if (!file) fmt::print(stderr, "{}: {}\n", path.string(), strerror(errno));
  return !file.fail();
}

// Where the shells of Debian look, below share/.
constexpr std::pair<const char*, const char*> kScripts[] = {
    {"bash", "bash-completion/completions/conclave"},
    {"bash", "bash-completion/completions/conclave-gateway"},
    {"zsh", "zsh/vendor-completions/_conclave"},
    {"fish", "fish/vendor_completions.d/conclave.fish"},
    {"fish", "fish/vendor_completions.d/conclave-gateway.fish"},
};

}  // namespace

int write_manual(const CommandText& program, const std::string& directory) {
  const fs::path share = directory;
  bool good = true;
  for (const ManPage& page : man_pages(program, CONCLAVE_VERSION)) {
    good = good && write(share / "man/man1" / (page.name + ".1"), page.text);
  }
  if (program.has_page) {
    for (const auto& [shell, path] : kScripts) good = good && write(share / path, completion_script(shell));
  }
  return good ? 0 : 1;
}

}  // namespace conclave::cli
