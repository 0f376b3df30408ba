#include "security/tls/alpn.h"

#include <string_view>

namespace conclave::tls {

void accept_http_protocols(const Context& context) {
  const auto select = [](SSL*, const unsigned char** chosen, unsigned char* chosen_size, const unsigned char* offered,
                         unsigned offered_size, void*) {
    constexpr std::string_view kOurs = "\x02h2\x08http/1.1";  // each behind its length, the preferred one first
    unsigned char* found = nullptr;
    const int outcome = SSL_select_next_proto(&found, chosen_size, reinterpret_cast<const unsigned char*>(kOurs.data()),
                                              kOurs.size(), offered, offered_size);
    *chosen = found;
    return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
  };
  SSL_CTX_set_alpn_select_cb(context.get(), select, nullptr);
}

}  // namespace conclave::tls
