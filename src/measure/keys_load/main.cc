// conclave_keys_load: load on any server of the etcd v3 API, for `./dev bench etcd`.
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <span>
#include <string_view>

#include "base/codec/text.h"
#include "env/address.h"
#include "measure/keys_load/capacity.h"
#include "measure/keys_load/kubernetes.h"
#include "measure/keys_load/load.h"
#include "measure/keys_load/pods.h"
#include "os/open_files.h"

namespace conclave::measure::keys_load {
namespace {

constexpr std::string_view kUsage =
    "usage: conclave_keys_load --servers HOST:PORT,... [OPTION VALUE]...\n"
    "  --workload     put (default), read, serializable-read, mixed, create, fill, watch-one, watch-own, kubernetes,\n"
    "                 write-pods, list-pods or watch-pods\n"
    "  --values       random (default) or pods; *-pods always use pods, which need a --size of 2000 to "
    "500000\n"
    "  --protocol     grpc (default) or json\n"
    "  --connections  number of client connections (1), with --outstanding calls on each (1; always 1 with JSON)\n"
    "  --watchers     number of watch connections; calls in flight: 1 for watch-one, at most this number for "
    "watch-own\n"
    "  --keys (1000), --size of a value (256, at least 8), --rate of operations a second (0: no limit; not for fill)\n"
    "  --warmup-ms (500), --measured-ms (2000), --pids P,... of the processes whose CPU time is measured\n"
    "  for kubernetes: --nodes (100000) leases, and --keys objects of --size bytes in --watchers "
    "prefixes\n"
    "  for *-pods: the pods from --first (0) up to --keys, in --version (0), at or from --revision (0: the newest)\n"
    "exit codes: 0 the run is valid; 1 an answer was wrong or a call failed; 2 bad arguments\n";

// In the order of Workload.
constexpr auto kWorkloads =
    std::to_array<std::string_view>({"put", "read", "serializable-read", "mixed", "create", "fill", "watch-one",
                                     "watch-own", "kubernetes", "write-pods", "list-pods", "watch-pods"});

template <class T, class Parse>
bool take_list(std::string_view text, const Parse& parse, std::vector<T>* list) {
  while (!text.empty()) {
    const std::optional<T> one = parse(take_until(',', &text));
    if (!one) return false;
    list->push_back(*one);
  }
  return true;
}

template <class T>
bool take_number(std::string_view text, T min, T* into) {
  const auto number = parse_number<T>(text, min, 1'000'000'000);
  if (number) *into = *number;
  return number.has_value();
}

bool take_millis(std::string_view text, int64_t min, Duration* into) {
  int64_t ms = 0;
  if (!take_number(text, min, &ms)) return false;
  *into = Duration::millis(ms);
  return true;
}

bool take_option(std::string_view name, std::string_view value, Options* options) {
  if (name == "--servers") return take_list(value, env::parse_address, &options->servers);
  if (name == "--pids") return take_list(value, [](auto pid) { return parse_number<int>(pid, 1); }, &options->pids);
  if (name == "--connections") return take_number<size_t>(value, 1, &options->connections);
  if (name == "--outstanding") return take_number<size_t>(value, 1, &options->outstanding);
  if (name == "--watchers") return take_number<size_t>(value, 1, &options->watchers);
  if (name == "--keys") return take_number<size_t>(value, 1, &options->keys);
  if (name == "--nodes") return take_number<size_t>(value, 1, &options->nodes);
  if (name == "--size") return take_number<size_t>(value, 8, &options->value_bytes);
  if (name == "--rate") return take_number<uint64_t>(value, 0, &options->rate);
  if (name == "--first") return take_number<size_t>(value, 0, &options->first);
  if (name == "--version") return take_number<uint64_t>(value, 0, &options->version);
  if (name == "--revision") return take_number<int64_t>(value, 0, &options->revision);
  if (name == "--warmup-ms") return take_millis(value, 0, &options->warm_up);
  if (name == "--measured-ms") return take_millis(value, 1, &options->measured);
  if (name == "--values") {
    options->has_pods = value == "pods";
    return value == "pods" || value == "random";
  }
  if (name == "--protocol") {
    options->format = value == "json" ? api::Format::json : api::Format::protobuf;
    return value == "json" || value == "grpc";
  }
  const auto* const workload = std::ranges::find(kWorkloads, value);
  if (name != "--workload" || workload == kWorkloads.end()) return false;
  options->workload = static_cast<Workload>(workload - kWorkloads.begin());
  return true;
}

bool fit_together(const Options& options) {
  const size_t calls = options.connections * options.outstanding;
  if (options.servers.empty() || (options.format == api::Format::json && options.outstanding > 1)) return false;
  if (options.workload == Workload::fill && options.rate > 0) return false;
  const bool fits_pod = options.value_bytes >= Pods::kBytesMin && options.value_bytes <= Pods::kBytesMax;
  if ((options.has_pods || options.workload >= Workload::write_pods) && !fits_pod) return false;
  if (options.workload >= Workload::write_pods) {
    return options.format == api::Format::protobuf && options.first < options.keys &&
           (options.workload != Workload::watch_pods || (calls == 1 && options.version > 0));
  }
  if (options.workload == Workload::kubernetes) {
    return options.format == api::Format::protobuf && options.watchers >= 2 &&
           calls <= std::min(options.nodes, options.keys);
  }
  if (options.workload == Workload::watch_one) return calls == 1 && options.watchers > 0;
  return options.workload == Workload::watch_own ? calls <= options.watchers : options.watchers == 0;
}

void print(const Figures& figures) {
  const double seconds = static_cast<double>(figures.elapsed.us) / 1e6;
  const auto operations = static_cast<double>(figures.operations);
  fmt::print(R"({{"operations": {}, "elapsed_s": {:.6f}, "ops_per_s": {:.1f}, "p50_us": {}, "p99_us": {}, )"
             R"("servers_cpu_us_per_op": {:.3f}, "generator_cpu_us_per_op": {:.3f}, "foreign_cores": {:.3f}}})"
             "\n",
             figures.operations, seconds, operations / seconds, figures.latency_ns.quantile(500) / 1'000,
             figures.latency_ns.quantile(990) / 1'000, figures.cpu.servers_s * 1e6 / operations,
             figures.cpu.generator_s * 1e6 / operations, figures.cpu.foreign_s() / seconds);
}

int run(std::span<char* const> words) {
  Options options;
  bool is_good = words.size() % 2 == 0;
  for (size_t i = 0; is_good && i < words.size(); i += 2) is_good = take_option(words[i], words[i + 1], &options);
  if (!is_good || !fit_together(options)) {
    fmt::print(stderr, "{}", kUsage);
    return 2;
  }
  os::make_room_for_clients("load", static_cast<int64_t>(options.connections + options.watchers), "--watchers");
  const auto world = os::World::create({});
  if (!world) give_up(world.error().message);
  if (options.workload == Workload::kubernetes) return run_kubernetes(**world, options), 0;
  if (options.workload >= Workload::write_pods) return run_capacity(**world, options), 0;
  const Figures figures = run_load(**world, options);
  if (figures.operations == 0) give_up("no operation ended within the measured time");
  print(figures);
  return 0;
}

}  // namespace
}  // namespace conclave::measure::keys_load

int main(int argc, char** argv) {
  return conclave::measure::keys_load::run({argv + 1, argv + argc});
}
