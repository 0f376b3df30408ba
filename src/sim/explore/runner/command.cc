#include <chrono>
#include <fmt/format.h>
#include <string>
#include <sys/resource.h>

#include "cli/command/command_line.h"
#include "consensus/factory/engine_kind.h"
#include "sim/explore/explore.h"

namespace conclave::cli {
namespace {

using sim::explore::ExploreEnd;
using sim::explore::ExploreFigures;
using sim::explore::ExploreOptions;
using sim::explore::ExploreResult;
using sim::explore::ExploreStart;
using Clock = std::chrono::steady_clock;

struct ExploreArguments {
  ExploreOptions options{.bounds = {.timeouts = 1, .crashes = 1, .proposals = 1}};
  std::string engine{to_string(consensus::kDefaultEngine)};
  bool led = false;
  uint32_t first = 0;
  double seconds = 0;  // 0: no limit
};

double since(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

int64_t peak_memory_mib() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return usage.ru_maxrss / 1024;
}

void print_progress(const ExploreFigures& figures, double seconds) {
  print_note("{:6.0f} s  {:>11} states  {:>12} transitions  depth {:>3}  queue {:>10}  {:>9.0f} states/s\n", seconds,
             figures.states, figures.transitions, figures.depth, figures.queue,
             static_cast<double>(figures.states) / seconds);
}

std::string ended(const ExploreResult& result, const ExploreArguments& arguments) {
  switch (result.end) {
    case ExploreEnd::complete:
      return "complete: every state within these bounds was seen";
    case ExploreEnd::depth:
      return fmt::format("complete up to depth {}: every state that so many actions reach was seen; there are more",
                         arguments.options.depth);
    case ExploreEnd::states:
      return fmt::format("CUT by --states {}: there are states within these bounds that were not seen",
                         arguments.options.states);
    case ExploreEnd::stopped:
      return fmt::format("CUT by --seconds {}: there are states within these bounds that were not seen",
                         arguments.seconds);
    case ExploreEnd::violation:
      break;
  }
  return "VIOLATION: " + result.violation;
}

void print_result(const ExploreResult& result, const ExploreArguments& arguments, double seconds) {
  const ExploreFigures& f = result.figures;
  print_json_result(JsonObject()
                        .boolean("complete", result.end == ExploreEnd::complete)
                        .text("violation", result.violation)
                        .raw("trace", json_strings(result.trace))
                        .number("states", f.states)
                        .number("transitions", f.transitions)
                        .number("depth", f.depth));
  for (const std::string& line : result.trace) print_note("{}\n", line);
  print_note("{}\n", ended(result, arguments));
  print_note("states {}, transitions {}, depth {}, longest queue {}\n", f.states, f.transitions, f.depth, f.queue_peak);
  print_note("states of single replicas {}, steps of engines {}, messages {}\n", f.replica_states, f.engine_steps,
             f.messages);
  print_note("reached: {} rounds led, {} entries committed, {} reads granted\n", f.rounds_led, f.given,
             f.reads_granted);
  print_note("{:.1f} s, {:.0f} states/s, peak memory {} MiB\n", seconds, static_cast<double>(f.states) / seconds,
             peak_memory_mib());
}

int run(ExploreArguments arguments) {
  ExploreOptions& options = arguments.options;
  const auto engine = consensus::parse_engine_kind(arguments.engine);
  if (!engine) return refuse(engine.error());
  options.engine = *engine;
  if (arguments.first > sim::explore::kReplicasMax) return refuse("--first: there is no such replica");
  options.first_candidate = ReplicaId(static_cast<uint8_t>(arguments.first));
  if (arguments.led) options.start = ExploreStart::led;
  if (const std::string wrong = check(options); !wrong.empty()) return refuse(wrong);

  const auto begin = Clock::now();
  double told = 0;
  const ExploreResult result = explore(options, [&](const ExploreFigures& figures) {
    const double now = since(begin);
    if (now - told >= 3) {
      print_progress(figures, now);
      told = now;
    }
    return arguments.seconds == 0 || now < arguments.seconds;
  });
  print_result(result, arguments, since(begin));
  return result.end == ExploreEnd::violation ? 1 : 0;
}

}  // namespace

void declare_explore(CommandLine* command) {
  command->footer =
      "Without --states or --seconds, the search visits every state within the bounds; each takes about 100 bytes of "
      "memory. Exit codes: 0 no violation was found; 1 an invariant was violated; 2 bad arguments.";
  auto* arguments = command->make<ExploreArguments>();
  ExploreOptions& options = arguments->options;
  const auto bound = [&](const std::string& name, uint8_t& value, const std::string& what) {
    command->add_option("--" + name, value, what)->range(0, 255)->show_default();
  };
  command->add_option("--engine", arguments->engine, "consensus engine to explore")
      ->choices(consensus::engine_names(), Option::Case::ignored)
      ->show_default();
  command->add_option("--replicas", options.replicas, "number of replicas")
      ->range(2, static_cast<int>(sim::explore::kReplicasMax))
      ->show_default();
  bound("timeouts", options.bounds.timeouts, "maximum number of election timeouts");
  command->add_option("--resends", options.bounds.resends, "maximum number of retransmission timeouts")
      ->range(0, static_cast<int>(sim::explore::kResendsMax))
      ->show_default();
  bound("crashes", options.bounds.crashes, "maximum number of crashes, each tried with every prefix of pending writes");
  bound("proposals", options.bounds.proposals, "maximum number of proposed values");
  bound("reads", options.bounds.reads, "maximum number of read barriers");
  bound("transfers", options.bounds.transfers, "maximum number of mastership transfers");
  bound("drops", options.bounds.drops,
        "maximum number of explicit message drops; undelivered messages are explored anyway");
  bound("duplicates", options.bounds.duplicates, "maximum number of duplicated messages");
  command->add_option("--depth", options.depth, "maximum number of actions in one run");
  command->add_option("--states", options.states, "stop at this number of states");
  command->add_option("--seconds", arguments->seconds, "stop after this time")->unit(settings::kSeconds);
  command->add_option("--first", arguments->first, "explore only runs whose first election timeout is at this replica");
  command->add_flag("--led", arguments->led, "begin when replica 1, or --first, has been elected");
  command->add_flag("--leases", options.leases, "serve reads under the master lease");
  command->add_flag("--instant-writes", options.instant_writes, "assume that every write is durable immediately");
  command->add_flag("--lose-idle", options.lose_idle, "drop messages that would currently have no effect");
  add_json_option(command);
  command->example = "--engine raft --seconds 10";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
