// The commands of `conclave-swarm`. What each returns has to live until the run is over.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "admin/session/cell_run.h"
#include "services/swarm/manifest.h"
#include "services/swarm/transfers.h"

namespace conclave::cli {

// One version of a directory of releases.
struct Release {
  std::string directory;
  std::string version;
};

struct SwarmPutOptions {
  Release release;
  std::filesystem::path path;         // canonical
  Manifest manifest;                  // of that
  std::vector<std::string> trackers;  // for the manifest; empty: those of the seeds
  bool upload = true;
  Duration patience;  // without progress
  PeerOptions peer;
};
std::shared_ptr<void> start_put(CellRun& run, SwarmPutOptions options);

struct GetOptions {
  Release release;
  std::filesystem::path path;
  Duration patience;  // without progress
  PeerOptions peer;
};
std::shared_ptr<void> start_get(CellRun& run, GetOptions options);

struct SeedOptions {
  std::string directory;
  std::filesystem::path into;
  uint16_t tracker_port = 0;  // at the address of `peer`
  PeerOptions peer;
};
std::shared_ptr<void> start_seed(CellRun& run, process::Process& process, SeedOptions options);

struct FollowOptions {
  std::string directory;
  std::filesystem::path into;
  std::string machine;
  size_t keep = 1;
  std::vector<std::string> command;  // may be empty
  PeerOptions peer;
};
std::shared_ptr<void> start_follow(CellRun& run, process::Process& process, const FollowOptions& options);

// Says why, and ends the run with kCellRefused.
inline void give_up(Run& run, std::string_view why) {
  run.complain(why);
  run.finish(kCellRefused);
}

}  // namespace conclave::cli
