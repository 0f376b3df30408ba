// What a command that uses the lock service works with: the service, where its output goes, and its end. `cell_run.h`
// has the one of real life; tests give another one.
#pragma once

#include <string>
#include <string_view>

#include "client/chubby/lock_service.h"
#include "env/executor.h"

namespace conclave::cli {

// Exit codes of all commands of the lock service; docs/reference/commands.md.
inline constexpr int kCellDone = 0;
inline constexpr int kCellRefused = 1;
inline constexpr int kCellMisused = 2;
inline constexpr int kCellUnreachable = 3;
// Of those that hold a lock for a command, whose own exit code they pass on otherwise.
inline constexpr int kLockNotGot = 123;
inline constexpr int kLockLost = 124;
inline constexpr int kLockFailed = 125;
inline constexpr int kCommandNotRun = 126;
inline constexpr int kCommandNotFound = 127;

class Run {
 public:
  virtual ~Run() = default;
  virtual chubby::LockService& service() = 0;
  virtual env::Executor& executor() = 0;
  virtual bool json() const = 0;
  // Does standard output go to a person?
  virtual bool terminal() const = 0;
  // Standard output, at once: as it is, but to a terminal what is printable of it.
  virtual void print(std::string_view text) = 0;
  // One line of standard error.
  virtual void complain(std::string_view text) = 0;
  // What the user may have meant instead; empty: nothing.
  virtual std::string hint(const chubby::CallError& /*error*/) const { return {}; }
  // The cell has answered: from now on the command may take as long as it likes.
  virtual void reached() = 0;
  // Ends the session, and the program with this code. Once.
  virtual void finish(int code) = 0;

  // Says why and ends. `making`: the node was to be made if there is none.
  void fail(std::string_view what, const chubby::CallError& error, bool making = false) {
    complain(text_of(what, error, making) + hint(error));
    const bool unreachable = error.code == chubby::CallCode::session_expired;
    finish(unreachable ? kCellUnreachable : kCellRefused);
  }
  static std::string text_of(std::string_view what, const chubby::CallError& error, bool making = false) {
    std::string text(what);
    text += ": ";
    if (making && error.code == chubby::CallCode::no_node)
      return text + "the parent directory is missing; use -p to create it";
    // Why there is no session any more says more than that there is none.
    const bool says_all = error.code == chubby::CallCode::session_expired && !error.message.empty();
    if (says_all) return text + error.message;
    text += chubby::to_string(error.code);
    if (!error.message.empty()) text += " (" + error.message + ")";
    return text;
  }
};

}  // namespace conclave::cli
