// The workloads of conclave_keys_load. A run connects, prepares, warms up, measures, and awaits what is under way.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "measure/bench/figures/histogram.h"
#include "measure/bench/figures/processes.h"
#include "measure/keys_load/link.h"
#include "os/world.h"

namespace conclave::measure::keys_load {

enum class Workload : uint8_t {
  put,                // to keys that exist
  read,               // linearizable, of one key
  serializable_read,  // likewise, answered by the member alone
  mixed,              // two serializable reads for each put
  create,             // puts of new keys
  fill,               // `keys` new keys, in transactions of 100 puts
  watch_one,          // all watch one key; an operation is a put, and ends when the last has its event
  watch_own,          // each watches a prefix of its own; an operation is a put, and ends when its event has come
  kubernetes,         // kubernetes.h
  write_pods,         // capacity.h, like the next two
  list_pods,
  watch_pods,
};

struct Options {
  std::vector<env::Address> servers;
  std::vector<int> pids;  // whose CPU counts
  api::Format format = api::Format::protobuf;
  Workload workload = Workload::put;
  size_t connections = 1;
  size_t outstanding = 1;  // on each
  size_t watchers = 0;     // each with a connection of its own, besides these
  size_t keys = 1'000;
  size_t value_bytes = 256;
  bool has_pods = false;  // Values are pods instead of random bytes.
  uint64_t rate = 0;      // operations a second at most; 0: no limit
  Duration warm_up = Duration::millis(500);
  Duration measured = Duration::seconds(2);  // a fill takes as long as it must
  size_t nodes = 100'000;                    // of Kubernetes
  size_t first = 0;                          // capacity.h describes these three.
  uint64_t version = 0;
  int64_t revision = 0;
};

struct Figures {
  uint64_t operations = 0;
  Duration elapsed;
  bench::Histogram latency_ns;
  bench::CpuUsed cpu;
};

// Gives up if anything goes wrong.
Figures run_load(os::World& world, const Options& options);

}  // namespace conclave::measure::keys_load
