#include "sim/lab/lab.h"

#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <optional>
#include <unistd.h>
#include <utility>
#include <vector>

#include "base/codec/utf8.h"
#include "os/read_file.h"
#include "server/http/http_server.h"
#include "settings/spelling/text_encoding.h"
#include "sim/lab/answers.h"
#include "sim/lab/stories.h"
#include "sim/lab/worker.h"
#include "wire/http/server.h"

namespace conclave::cli::lab {
namespace {

constexpr char kFileId[] = "file";
constexpr size_t kBodyMax = 4 * Job::kScriptMax;  // its signs may be written as escapes

Result<Story> read_file(const std::string& path) {
  auto script = os::read_whole_file(path);
  if (script) script = settings::decode_text(*script);
  if (!script) return fail(script.error().kind, fmt::format("{} {}", path, script.error().message));
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("{} {}", path, why));
  };
  if (!is_utf8(*script)) return refuse("is neither UTF-8 nor UTF-16: save it as UTF-8");
  if (script->size() > Job::kScriptMax) return refuse(fmt::format("has more than {} bytes", Job::kScriptMax));
  Story story = read_story(kFileId, "Opened", *std::move(script));
  if (story.title == kFileId) story.title = path.substr(path.rfind('/') + 1);
  return story;
}

// What the page is given: the file first, as it is now.
std::vector<Story> stories_with(const std::string& path) {
  std::vector<Story> all = stories();
  if (path.empty()) return all;
  if (auto file = read_file(path)) all.insert(all.begin(), *std::move(file));
  return all;
}

std::string name_of_machine() {
  char name[256] = {};
  return gethostname(name, sizeof name - 1) == 0 ? name : "";
}

}  // namespace

int run_lab(const LabOptions& options) {
  std::string place;  // behind the # of the address
  std::string path;
  if (!options.opened.empty()) {
    const auto all = stories();
    const auto file = read_file(options.opened);
    if (file) {
      path = options.opened;
    } else if (std::ranges::find(all, options.opened, &Story::id) == all.end()) {
      return refuse(
          fmt::format("{}; nor is it the name of a run: `conclave lab --list` shows them", file.error().message), 2);
    }
    place = "#lab/" + (file ? kFileId : options.opened);
  }

  sigset_t ending;  // before there are threads, or they would get them
  sigemptyset(&ending);
  for (const int each : {SIGINT, SIGTERM}) sigaddset(&ending, each);
  pthread_sigmask(SIG_BLOCK, &ending, nullptr);

  Answers answers([path] { return stories_with(path); }, {options.listen.host, name_of_machine()}, options.console,
                  [limits = WorkerLimits{.time = std::chrono::seconds(options.seconds_max)}](
                      const Job& job, const std::stop_token& stop) { return run_in_worker(job, stop, limits); });
  auto server = server::HttpServer::listen(options.listen,
                                           [&answers](const server::HttpRequest& request) { return answers(request); },
                                           {.body_max = kBodyMax});
  if (!server) {
    return refuse(fmt::format("cannot listen on {}: {}. Another laboratory may run there; --port 0 takes any free port",
                              env::to_string(options.listen), server.error().message),
                  1);
  }
  fmt::print("{}", welcome((*server)->address(), place, options.seconds_max));
  std::fflush(stdout);
  int signal = 0;
  sigwait(&ending, &signal);
  return 0;
}

std::string welcome(const env::Address& at, std::string_view place, int seconds_max) {
  const bool is_everywhere = at.host == "0.0.0.0" || at.host == "::";
  const env::Address ours = is_everywhere ? env::Address{"localhost", at.port} : at;
  std::string text = fmt::format("Laboratory: http://{}/{}\n", env::to_string(ours), place);
  if (!http::is_loopback(at.host)) {
    text += fmt::format(
        "Warning: everybody who reaches port {0} of this machine can run scripts here. They read and write no files, "
        "but "
        "each takes a core for up to {1} s, two at once. With `ssh -L {0}:127.0.0.1:{0} HOST` you need no --address.\n",
        at.port, seconds_max);
  }
  return text + "Ctrl-C ends it\n";
}

int list_runs() {
  std::string group;
  for (const Story& each : stories()) {
    if (each.group != group) fmt::print("{}{}\n", group.empty() ? "" : "\n", each.group);
    group = each.group;
    fmt::print("  {:<14} {}\n", each.id, each.title);
  }
  return 0;
}

}  // namespace conclave::cli::lab
