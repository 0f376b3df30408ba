#include "storage/identity.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>

#include "base/checksum.h"
#include "base/codec/codec.h"
#include "base/plant.h"
#include "base/server_number.h"
#include "env/whole_file.h"
#include "storage/segments/journal_format.h"

namespace conclave::storage {
namespace {

constexpr BytesView kMagic = "CNCLIDNT";
constexpr uint32_t kVersion = 2;
constexpr uint32_t kVersionWithWitnesses = 3;  // only of a witness, or if one is among the founders
// From data format 2 on, each has a version with the fields of version 3, so that earlier releases refuse the disk.
constexpr uint32_t kVersionAboveFormat = 2;
constexpr uint32_t kVersionMax = static_cast<uint32_t>(kNewestDataFormat) + kVersionAboveFormat;
constexpr size_t kCopyBytes = 4096;  // a copy each in a sector of its own, so that one damage leaves the other
constexpr size_t kHeaderBytes = 8 + 4 + 4 + 8;

// The trailer follows the body, where earlier releases write zeros and read nothing.
constexpr size_t kTrailerFieldBytes = 8 + 1;

void append_trailer(const Identity& identity, Bytes* copy) {
  if (identity.uid == CellUid() && !identity.outdated) return;
  Bytes fields;
  Encoder out(&fields);
  out.fixed(identity.uid.value);
  out.boolean(identity.outdated);
  *copy += fields;
  Encoder(copy).fixed(xxh3_64(fields, identity.disk.value));
}

// Returns false if the trailer is damaged.
bool read_trailer(BytesView rest, Identity* identity) {
  const BytesView trailer = rest.substr(0, kTrailerFieldBytes + sizeof(uint64_t));
  if (trailer.find_first_not_of('\0') == BytesView::npos) return true;
  Decoder in(trailer);
  identity->uid = CellUid(in.fixed<uint64_t>());
  identity->outdated = in.boolean();
  return in.fixed<uint64_t>() == xxh3_64(trailer.substr(0, kTrailerFieldBytes), identity->disk.value) && in.done();
}

// nullopt: not a whole copy.
Result<std::optional<Identity>> decode_copy(BytesView copy) {
  Decoder header(copy);
  if (header.raw(kMagic.size()) != kMagic) return std::nullopt;
  const auto version = header.fixed<uint32_t>();
  const auto length = header.fixed<uint32_t>();
  const auto checksum = header.fixed<uint64_t>();
  const BytesView body = header.raw(length);
  if (!header.ok() || xxh3_64(body, version) != checksum) return std::nullopt;
  if (version < kVersion || version > kVersionMax) {
    return fail(ErrorKind::unsupported, fmt::format("unsupported format version {}; this build reads versions {} to {}",
                                                    version, kVersion, kVersionMax));
  }
  Decoder in(body);
  Identity identity;
  identity.cell = CellId(in.fixed<uint64_t>());
  identity.replica = ReplicaId(in.u8());
  identity.disk = consensus::DiskId(in.fixed<uint64_t>());
  const BytesView founders = in.bytes();
  identity.listed = in.boolean();
  identity.witness = version >= kVersionWithWitnesses && in.boolean();
  if (version > kVersionWithWitnesses) identity.format = static_cast<DataFormat>(version - kVersionAboveFormat);
  if (!in.done() || identity.disk == consensus::DiskId()) return std::nullopt;
  if (!read_trailer(header.rest(), &identity)) return std::nullopt;
  if (!founders.empty()) {
    auto membership = consensus::decode_membership(founders);
    if (!membership) return std::nullopt;
    identity.founders = std::move(membership->membership.members);
  }
  return identity;
}

Result<bool> has_segments(env::Files& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names) return std::unexpected(names.error());
  return std::ranges::any_of(*names, [](const std::string& name) { return parse_segment_name(name).has_value(); });
}

}  // namespace

