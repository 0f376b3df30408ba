// What is written at the source: small transactions over a few directories, each value once. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/random.h"
#include "client/zookeeper/types.h"
#include "sim/mirror/rules.h"

namespace conclave::sim::mirror {

class Workload {
 public:
  Workload(uint64_t seed, bool ephemerals) : random_(seed), ephemerals_(ephemerals) {}

  // A transaction that fits `subtree`; it makes the top if that is missing.
  std::vector<client::Operation> next(const Subtree& subtree);
  // Changes the data of the top.
  std::vector<client::Operation> touch();
  // Makes so many nodes at once.
  std::vector<client::Operation> fill(size_t nodes);
  // Deletes all nodes below the top, and that too if `top`.
  static std::vector<client::Operation> clear(const Subtree& subtree, bool top);
  // The path at the source of any node. REQUIRES: there is one.
  std::string any_path(const Subtree& subtree);

 private:
  std::string value();
  void add_operation(Subtree* subtree, std::vector<client::Operation>* out);

  Random random_;
  const bool ephemerals_;
  uint64_t values_ = 0;
};

}  // namespace conclave::sim::mirror
