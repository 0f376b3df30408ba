// A slow, salted hash of a password, which can be attacked only by guessing: scrypt (RFC 7914), by OpenSSL. The text
// form is the usual one of other programs: base64 without padding.
//
//   $scrypt$ln=14,r=8,p=5$SALT$HASH
//
// A bcrypt hash (bcrypt.h) can be parsed and checked too.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::login {

// The cost of one guess: 2^log_n * r * 128 bytes of memory, p times. The default, 16 MiB, is one of several that OWASP
// recommends as equivalent; it takes 0.2 to 0.5 s.
struct Cost {
  uint64_t log_n = 14;
  uint64_t r = 8;
  uint64_t p = 5;
  friend bool operator==(const Cost&, const Cost&) = default;
};

class PasswordHash {
 public:
  static constexpr size_t kSaltBytes = 16;

  // Slow. Error: unsupported, where OpenSSL offers no scrypt. REQUIRES: a salt that nobody else has, and a cost that
  // parse() takes.
  static Result<PasswordHash> make(BytesView password, Bytes salt, const Cost& cost = {});
  // Errors do not repeat the text, which may be a password.
  static Result<PasswordHash> parse(std::string_view text);
  std::string text() const;

  // Is it that of this password? Slow; any thread.
  bool fits(BytesView password) const;

 private:
  PasswordHash(const Cost& cost, Bytes salt, Bytes key) : cost_(cost), salt_(std::move(salt)), key_(std::move(key)) {}
  explicit PasswordHash(std::string_view bcrypt) : bcrypt_(bcrypt) {}

  Cost cost_;
  Bytes salt_, key_;
  std::string bcrypt_;  // If this is not empty, it is the whole hash.
};

}  // namespace conclave::login
