// The data format of a cell: what it may write, and therefore which releases can read its data. Only
// `conclave upgrade finalize` raises it (ADR 29).
#pragma once

#include <cstdint>

namespace conclave {

enum class DataFormat : uint8_t {
  v1 = 1,  // release e81863dc
  v2 = 2,  // release 0.2.0: the cell record and lease checkpoints
  v3 = 3,  // release 0.3.0: log entries with several transactions, and bcrypt hashes of etcd users
  v4 = 4,  // compressed etcd values in snapshots, and a memory limit that counts their compressed size
};

inline constexpr DataFormat kNewestDataFormat = DataFormat::v4;

}  // namespace conclave
