// The deadline that a client sets for a call with the header grpc-timeout. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>

#include "base/time.h"
#include "wire/etcd/status.h"

namespace conclave::wire::etcd {

inline constexpr Instant kNoDeadline{INT64_MAX};

// Both return the deadline of a call that begins now, or the status with which the call must end at once. A timeout
// is up to eight digits and a unit (H, M, S, m, u or n).
std::expected<Instant, Status> grpc_deadline(std::string_view timeout, Instant now);
// As etcd's JSON gateway does, this accepts more digits, and sets no deadline for an empty value or for zero.
std::expected<Instant, Status> json_deadline(std::string_view timeout, Instant now);

Status deadline_exceeded_status();

}  // namespace conclave::wire::etcd
