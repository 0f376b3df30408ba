// The manifest of a content: a .torrent file (BEP 3), small enough to be a file of the cell.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace conclave::rollout {

struct Manifest {
  struct File {
    std::string path;  // relative; it begins with `name`
    uint64_t size = 0;
    bool executable = false;
  };

  Bytes torrent;
  std::string id;                  // the info hash in 40 hexadecimal digits: equal for equal contents
  std::vector<Bytes> info_hashes;  // that peers announce; a torrent of both versions of BitTorrent has two
  std::string name;                // of the file or the directory
  bool is_directory = false;
  uint64_t size = 0;
  std::vector<File> files;
  std::vector<std::string> urls;  // of web servers (BEP 19)
  std::vector<std::string> trackers;
};

}  // namespace conclave::rollout
