// SHA-256 of bytes that arrive in pieces.
#pragma once

#include <cstddef>
#include <memory>

#include "base/bytes.h"

struct evp_md_ctx_st;

namespace conclave::bolt {

class Sha256 {
 public:
  static constexpr size_t kBytes = 32;

  Sha256();
  void add(BytesView bytes);
  // Call it once.
  Bytes finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

}  // namespace conclave::bolt
