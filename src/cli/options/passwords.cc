#include "cli/options/passwords.h"

#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <string_view>
#include <termios.h>
#include <unistd.h>
#include <utility>

#include "cli/command/print_text.h"
#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "settings/load.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::cli {
namespace {

constexpr size_t kBytesMax = 1'024;
constexpr char kInterrupt = '\x03';  // Ctrl-C, which ends no process while nothing is shown

std::unexpected<Error> wrong(std::string reason) {
  return fail(ErrorKind::invalid_argument, std::move(reason));
}

Result<std::string> first_line(std::string_view bytes) {
  auto text = settings::decode_text(bytes);
  if (!text) return text;
  text->resize(std::min(text->find('\n'), text->size()));
  if (text->empty()) return wrong("the password is empty");
  if (text->size() > kBytesMax) return wrong(fmt::format("the password exceeds the limit of {} bytes", kBytesMax));
  return text;
}

// Of standard input: from a terminal a line.
std::string read_input(bool terminal) {
  constexpr size_t kInputBytesMax = 64 << 10;
  std::string input;
  char chunk[4'096];
  ssize_t n = 0;
  do {
    n = ::read(STDIN_FILENO, chunk, sizeof chunk);
    if (n > 0) input.append(chunk, static_cast<size_t>(n));
  } while (n > 0 && input.size() < kInputBytesMax && !(terminal && input.ends_with('\n')));
  return input;
}

// The terminal shows nothing that is typed, as long as this lives.
class Unseen {
 public:
  Unseen() {
    known_ = ::tcgetattr(STDIN_FILENO, &before_) == 0;
    termios unseen = before_;
    unseen.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    unseen.c_lflag |= ECHONL;
    if (known_) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &unseen);
  }
  ~Unseen() {
    if (known_) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
  }
  Unseen(const Unseen&) = delete;
  Unseen& operator=(const Unseen&) = delete;

 private:
  termios before_{};
  bool known_ = false;
};

Result<std::string> ask(const std::string& prompt) {
  const Unseen unseen;
  print_text(stderr, prompt);
  const std::string line = read_input(true);
  if (line.contains(kInterrupt)) return wrong("password entry was interrupted: nothing was changed");
  return first_line(line);
}

}  // namespace

Result<std::string> ask_password(const std::string& user, bool is_new) {
  if (::isatty(STDIN_FILENO) == 0) return first_line(read_input(false));
  auto password = ask(fmt::format("{}password for {}: ", is_new ? "new " : "", user));
  if (!password || !is_new) return password;
  const auto again = ask("repeat the password: ");
  if (!again) return again;
  if (*again != *password) return wrong("the passwords do not match");
  return password;
}

Result<std::string> read_password_file(const std::string& path) {
  if (auto safe = os::check_secret(path); !safe) return std::unexpected(safe.error());
  const auto content = os::read_whole_file(path);
  if (!content) return wrong(fmt::format("{} {}", path, content.error().message));
  auto password = first_line(*content);
  if (!password) return wrong(fmt::format("{}: {}", path, password.error().message));
  return password;
}

}  // namespace conclave::cli
