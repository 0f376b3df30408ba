#include "security/sasl/md5.h"

#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "base/assert.h"

namespace conclave::sasl {
namespace {

struct FreeContext {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_MD_CTX, FreeContext>;

}  // namespace

bool md5_is_offered() {
  const Context context(EVP_MD_CTX_new());
  const bool offered = context != nullptr && EVP_DigestInit_ex(context.get(), EVP_md5(), nullptr) == 1;
  ERR_clear_error();
  return offered;
}

Md5 md5_of(std::initializer_list<std::string_view> parts) {
  const Context context(EVP_MD_CTX_new());
  bool good = context != nullptr && EVP_DigestInit_ex(context.get(), EVP_md5(), nullptr) == 1;
  std::string_view before;
  for (const std::string_view part : parts) {
    good = good && EVP_DigestUpdate(context.get(), before.data(), before.size()) == 1 &&
           EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1;
    before = ":";
  }
  Md5 digest{};
  good = good && EVP_DigestFinal_ex(context.get(), digest.data(), nullptr) == 1;
  CONCLAVE_ASSERT(good);  // a digest of nothing would let anybody in
  return digest;
}

std::string hex_of(const Md5& digest) {
  std::string text;
  for (const unsigned char byte : digest) text += fmt::format("{:02x}", byte);
  return text;
}

}  // namespace conclave::sasl
