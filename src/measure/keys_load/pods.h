// Generates values that resemble pods as kube-apiserver stores them. The same arguments always give the same bytes, so
// a client can check every value that it reads. Pure.
//
// All pods share the field names of the API. The pods of one workload also share made-up names, images and settings.
// Each pod has its own identifiers, and each version has its own status. The proportions are chosen so that these
// values compress slightly less than real pods do, which `./dev bench capacity --only ratio` checks.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"

namespace conclave::measure::keys_load {

class Pods {
 public:
  static constexpr size_t kBytesMin = 2'000, kBytesMax = 500'000;
  static constexpr size_t kWorkloads = 4'096;  // far more than a dictionary can hold

  explicit Pods(size_t bytes) : bytes_(bytes), workloads_(kWorkloads) {}

  // An even version is ready, and has exactly the given size. An odd one is not ready, and is longer.
  // REQUIRES: the size is between kBytesMin and kBytesMax.
  Bytes value(uint64_t object, uint64_t version);

 private:
  struct Workload {
    Bytes name, spec;
    std::vector<Bytes> containers;  // the part of each container's status that never changes
  };

  Workload make_workload(uint64_t number) const;
  Bytes make_pod(const Workload& workload, uint64_t object, uint64_t version) const;

  size_t bytes_;
  std::vector<Workload> workloads_;  // each is made on first use
};

}  // namespace conclave::measure::keys_load
