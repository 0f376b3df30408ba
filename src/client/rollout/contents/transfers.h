// A peer of BitTorrent: it fetches contents, verifies each piece, and serves what it has. services/swarm/transfers.h
// implements it with libtorrent. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client/rollout/contents/manifest.h"

namespace conclave::rollout {

struct Progress {
  uint64_t done = 0;  // bytes that are there; the last ones may not be verified yet
  uint64_t uploaded = 0;
  int peers = 0;
  bool complete = false;  // every piece is verified
  Duration stalled;       // since the last progress
  std::string problem;    // the last one
};

class Transfers {
 public:
  // `changed` is called each second, and when a content is complete. Errors: it cannot listen.
  using Start = std::function<Result<std::unique_ptr<Transfers>>(std::function<void()> changed)>;

  // Tells the trackers that it leaves, and waits up to a second for that.
  virtual ~Transfers() = default;

  // Checks what `directory` has of the content, and fetches the rest; after a stall it begins again. If the content was
  // added before, only its web servers and trackers are added.
  virtual void fetch(const Manifest& manifest, const std::string& directory) = 0;
  // Serves files that are there, and never writes to them.
  virtual void offer(const Manifest& manifest, const std::string& directory) = 0;
  // When it returns, the files are not touched any more.
  virtual void remove(const std::string& id) = 0;
  // For all contents. With none, each uses those of its manifest.
  virtual void set_trackers(const std::vector<std::string>& urls) = 0;
  // REQUIRES: it was added.
  virtual const Progress& progress(const std::string& id) const = 0;
};

}  // namespace conclave::rollout
