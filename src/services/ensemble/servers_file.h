// Where a zoo.cfg has its list of servers, once `reconfig` changes it. ZooKeeper's own server keeps the same files
// (QuorumPeer and QuorumPeerConfig of 3.8), so either goes on with what the other has left:
//
//   zoo.cfg                    has no servers any more, but the path of the file that does (dynamicConfigFile)
//   zoo.cfg.dynamic.200000003  the list in force; its version is in the name
//   zoo.cfg.dynamic.next       one that is proposed, with its version
//   zoo.cfg.bak                the file as it was when it had servers
//
// Blocking.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/apache/quorum_config.h"

namespace conclave::cli {

class ServersFile {
 public:
  // `self`: the number of the server whose file that is.
  ServersFile(std::string zoo_cfg, int64_t self) : zoo_cfg_(std::move(zoo_cfg)), self_(self) {}

  Result<> operator()(const wire::apache::QuorumConfig& servers, bool in_force) const;

 private:
  // Whoever may read zoo.cfg may read what stands beside it.
  Result<> write(const std::string& path, std::string_view text) const;

  std::string zoo_cfg_;
  int64_t self_;
};

// The text of a zoo.cfg whose servers are in `file`. Everything else stays as it is, comments too. `has_client_port`:
// that file says where clients are served, so zoo.cfg must not. Pure.
std::string with_servers_elsewhere(std::string_view zoo_cfg, std::string_view file, bool has_client_port);

}  // namespace conclave::cli
