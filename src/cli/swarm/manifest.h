// The manifest of a content: a .torrent file (BEP 3), small enough to be a file of the cell.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::cli {

struct Manifest {
  struct File {
    std::filesystem::path path;  // relative; it begins with `name`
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

// Of any version of BitTorrent. No path in the result leads out of the directory that it is put in.
Result<Manifest> read_manifest(Bytes torrent);

// Reads all of `path`, a file or a directory. `progress` is told the bytes read so far, and those of all.
// It makes a torrent of version 1: aria2 1.36 computes a wrong info hash for a hybrid one, and Transmission 3 refuses
// it.
Result<Manifest> make_manifest(const std::filesystem::path& path, const std::vector<std::string>& urls,
                               const std::function<void(uint64_t, uint64_t)>& progress);

// The same torrent, with as many of these trackers as fit. They do not change the info hash.
Bytes with_trackers(const Manifest& manifest, const std::vector<std::string>& trackers);

}  // namespace conclave::cli
