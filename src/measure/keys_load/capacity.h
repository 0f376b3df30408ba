// Writes, lists or watches one version of many pods, for `./dev bench capacity`.
#pragma once

#include "measure/keys_load/load.h"

namespace conclave::measure::keys_load {

// Covers the pods from `first` up to `keys`, and prints a line of JSON. It gives up if a value is wrong or missing.
//   write_pods  replaces the previous version with `version`, in transactions. It counts and repeats those that fail.
//   list_pods   reads pages at `revision`, and expects `version`.
//   watch_pods  watches from `revision`, and expects one event for each pod, with `version` and the previous one.
void run_capacity(os::World& world, const Options& options);

}  // namespace conclave::measure::keys_load
