// OpenSSL's errors as messages for an operator. Pure except for OpenSSL.
#pragma once

#include <cstdint>
#include <string>

#include "security/tls/openssl.h"

namespace conclave::tls {

// The message for a code from OpenSSL's error queue.
std::string words_of(unsigned long error);

// "CN=replica 1,O=Example".
std::string subject_of(const X509* certificate);

// Its issuer, in the same form.
std::string issuer_of(const X509* certificate);
// The names and addresses that it is for.
std::string hosts_of(const X509* certificate);

// "2027-01-31 12:00 UTC".
std::string text_of(const ASN1_TIME* time);
// The same in seconds since 1970.
int64_t seconds_of(const ASN1_TIME* time);

// Why the other side's certificate does not count. `authorities`: the file that names them; `host`: whom it should be
// for, empty if that is not asked.
std::string why_untrusted(X509_STORE_CTX* check, const std::string& authorities, const std::string& host);

// Why a handshake failed, from a code of OpenSSL's queue.
std::string why_failed(unsigned long error);

}  // namespace conclave::tls
