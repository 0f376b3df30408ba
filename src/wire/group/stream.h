// The messages from one member of a group to another as a stream of frames, each sealed with the key of a view
// (docs/internals/formats/group.md). Only the receiver that is meant can open them, and only in the order sent. Pure.
//
// A frame names the view: its own for a message that names one, otherwise that of the frame before. No message has a
// key: a member reads those from the cell's file, so only who may read that can go on reading here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "group/message.h"
#include "group/view.h"
#include "wire/seal/cipher.h"

namespace conclave::wire::group {

using conclave::group::MemberId;

// Longer ones are refused.
inline constexpr size_t kFrameBytesMax = size_t{4} << 20;

// The keys of the latest views, for all streams of a member. Make new ones for a new MemberId.
class Keys {
 public:
  static constexpr size_t kViewsMax = 16;

  // `nonce`: seal::kNonceBytes at random, drawn anew each time.
  explicit Keys(BytesView nonce) : nonces_(nonce) {}

  // From the cell's file.
  void add(const conclave::group::View& view);
  // Null: it is not here.
  seal::Cipher* find(uint64_t view);
  BytesView next_nonce() { return nonces_.next(); }

 private:
  std::map<uint64_t, seal::Cipher> ciphers_;
  seal::Nonces nonces_;
};

class Writer {
 public:
  // `view`: the newest one, for messages that name none.
  Writer(MemberId self, MemberId to, uint64_t view) : self_(self), to_(to), view_(view) {}

  // One or more frames, which go into the stream whole and in the order written. For the message see put(). Errors:
  // not_found: the key is not here any more, since the other side is so far behind.
  Result<Bytes> write(const conclave::group::Message& message, Keys& keys);

 private:
  const MemberId self_;
  const MemberId to_;
  uint64_t view_;
  uint64_t frames_ = 0;
};

struct Received {
  MemberId from;
  conclave::group::Message message;
};

class Reader {
 public:
  explicit Reader(MemberId self) : self_(self) {}

  void feed(BytesView bytes) { pending_.erase(0, std::exchange(read_, 0)).append(bytes); }
  // The next message. Nothing: more bytes have to come, or a key, see wanted(). Contents share the memory of their
  // frame. Errors, after which the stream is of no use: corrupt: no member sent this here; unsupported: another
  // version.
  Result<std::optional<Received>> next(Keys& keys);
  // The view whose key next() waits for: it is in the cell's file, unless a newer one is there by now.
  std::optional<uint64_t> wanted() const { return wanted_; }

 private:
  const MemberId self_;
  Bytes pending_;
  size_t read_ = 0;  // of pending_
  uint64_t frames_ = 0;
  std::optional<uint64_t> wanted_;
};

}  // namespace conclave::wire::group
