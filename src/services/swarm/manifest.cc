#include "services/swarm/manifest.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <libtorrent/bdecode.hpp>
#include <libtorrent/bencode.hpp>
#include <libtorrent/create_torrent.hpp>
#include <libtorrent/posix_disk_io.hpp>
#include <libtorrent/settings_pack.hpp>
#include <libtorrent/torrent_info.hpp>
#include <span>
#include <unistd.h>

#include "os/error.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr size_t kManifestBytesMax = 256 << 10;  // a file of the lock service
constexpr size_t kTrackersBytes = 2 << 10;       // of those, kept free for trackers
constexpr int kPieceBytesMin = 64 << 10;
constexpr int kPieceBytesMax = 64 << 20;
constexpr int64_t kPiecesWanted = 4096;
constexpr size_t kHashBytes = 20;

std::unexpected<Error> refuse(const fs::path& path, std::string_view why) {
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", path.string(), why));
}

std::unexpected<Error> too_large(const fs::path& path) {
  return refuse(path,
                "the manifest (.torrent file) would exceed its 256 KiB limit, because the files are too many or too "
                "large; if there are many files, pack them with tar");
}

// The regular files at or below `path`, in the order of their names.
Result<std::vector<fs::path>> list_files(const fs::path& path) {
  if (fs::is_regular_file(path)) return std::vector{path};
  if (!fs::is_directory(path)) return refuse(path, "the path to publish is neither a regular file nor a directory");
  std::vector<fs::path> files;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(path)) {
    if (entry.is_symlink() || !(entry.is_regular_file() || entry.is_directory()) ||
        (entry.is_directory() && fs::is_empty(entry))) {
      return refuse(entry, "cannot publish links, special files or empty directories; pack them with tar");
    }
    if (entry.is_regular_file()) files.push_back(entry);
    if (files.size() > kManifestBytesMax / kHashBytes) return too_large(path);
  }
  std::ranges::sort(files);
  return files;
}

Bytes encoded(const lt::entry& entry) {
  Bytes bytes;
  lt::bencode(std::back_inserter(bytes), entry);
  return bytes;
}

Result<Manifest> hash_files(const fs::path& path, const std::vector<std::string>& urls,
                            const std::function<void(uint64_t, uint64_t)>& progress) {
  const auto files = list_files(path);
  if (!files) return std::unexpected(files.error());
  lt::file_storage storage;
  for (const fs::path& file : *files) {
    if (access(file.c_str(), R_OK) != 0) return os::errno_fail(errno, "cannot read", file.string());
    const bool executable = (fs::status(file).permissions() & fs::perms::owner_exec) != fs::perms::none;
    storage.add_file(file.lexically_relative(path.parent_path()).string(), static_cast<int64_t>(fs::file_size(file)),
                     executable ? lt::file_storage::flag_executable : lt::file_flags_t{});
  }
  const int64_t size = storage.total_size();
  if (size == 0) return refuse(path, "it is empty");
  int piece = kPieceBytesMin;
  while (piece < kPieceBytesMax && size > piece * kPiecesWanted) piece *= 2;
  if (static_cast<size_t>(size / piece) > kManifestBytesMax / kHashBytes) return too_large(path);

  lt::create_torrent torrent(storage, piece, lt::create_torrent::v1_only);
  torrent.set_priv(true);  // other clients then keep it out of the public DHT
  torrent.set_creation_date(0);
  for (const std::string& url : urls) torrent.add_url_seed(url);

  // A trial with made-up hashes, before the time is spent on the real ones.
  for (const lt::piece_index_t index : torrent.piece_range()) torrent.set_hash(index, lt::sha1_hash::max());
  const auto trial = read_manifest(encoded(torrent.generate()));
  if (trial ? trial->torrent.size() + kTrackersBytes > kManifestBytesMax : trial.error().kind == ErrorKind::limit) {
    return too_large(path);
  }
  if (!trial) return refuse(path, trial.error().message);
  for (size_t i = 0; i < files->size(); ++i) {
    if (i >= trial->files.size() || path.parent_path() / trial->files[i].path != (*files)[i]) {
      return refuse((*files)[i], "the file name is not valid in a torrent: rename the file, or pack it with tar");
    }
  }

  lt::error_code error;
  int64_t done = 0;
  const auto on_piece = [&](lt::piece_index_t /*index*/) {
    done = std::min(done + piece, size);
    progress(static_cast<uint64_t>(done), static_cast<uint64_t>(size));
  };
  lt::set_piece_hashes(torrent, path.parent_path().string(), lt::settings_pack(), lt::posix_disk_io_constructor,
                       on_piece, error);
  if (error) return refuse(path, error.message());
  return read_manifest(encoded(torrent.generate()));
}

}  // namespace

