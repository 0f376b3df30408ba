#include "admin/shell/shell.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <fmt/format.h>
#include <iostream>
#include <memory>
#include <mutex>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <utility>

#include "admin/session/reach.h"
#include "admin/session/session_access.h"
#include "admin/shell/command_line.h"
#include "admin/shell/completion.h"
#include "admin/shell/runner.h"
#include "admin/shell/terminal.h"
#include "admin/shell/text.h"
#include "admin/shell/words.h"
#include "cli/command/print_text.h"

namespace conclave::cli {
namespace {

enum Exit : int { kDone = 0, kFailed = 1, kMalformed = 2, kUnreachable = 3 };

std::string history_file() {
  const char* home = getenv("HOME");
  if (home == nullptr || *home == '\0') {
    const passwd* user = getpwuid(getuid());
    home = user == nullptr ? nullptr : user->pw_dir;
  }
  return home == nullptr ? "" : std::string(home) + "/.conclave_history";
}

class Shell {
 public:
  explicit Shell(const ShellOptions& options)
      : options_(options),
        interactive_(options.command.empty() && isatty(STDIN_FILENO) != 0),
        json_events_(options.json || (options.command.size() > 1 && options.command[1] == "--json")) {}

  int run() {
    if (const int code = connect(); code != kDone) return code;
    if (const int code = authenticate(); code != kDone) return code;
    if (!options_.command.empty()) return run_once();
    return interactive_ ? run_terminal() : run_pipe();
  }

 private:
  int connect() {
    client::Options options;
    options.servers = options_.servers;
    options.session_timeout = options_.session_timeout;
    options.read_only = options_.read_only;
    auto access = SessionAccess::open(std::move(options), options_.tls,
                                      {.on_event = [this](const client::WatchEvent& event) { on_event(event); },
                                       .on_state = [this](client::SessionState state) { on_state(state); }});
    if (!access) {
      print_error("conclave shell: {}\n", access.error().message);
      return kUnreachable;
    }
    access_ = *std::move(access);
    const auto say = [](const std::string& what) { print_text(stderr, "conclave shell: " + what + "\n"); };
    const auto reached = reach(*access_, options_.servers, options_.tls, options_.connect_patience, say);
    if (reached) return kDone;
    say(reached.error().message);
    return kUnreachable;
  }

  int authenticate() {
    for (const std::string& identity : options_.auth) {
      const size_t colon = identity.find(':');
      if (!access_->add_auth(identity.substr(0, colon), identity.substr(colon + 1))) {
        fmt::print(stderr, "conclave shell: the credentials were refused\n");
        return kFailed;
      }
    }
    return kDone;
  }

  // Events are shown at once, wherever the user is.
  void on_event(const client::WatchEvent& event) {
    const std::string line = json_events_ ? event_json(event) : event_text(event);
    if (Terminal* terminal = terminal_; terminal != nullptr) {
      terminal->show(line);
    } else {
      print_text(stdout, line + "\n");
    }
    const std::lock_guard lock(mutex_);
    ++events_;
    changed_.notify_all();
  }

  void on_state(client::SessionState state) {
    {
      const std::lock_guard lock(mutex_);
      over_ = state == client::SessionState::expired || state == client::SessionState::auth_failed;
      changed_.notify_all();
    }
    if (Terminal* terminal = terminal_; terminal != nullptr)
      terminal->show(fmt::format("[{}]", client::to_string(state)));
  }

  int execute(const std::vector<std::string>& words, CommandResult* result) {
    auto command = parse_command(words);
    if (!command) {
      print_text(stderr, command.error().message + "\n");
      return kMalformed;
    }
    command->json = command->json || options_.json;
    *result = run_command(*command, *access_);
    print_text(stdout, result->output);
    if (result->ok()) return kDone;
    print_text(stderr, result->error + "\n");
    return kFailed;
  }

  // With a watch: one event is waited for; `watch` itself goes on until it is interrupted.
  int run_once() {
    CommandResult result;
    const int code = execute(options_.command, &result);
    if (code != kDone || !result.watching) return code;
    const bool forever = options_.command.front() == "watch";
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return over_ || (events_ > 0 && !forever); });
    if (over_) fmt::print(stderr, "the session has ended\n");
    return over_ ? kFailed : kDone;
  }

  int run_pipe() {
    int worst = kDone;
    for (std::string line; std::getline(std::cin, line);) {
      bool quit = false;
      worst = std::max(worst, run_line(line, &quit));
      if (quit) break;
    }
    return worst;
  }

  int run_terminal() {
    Terminal terminal(history_file(), [this](std::string_view before, std::string_view word) {
      return complete(before, word, *access_);
    });
    terminal_ = &terminal;
    fmt::print("{}Type help for the commands.\n", session_text(access_->describe()));
    bool quit = false;
    while (!quit) {
      const auto line = terminal.read_line("conclave> ");
      if (!line) {
        fmt::print("\n");
        break;
      }
      run_line(*line, &quit);
    }
    access_.reset();  // before the terminal that its events would go to
    terminal_ = nullptr;
    return kDone;
  }

  int run_line(const std::string& line, bool* quit) {
    const auto words = split_words(line);
    if (!words) {
      print_error("{}\n", words.error().message);
      return kMalformed;
    }
    if (words->empty() || words->front().starts_with('#')) return kDone;
    CommandResult result;
    const int code = execute(*words, &result);
    *quit = result.quit;
    return code;
  }

  const ShellOptions& options_;
  const bool interactive_;
  const bool json_events_;
  std::mutex mutex_;
  std::condition_variable changed_;
  size_t events_ = 0;
  bool over_ = false;
  std::atomic<Terminal*> terminal_{nullptr};
  std::unique_ptr<SessionAccess> access_;  // last: its thread calls us until it is destroyed
};

}  // namespace

int run_shell(const ShellOptions& options) {
  return Shell(options).run();
}

}  // namespace conclave::cli
