// Requests of clients on their way to the master, and its answers. Requests and outcomes are opaque here.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace conclave::wire::peer {

enum class ForwardKind : uint8_t {
  request = 0,  // body: an encoded state::Request
  sync = 1,     // no body
};

// Requests of the sender's clients for the master of `epoch`, in order (go-back-N: `first_sequence` counts from 1 in
// each (incarnation, epoch); the master takes only the next one it expects).
struct Forward {
  static constexpr uint8_t kType = 1;
  struct Item {
    ForwardKind kind = ForwardKind::request;
    uint64_t number = 0;  // RequestTag::number, unique in the incarnation
    BytesView body;       // points into the frame, or into the sender's buffer
  };
  Epoch epoch;
  uint64_t incarnation = 0;
  uint64_t first_sequence = 0;
  uint64_t answered_below = 0;  // the sender needs no answer to sequences below this one
  std::vector<Item> items;
};

// Answers to forwarded items that put nothing into the log.
struct Answers {
  static constexpr uint8_t kType = 2;
  struct Item {
    uint64_t number = 0;
    Bytes outcome;      // meaning by the kind of the item answered
    Zxid after_zxid;    // valid once this is applied where the client is; 0: at once
    Index after_index;  // likewise. Both: the transaction that did it, for who has left the cell and will not apply it
  };
  Epoch epoch;
  uint64_t incarnation = 0;  // of the replica answered
  std::vector<Item> items;
};

using RequestMessage = std::variant<Forward, Answers>;

Bytes encode(const Forward& message);
Bytes encode(const Answers& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<RequestMessage> decode_request_message(BytesView frame);

}  // namespace conclave::wire::peer
