// Chubby's messages as frames (base/codec/frame.h), and the limits of both sides. Pure.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/codec/frame.h"
#include "base/result.h"
#include "wire/chubby/chubby.pb.h"

namespace conclave::wire::chubby {

// Released servers have no codes for these refusals, so the beginnings of their texts are part of the protocol.
inline constexpr std::string_view kOtherCellRefusal = "this is the cell ";
inline constexpr std::string_view kUnknownSchemeRefusal = "credentials of a scheme that is not known";
inline constexpr std::string_view kUnknownCallRefusal = "a call of an unknown kind";

inline constexpr uint32_t kProtocol = 1;
inline constexpr size_t kFileBytesMax = 256 << 10;  // CH-97
inline constexpr size_t kPathBytesMax = 64 << 10;
inline constexpr uint32_t kLockDelayMsMax = 60'000;        // CH-39
inline constexpr size_t kClientFrameBytesMax = 1 << 20;    // a file, or all handles of a client in parts
inline constexpr size_t kServerFrameBytesMax = 1 << 30;    // the listing of a directory with millions of names
inline constexpr size_t kUnaskedFrameBytesMax = 64 << 20;  // of a client that does not say what it takes

// Appends one frame to `out`.
void put_frame(const google::protobuf::MessageLite& message, Bytes* out);

// Errors: invalid_argument, for bytes that are no message of this kind or a message that says nothing.
Result<ClientMessage> decode_client_message(BytesView in);
Result<ServerMessage> decode_server_message(BytesView in);

}  // namespace conclave::wire::chubby
