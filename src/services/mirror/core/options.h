// What a mirror is told, and the world that it runs in. Plain data.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::mirror {

// The identity of a mirror without credentials of its own. It is no secret: it keeps programs from writing to the copy
// by mistake.
inline constexpr std::string_view kCommonIdentity = "digest:mirror:mirror";

struct Cell {
  std::vector<env::Address> servers;  // at least one
  std::vector<std::string> auth;      // "scheme:credentials"
};

struct Options {
  Cell source;
  Cell target;
  std::string path;                          // of the subtree at the source
  std::string into;                          // of its copy at the target
  std::vector<std::string> left_out;         // subtrees below `path`
  std::string process;                       // names this process for people: host and process id
  size_t request_bytes_max = (1 << 20) - 1;  // that the target takes
  size_t deleted_percent_max = 10;           // of the copy's nodes, in one comparison
  Duration session_timeout = Duration::seconds(10);
  bool by_watch = false;  // as with ZooKeeper, even if the source knows the opcode `follow`
};

// Error: invalid_argument, which names the path that cannot be mirrored, or be a copy.
Result<> check_paths(const Options& options);

struct World {
  const env::Clock& clock;
  env::Executor& executor;
  env::Entropy& entropy;
  env::Network& to_source;
  env::Network& to_target;
};

}  // namespace conclave::mirror
