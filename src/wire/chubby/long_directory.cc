#include "wire/chubby/long_directory.h"

#include "base/codec/codec.h"
#include "wire/chubby/quiet_parse.h"

namespace conclave::wire::chubby {
namespace {

constexpr size_t kShortBytesMax = 16 << 10;
constexpr uint64_t kVarint = 0, kLengthDelimited = 2;  // These are protobuf's wire types.

// Calls `visit(contents)` for each length-delimited field of this number, and appends the other fields to `*others`.
// Returns false if `visit` does, or if the message is malformed or has another wire type.
template <class Visit>
bool split(BytesView message, int number, Bytes* others, const Visit& visit) {
  for (Decoder in(message); !in.rest().empty();) {
    const BytesView field = in.rest();
    const uint64_t tag = in.varint();
    if (tag % 8 != kVarint && tag % 8 != kLengthDelimited) return false;
    const uint64_t value = in.varint();
    const BytesView contents = tag % 8 == kLengthDelimited ? in.raw(value) : BytesView();
    if (!in.ok()) return false;
    if (tag != static_cast<uint64_t>(number) * 8 + kLengthDelimited) {
      others->append(field.substr(0, field.size() - in.rest().size()));
    } else if (!visit(contents)) {
      return false;
    }
  }
  return true;
}

// A master sends a listing as many messages in one frame, which protobuf merges. `*head` receives the other fields of
// their replies. Returns false if the frame is malformed, or contains anything but replies.
bool read_entries(BytesView frame, Bytes* head, const std::function<void(const Directory::Entry&)>& visit) {
  Directory::Entry entry;
  Bytes others;
  const auto on_entry = [&](BytesView encoded) {
    if (!parse_quietly(encoded, &entry)) return false;
    visit(entry);
    return true;
  };
  const auto on_directory = [&](BytesView one) {
    return split(one, Directory::kEntriesFieldNumber, &others, on_entry);
  };
  const auto on_reply = [&](BytesView one) { return split(one, Reply::kDirectoryFieldNumber, head, on_directory); };
  return split(frame, ServerMessage::kReplyFieldNumber, &others, on_reply) && others.empty();
}

}  // namespace

void LongDirectory::for_each(const std::function<void(const Directory::Entry&)>& visit) const {
  Bytes head;
  read_entries(encoded_, &head, visit);
}

// Any other message, and any unusual encoding, is left to libprotobuf.
Result<ServerMessage> decode_lazily(BytesView in, LongDirectory* directory) {
  if (in.size() <= kShortBytesMax) return decode_server_message(in);
  Bytes head;
  size_t size = 0;
  ServerMessage message;
  const bool is_read = read_entries(in, &head, [&size](const Directory::Entry&) { ++size; });
  if (!is_read || size == 0 || !parse_quietly(head, message.mutable_reply())) return decode_server_message(in);
  message.mutable_reply()->mutable_directory();
  directory->encoded_ = in;
  directory->size_ = size;
  return message;
}

}  // namespace conclave::wire::chubby
