#include "base/crypto/cell_uid.h"

#include <fmt/format.h>

#include "base/crypto/hmac.h"

namespace conclave {

CellUid cell_uid(CellId cell, BytesView secret) {
  if (secret.empty()) return {};
  const auto digest = hmac_sha1(secret, fmt::format("identity of cell {:016x}", cell.value));
  uint64_t value = 0;
  for (size_t i = 0; i < sizeof(value); ++i) value = value << 8 | digest.at(i);
  return CellUid(value | 1);
}

std::string uid_text(CellUid uid) {
  if (uid == CellUid()) return "unknown";
  const auto group = [uid](int shift) { return uid.value >> shift & 0xFFFF; };
  return fmt::format("{:04x}-{:04x}-{:04x}-{:04x}", group(48), group(32), group(16), group(0));
}

}  // namespace conclave
