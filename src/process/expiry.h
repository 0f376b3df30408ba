// Warns once a day of what ends soon: the certificate that others are shown, from two weeks before, and revocation
// lists, from a day before.
#pragma once

#include <cstdint>
#include <string_view>

#include "security/tls/context.h"

namespace conclave::process {

class Expiry {
 public:
  // `others`: the other side of the connections, for messages. A literal.
  explicit Expiry(std::string_view others) : others_(others) {}

  // To be called now and then; `now_s` since 1970.
  void look(const tls::Context& context, int64_t now_s);

 private:
  std::string_view others_;
  int64_t certificate_again_s_ = 0;  // not before then
  int64_t revocation_again_s_ = 0;
};

}  // namespace conclave::process
