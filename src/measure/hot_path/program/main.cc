// conclave_hot_path: what one request costs the replicas of a cell, in instructions. Run it under callgrind, which
// counts between the two marks below and nothing else (tools/bench/instructions does):
//
//   valgrind --tool=callgrind --collect-atstart=no conclave_hot_path --workload write
//
// Without valgrind it says how fast the same work is done.
#include <chrono>
#include <fmt/format.h>
#include <string>
#include <valgrind/callgrind.h>

#include "base/printing/layout.h"
#include "cli/command/parser.h"
#include "cli/manual/describe.h"
#include "cli/manual/help.h"
#include "consensus/factory/factory.h"
#include "measure/hot_path/cell.h"

namespace conclave::measure::hot_path {
namespace {

int run(const Settings& settings, uint64_t warm_up, uint64_t requests) {
  Cell cell(settings);
  auto done = cell.start();
  if (done) done = cell.run(warm_up);
  const auto begin = std::chrono::steady_clock::now();
  if (done) {
    CALLGRIND_TOGGLE_COLLECT;
    done = cell.run(requests);
    CALLGRIND_TOGGLE_COLLECT;
  }
  if (!done) {
    fmt::print(stderr, "conclave_hot_path: {}\n", done.error().message);
    return 1;
  }
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - begin;
  fmt::print("{} requests, {:.2f} us each\n", requests, time.count() * 1e6 / static_cast<double>(requests));
  return 0;
}

}  // namespace
}  // namespace conclave::measure::hot_path

int main(int argc, char** argv) {
  using namespace conclave::measure::hot_path;
  Settings settings;
  uint64_t warm_up = 2000, requests = 10'000;
  conclave::cli::CommandLine app{
      .name = "conclave_hot_path",
      .summary = "Measure what one request costs the replicas of a cell; run it under callgrind"};
  std::string workload = "write", engine(to_string(settings.engine));
  app.add_option("--workload", workload, "write, read or create")->choices({"write", "read", "create"});
  app.add_option("--engine", engine, "consensus engine")->choices(conclave::consensus::engine_names());
  app.add_option("--connections", settings.connections, "client connections")->range(1, 1000);
  app.add_option("--outstanding", settings.outstanding, "requests in flight on each connection")->range(1, 1000);
  app.add_option("--size", settings.data_bytes, "bytes of data in each node")->range(0, 1 << 20);
  app.add_option("--warm-up", warm_up, "requests before counting begins");
  app.add_option("--requests", requests, "requests that are counted")->range(1, INT64_MAX);
  const auto parsed = parse(app, {argv + 1, argv + argc});
  if (!parsed.error.empty()) return conclave::cli::refuse(parsed.error);
  if (parsed.wants_help) {
    fmt::print("{}", help_text(describe(app), app.name, conclave::kScreenWidth));
    return 0;
  }
  settings.workload = workload == "write" ? Workload::write : workload == "read" ? Workload::read : Workload::create;
  settings.engine = conclave::consensus::parse_engine_kind(engine).value();
  return run(settings, warm_up, requests);
}
