#include "security/tls/host_check.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace conclave::tls {
namespace {

using OctetsPtr = std::unique_ptr<ASN1_OCTET_STRING, Free<ASN1_OCTET_STRING_free>>;

// OpenSSL looks for names there, and for addresses not.
bool has_address_as_name(const X509* certificate, const std::string& address) {
  if (X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) >= 0) return false;
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  int last = -1;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;) last = at;
  if (last < 0) return false;
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
  if (size < 0) return false;
  const std::string name(reinterpret_cast<const char*>(text), static_cast<size_t>(size));
  OPENSSL_free(text);
  const OctetsPtr one(a2i_IPADDRESS(name.c_str())), other(a2i_IPADDRESS(address.c_str()));
  return one != nullptr && other != nullptr && ASN1_OCTET_STRING_cmp(one.get(), other.get()) == 0;
}

}  // namespace

bool is_for(X509* certificate, const std::string& host) {
  constexpr int kNoAddress = -2;
  const int by_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  const bool matches = by_address == kNoAddress
                           ? X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1
                           : by_address == 1 || has_address_as_name(certificate, host);
  ERR_clear_error();
  return matches;
}

}  // namespace conclave::tls
