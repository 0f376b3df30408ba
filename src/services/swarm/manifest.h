// Reads and writes manifests, with libtorrent.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "client/rollout/contents/manifest.h"

namespace conclave::cli {

using rollout::Manifest;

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
