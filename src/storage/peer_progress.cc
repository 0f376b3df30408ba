#include "storage/peer_progress.h"

#include <string>

#include "base/checksum.h"
#include "base/codec/codec.h"
#include "env/whole_file.h"

namespace conclave::storage {
namespace {

constexpr BytesView kProgressMagic = "CNCLPRG1";
constexpr size_t kProgressRecordBytes = 1 + 8 + 8;
constexpr size_t kProgressBytesMax = 8192;  // more than 255 records take

}  // namespace

Result<PeerProgress> read_peer_progress(env::Files& files) {
  PeerProgress progress;
  const auto there = files.exists(kPeerProgressFile);
  if (!there) return std::unexpected(there.error());
  if (!*there) return progress;
  auto file = files.open(kPeerProgressFile, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto bytes = (*file)->read_at(0, kProgressBytesMax);
  if (!bytes) return std::unexpected(bytes.error());

  Decoder in(*bytes);
  const bool has_magic = in.raw(kProgressMagic.size()) == kProgressMagic;
  const auto checksum = in.fixed<uint64_t>();
  const bool whole = has_magic && in.ok() && xxh3_64(in.rest()) == checksum;
  while (whole && in.rest().size() >= kProgressRecordBytes) {
    DiskProgress& peer = progress[ReplicaId(in.u8())];
    peer.disk = consensus::DiskId(in.fixed<uint64_t>());
    peer.holds = Index(in.fixed<uint64_t>());
  }
  if (!whole || !in.done()) return fail(ErrorKind::corrupt, std::string(kPeerProgressFile) + ": the file is damaged");
  return progress;
}

Result<> save_peer_progress(env::Files& files, const PeerProgress& progress) {
  Bytes records;
  Encoder out(&records);
  for (const auto& [id, peer] : progress) {
    out.u8(id.value);
    out.fixed(peer.disk.value);
    out.fixed(peer.holds.value);
  }
  Bytes bytes(kProgressMagic);
  Encoder(&bytes).fixed(xxh3_64(records));
  return env::write_whole(files, kPeerProgressFile, bytes + records);
}

}  // namespace conclave::storage