Result<Manifest> read_manifest(Bytes torrent) {
  if (torrent.size() > kManifestBytesMax)
    return fail(ErrorKind::limit, "the manifest (.torrent file) exceeds the 256 KiB limit");
  lt::error_code error;
  const lt::torrent_info info(lt::span<const char>(torrent), error, lt::from_span);
  if (error) return fail(ErrorKind::corrupt, "invalid manifest (.torrent file): " + error.message());

  Manifest manifest;
  info.info_hashes().for_each([&](const lt::sha1_hash& hash, lt::protocol_version /*version*/) {
    manifest.info_hashes.push_back(hash.to_string());
  });
  for (const char byte : manifest.info_hashes.front()) manifest.id += fmt::format("{:02x}", static_cast<uint8_t>(byte));
  const lt::file_storage& files = info.files();
  for (const lt::file_index_t index : files.file_range()) {
    const lt::file_flags_t flags = files.file_flags(index);
    if (flags & lt::file_storage::flag_pad_file) continue;
    if (flags & lt::file_storage::flag_symlink)
      return fail(ErrorKind::unsupported, "a manifest (.torrent file) cannot contain symlinks");
    const fs::path path = files.file_path(index);
    if (path.empty() || path.is_absolute() || std::ranges::count(path, "..") + std::ranges::count(path, ".") > 0) {
      return fail(ErrorKind::corrupt, "the manifest contains a path outside the download directory");
    }
    if (manifest.files.empty()) manifest.name = path.begin()->string();
    if (*path.begin() != manifest.name)
      return fail(ErrorKind::corrupt,
                  "the manifest (.torrent file) lists more than one top-level file or directory; only one is allowed");
    manifest.is_directory = manifest.is_directory || path != manifest.name;
    manifest.files.push_back({.path = path.string(),
                              .size = static_cast<uint64_t>(files.file_size(index)),
                              .executable = static_cast<bool>(flags & lt::file_storage::flag_executable)});
    manifest.size += manifest.files.back().size;
  }
  if (manifest.files.empty()) return fail(ErrorKind::corrupt, "the manifest (.torrent file) lists no files");
  for (const lt::web_seed_entry& seed : info.web_seeds()) {
    if (seed.type == lt::web_seed_entry::url_seed) manifest.urls.push_back(seed.url);
  }
  for (const lt::announce_entry& tracker : info.trackers()) manifest.trackers.push_back(tracker.url);
  manifest.torrent = std::move(torrent);
  return manifest;
}

Result<Manifest> make_manifest(const fs::path& path, const std::vector<std::string>& urls,
                               const std::function<void(uint64_t, uint64_t)>& progress) {
  try {
    return hash_files(path, urls, progress);
  } catch (const fs::filesystem_error& error) {
    return refuse(error.path1().empty() ? path : error.path1(), error.code().message());
  } catch (const std::exception& error) {  // of libtorrent
    return refuse(path, error.what());
  }
}

Bytes with_trackers(const Manifest& manifest, const std::vector<std::string>& trackers) {
  lt::entry torrent(lt::bdecode(manifest.torrent));
  Bytes fitting = manifest.torrent;
  for (const std::string& url : trackers) {
    if (torrent.find_key("announce") == nullptr) torrent["announce"] = url;
    torrent["announce-list"].list().emplace_back(lt::entry::list_type{lt::entry(url)});
    Bytes more = encoded(torrent);
    if (more.size() > kManifestBytesMax) break;
    fitting = std::move(more);
  }
  return fitting;
}

}  // namespace conclave::cli
