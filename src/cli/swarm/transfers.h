// This process as a peer of BitTorrent (BT-02, BT-03), by libtorrent: it fetches contents, verifies each piece, and
// serves what it has. Loop thread only.
//
// It talks only to the trackers and web servers that it is given, and to the peers that they name or that call it:
// there is no DHT, no local discovery, no peer exchange and no port mapping.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/swarm/manifest.h"
#include "env/executor.h"
#include "env/network.h"

namespace conclave::cli {

struct PeerOptions {
  env::Address listen = {.host = "0.0.0.0"};  // a literal address; port 0: a free one
  std::string site;                           // empty: trackers go by the network
  uint64_t upload_limit = 0;                  // bytes a second; 0: none
  uint64_t download_limit = 0;
};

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
  static Result<std::unique_ptr<Transfers>> start(env::Executor& executor, const PeerOptions& options,
                                                  std::function<void()> changed);
  // Tells the trackers that it leaves, and waits up to a second for that.
  virtual ~Transfers() = default;

  // Checks what `directory` has of the content, and fetches the rest; after a stall it begins again. If the content was
  // added before, only its web servers are taken over.
  virtual void fetch(const Manifest& manifest, const std::filesystem::path& directory) = 0;
  // Serves files that are there, and never writes to them.
  virtual void offer(const Manifest& manifest, const std::filesystem::path& directory) = 0;
  // When it returns, the files are not touched any more.
  virtual void remove(const std::string& id) = 0;
  // For all contents. With none, each uses those of its manifest.
  virtual void set_trackers(const std::vector<std::string>& urls) = 0;
  // REQUIRES: it was added.
  virtual const Progress& progress(const std::string& id) const = 0;
};

}  // namespace conclave::cli
