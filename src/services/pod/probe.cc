#include "services/pod/probe.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "base/codec/text.h"
#include "base/log.h"
#include "cli/command/output.h"
#include "os/fd.h"
#include "os/read_file.h"
#include "services/pod/fetch.h"

namespace conclave::cli {
namespace {

constexpr Duration kProbePatience = Duration::seconds(3);

int report_probe(bool ok, std::string_view text) {
  print_note("{}", text);
  print_json_result(JsonObject().boolean("ok", ok).text("message", trimmed(text, "\n")));
  return ok ? 0 : kExitFailed;
}

// Three lines: the server's host and port for HTTP, and what the pod waits for.
std::string state_file(const std::string& directory) {
  return directory + "/state";
}

}  // namespace

Result<> replace_file(const std::string& path, std::string_view content) {
  const std::string fresh = path + ".new";
  const os::Fd file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (file.get() >= 0 && ::write(file.get(), content.data(), content.size()) == static_cast<ssize_t>(content.size()) &&
      ::rename(fresh.c_str(), path.c_str()) == 0) {
    return {};
  }
  return fail(ErrorKind::io, fmt::format("cannot write {}: {}", path, std::strerror(errno)));
}

PodState::PodState(std::string directory, env::Address http)
    : directory_(std::move(directory)), http_(std::move(http)) {}

void PodState::wait_for(const std::string& what) {
  if (what == written_) return;
  const auto done = replace_file(state_file(directory_), fmt::format("{}\n{}\n{}", http_.host, http_.port, what));
  if (!done) return log::error("pod", done.error().message);
  written_ = what;
  if (what.empty()) return log::info("pod", "ready");
  log::info("pod", "not ready", {{"reason", what}});
}

int run_probe(Probe probe, const std::string& directory, env::Address http) {
  if (const auto state = os::read_whole_file(state_file(directory))) {
    std::string_view rest = *state;
    http.host = take_line(&rest);
    http.port = parse_number<uint16_t>(take_line(&rest)).value_or(http.port);
    if (probe == Probe::ready && !rest.empty()) return report_probe(false, fmt::format("not ready: {}\n", rest));
  }
  const auto answer =
      fetch({.server = http, .target = probe == Probe::ready ? "/ready" : "/health", .patience = kProbePatience}, {});
  if (answer) return report_probe(answer->status == 200, answer->body);
  return report_probe(false, fmt::format("no server at {}: {}\n", env::to_string(http), answer.error().message));
}

}  // namespace conclave::cli
