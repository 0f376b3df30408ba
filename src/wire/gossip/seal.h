// Encrypts gossip datagrams with keys that all members have (AES-256-GCM): only members can read or send them.
// docs/internals/formats/gossip.md describes every byte.
//
// The first key encrypts, any of them decrypts. So keys can change while members run: every member gets the new key
// after the old one, then before it, and at last the old one is removed.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "wire/seal/cipher.h"

namespace conclave::wire::gossip {

struct Key {
  static constexpr size_t kBytes = seal::kKeyBytes;
  uint32_t number = 0;  // by which a datagram names it; tells nothing about it
  Bytes bytes;
  friend bool operator==(const Key&, const Key&) = default;
};

// One a line, in base64 or as hexadecimal digits; what follows a # is a comment. Errors name the line, never the key.
Result<std::vector<Key>> parse_keys(std::string_view text);

class Seal {
 public:
  static constexpr size_t kNonceBytes = seal::kNonceBytes;
  static constexpr size_t kAddedBytes = 4 + seal::kAddedBytes;  // number of the key, nonce, tag

  // `nonce`: kNonceBytes at random, drawn anew for each Seal. It counts on from there, so no two datagrams of a group
  // ever have the same.
  explicit Seal(BytesView nonce) : nonces_(nonce) {}

  // Without keys datagrams are what they are, and one that is sealed is refused.
  void use(std::vector<Key> keys);
  const std::vector<Key>& keys() const { return keys_; }

  Bytes close(BytesView datagram);
  // Errors: invalid_argument: it is sealed with a key that is not here, or not at all; corrupt: somebody changed it.
  Result<Bytes> open(BytesView sealed);

 private:
  std::vector<Key> keys_;
  std::vector<seal::Cipher> ciphers_;  // of each key
  seal::Nonces nonces_;
};

}  // namespace conclave::wire::gossip