Bytes encode_identity(const Identity& identity) {
  Bytes body;
  Encoder out(&body);
  out.fixed(identity.cell.value);
  out.u8(identity.replica.value);
  out.fixed(identity.disk.value);
  out.bytes(identity.founders.empty()
                ? Bytes()
                : consensus::encode_membership({.version = 1, .members = identity.founders, .outgoing = {}}));
  out.boolean(identity.listed);
  const bool witnesses = identity.witness || std::ranges::any_of(identity.founders, &consensus::Member::witness);
  uint32_t version = witnesses ? kVersionWithWitnesses : kVersion;
  if (identity.format > DataFormat::v1) version = static_cast<uint32_t>(identity.format) + kVersionAboveFormat;
  if (version >= kVersionWithWitnesses) out.boolean(identity.witness);
  Bytes copy(kMagic);
  Encoder header(&copy);
  header.fixed(version);
  header.fixed(static_cast<uint32_t>(body.size()));
  header.fixed(xxh3_64(body, version));
  copy += body;
  append_trailer(identity, &copy);
  copy.resize(kCopyBytes);
  return copy + copy;
}

Result<Identity> decode_identity(BytesView bytes) {
  for (const size_t at : {size_t{0}, kCopyBytes}) {
    auto copy = decode_copy(bytes.substr(std::min(at, bytes.size()), kCopyBytes));
    if (!copy) return std::unexpected(copy.error());
    if (*copy) return *std::move(*copy);
  }
  return fail(ErrorKind::corrupt, "both copies of the replica's identity record are damaged");
}

Result<Identity> open_identity(env::Files& files, const std::string& directory, CellId cell, ReplicaId replica,
                               env::Entropy& entropy, bool witness) {
  if (auto ok = files.make_directory(directory); !ok) return std::unexpected(ok.error());
  if (auto ok = files.sync_directory(""); !ok) return std::unexpected(ok.error());
  const std::string path = directory + "/" + kIdentityName;
  const auto segments = has_segments(files, directory);
  if (!segments) return std::unexpected(segments.error());
  const auto there = files.exists(path);
  if (!there) return std::unexpected(there.error());
  if (!*there) {
    if (*segments && !CONCLAVE_PLANT(lost_identity_replaced))
      return fail(ErrorKind::corrupt,
                  path +
                      ": missing, although the journal exists: restore this identity file. If the directory is a "
                      "backup archive, create a data directory from the archive with conclave recover");
    const Identity fresh{.cell = cell,
                         .replica = replica,
                         .disk = consensus::DiskId(entropy.u64() | 1),
                         .founders = {},
                         .witness = witness};
    if (auto ok = save_identity(files, directory, fresh); !ok) return std::unexpected(ok.error());
    return fresh;
  }
  auto file = files.open(path, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto bytes = (*file)->read_at(0, 2 * kCopyBytes);
  if (!bytes) return std::unexpected(bytes.error());
  auto identity = decode_identity(*bytes);
  if (!identity) return fail(identity.error().kind, path + ": " + identity.error().message);
  if (identity->cell != cell || identity->replica != replica) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("{}: belongs to replica {} of cell {:016x}, not to replica {} of cell {:016x}", path,
                            number_of(identity->replica), identity->cell.value, number_of(replica), cell.value));
  }
  if (identity->outdated) return fail(ErrorKind::corrupt, path + ": " + kOutdatedDisk);
  if (identity->witness != witness) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("{}: this is the data of {}, but the configuration lists replica {} as {}. Correct the "
                            "configuration; to change the role, replace the member by one with an empty data directory",
                            path, witness ? "a full replica" : "a witness, without a tree", number_of(replica),
                            witness ? "a witness" : "a full replica"));
  }
  if ((identity->listed || !identity->founders.empty()) && !*segments) {
    return fail(ErrorKind::corrupt,
                path +
                    ": this replica has been an active member of its cell, but the segments of its journal are "
                    "missing: restore the segment files, or replace the replica by one with an empty data directory");
  }
  return identity;
}

Result<> save_identity(env::Files& files, const std::string& directory, const Identity& identity) {
  return env::write_whole(files, directory + "/" + kIdentityName, encode_identity(identity));
}

}  // namespace conclave::storage
