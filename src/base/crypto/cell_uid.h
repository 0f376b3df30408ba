// The identity of a cell (ADR 26). Unlike CellId, which follows from the configuration, it differs between two cells
// that were bootstrapped under the same name. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/ids.h"

namespace conclave {

// 0 means "not known yet".
using CellUid = StrongId<struct CellUidTag, uint64_t>;

// Derives the identity from the random secret that the first master of a cell commits. The secret cannot be computed
// from the result. Returns 0 for an empty secret, and never otherwise.
CellUid cell_uid(CellId cell, BytesView secret);

// Returns true if both identities are known and are not the same.
constexpr bool are_different_cells(CellUid one, CellUid other) {
  return one != CellUid() && other != CellUid() && one != other;
}

// Returns four groups of hexadecimal digits, which cannot be mistaken for a cell.incarnation, or "unknown".
std::string uid_text(CellUid uid);

}  // namespace conclave
