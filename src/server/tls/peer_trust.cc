#include "server/tls/peer_trust.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string>
#include <vector>

#include "base/checksum.h"
#include "security/tls/words.h"

namespace conclave::server {
namespace {

constexpr size_t kTrustHashesMax = 64;

// The key identifier distinguishes a new CA from an old one with the same name.
std::string hash_of_authority(const X509_NAME* name, const ASN1_OCTET_STRING* key_id) {
  const uint64_t of_name = X509_NAME_hash_ex(name, nullptr, nullptr, nullptr);
  const BytesView id = key_id == nullptr ? BytesView()
                                         : BytesView(reinterpret_cast<const char*>(ASN1_STRING_get0_data(key_id)),
                                                     static_cast<size_t>(ASN1_STRING_length(key_id)));
  return fmt::format("{:016x}", xxh3_64(id, of_name));
}

std::string hash_of_subject(X509* certificate) {
  return hash_of_authority(X509_get_subject_name(certificate), X509_get0_subject_key_id(certificate));
}

void add_issuers(const STACK_OF(X509) * chain, std::vector<std::string>* hashes) {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* const one = sk_X509_value(chain, i);
    for (const std::string& hash :
         {hash_of_subject(one), hash_of_authority(X509_get_issuer_name(one), X509_get0_authority_key_id(one))}) {
      if (hashes->size() < kTrustHashesMax && std::ranges::count(*hashes, hash) == 0) hashes->push_back(hash);
    }
  }
}

std::vector<std::string> trusted_hashes(const tls::Context& context) {
  std::vector<std::string> hashes;
  if (sk_X509_NAME_num(SSL_CTX_get_client_CA_list(context.get())) <= 0) return hashes;  // It trusts the system's CAs.
  const STACK_OF(X509_OBJECT)* const known = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context.get()));
  for (int i = 0; i < sk_X509_OBJECT_num(known); ++i) {
    if (X509* const one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(known, i))) hashes.push_back(hash_of_subject(one));
  }
  return hashes.size() <= kTrustHashesMax ? hashes : std::vector<std::string>();
}

}  // namespace

wire::admin::PeerTrust peer_trust_of(const tls::Context& context, int64_t now_s) {
  wire::admin::PeerTrust trust{.trusted = trusted_hashes(context)};
  STACK_OF(X509)* presented = nullptr;
  SSL_CTX_get0_chain_certs(context.get(), static_cast<void*>(&presented));
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  if (check == nullptr || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.get()),
                                              SSL_CTX_get0_certificate(context.get()), presented) != 1) {
    return trust;
  }
  X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check.get()), SSL_CTX_get0_param(context.get()));
  X509_STORE_CTX_set_time(check.get(), 0, static_cast<time_t>(now_s));
  const int error = X509_verify_cert(check.get()) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check.get());
  add_issuers(X509_STORE_CTX_get0_chain(check.get()), &trust.issuers);
  add_issuers(presented, &trust.issuers);
  switch (error) {
    case X509_V_OK:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:  // The peers may list the certificate itself.
      break;
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      trust.has_unknown_issuer = true;
      break;
    default:
      trust.refusal = tls::why_untrusted(check.get(), context.authorities_name(), "");
  }
  ERR_clear_error();
  return trust;
}

}  // namespace conclave::server
