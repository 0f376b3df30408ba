#include "wire/bolt/sha256.h"

#include <openssl/evp.h>

#include "base/assert.h"

namespace conclave::bolt {

Sha256::Sha256() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  const bool has_begun = context_ != nullptr && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1;
  CONCLAVE_ASSERT(has_begun);
}

void Sha256::add(BytesView bytes) {
  EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
}

Bytes Sha256::finish() {
  Bytes hash(kBytes, '\0');
  EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(hash.data()), nullptr);
  return hash;
}

}  // namespace conclave::bolt
