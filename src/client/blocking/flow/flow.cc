#include "client/blocking/flow/flow.h"

#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "client/blocking/flow/life.h"
#include "client/blocking/flow/replay.h"
#include "flow/record.h"

namespace conclave::flow {
namespace {

constexpr std::string_view kDirectory = "/flows/";
constexpr const char* kCheckpoint = "CONCLAVE_FLOW_CHECKPOINT";
constexpr Duration kPause = Duration::seconds(1);  // while the cell does not answer

Result<> check(std::string_view flow, std::string_view name, const Options& options) {
  if (!flow.starts_with(kDirectory) || !is_name(flow.substr(kDirectory.size()))) {
    return fail(ErrorKind::invalid_argument, fmt::format("`{}` is not a valid flow path: expected /flows/NAME", flow));
  }
  if (!is_name(name)) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("`{}` is not a valid process name: use up to {} letters, digits, '-' and '_'", name,
                            kNameBytesMax));
  }
  if (options.directory.empty()) return fail(ErrorKind::invalid_argument, "a flow process needs a data directory");
  return {};
}

}  // namespace

Result<> run(const blocking::Client& client, std::string_view flow, std::string_view name, Process& process,
             const Options& options) {
  if (const char* const text = std::getenv(kReplay)) {  // NOLINT(concurrency-mt-unsafe): nobody changes it
    const auto what = parse_replay(text);
    if (!what)
      return fail(ErrorKind::invalid_argument,
                  fmt::format("the environment variable {} is `{}`, but must have the form DIR:N", kReplay, text));
    return replay(*what, flow, name, process).value_or(Result<>());
  }
  if (auto fine = check(flow, name, options); !fine) return fine;
  const char* const checkpoint = std::getenv(kCheckpoint);  // NOLINT(concurrency-mt-unsafe): as above
  if (checkpoint != nullptr && std::string_view(checkpoint) == "1") {
    const auto end = Life(client, std::string(flow), Name(name), process, options).take_checkpoint();
    if (!end) return std::unexpected(end.error());
    // Not in the log, which is off by default: the variable may have been left set by mistake.
    std::fputs(fmt::format("flow: saved the checkpoint of `{}`; remove {}=1 from the environment to run the process\n",
                           name, kCheckpoint)
                   .c_str(),
               stderr);
    return {};
  }
  const Bytes beginning = process.save();
  for (bool has_run = false;;) {
    Life life(client, std::string(flow), Name(name), process, options);
    Result<Life::End> end = life.run();
    if (!end) return std::unexpected(std::move(end.error()));
    has_run = has_run || end->has_run;
    if (end->is_stopped) return {};
    if (!has_run) return fail(ErrorKind::unavailable, end->why);
    log::warning("flow", "this flow process is paused until the cell is reachable again",
                 {{"process", name}, {"why", end->why}});
    process.load(beginning);
    client.core()->sleep(kPause);
  }
}

}  // namespace conclave::flow
