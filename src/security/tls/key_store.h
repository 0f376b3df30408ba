// Reads certificates and keys from the contents of files; detects PEM, DER and PKCS#12. Pure except for OpenSSL. Errors
// name the file and, if possible, the command that converts it; never a password.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "security/tls/openssl.h"

namespace conclave::tls {

struct StoreFile {
  std::string name;
  Bytes content;
  std::string password;  // of an encrypted key, or of PKCS#12
};

// What one shows to the other side.
struct Identity {
  KeyPtr key;
  CertificatePtr certificate;
  std::vector<CertificatePtr> chain;  // of the authorities between that and one that others trust
};

// `key` may be the same file. Certificates may stand in any order: that of the key is found.
Result<Identity> read_identity(const StoreFile& certificates, const StoreFile& key);

// Whether a private key may be in it: text without one has none.
bool may_hold_key(BytesView content);

// At least one certificate.
Result<std::vector<CertificatePtr>> read_authorities(const StoreFile& file);

// At least one list of certificates that were revoked (CRL), in PEM or DER.
Result<std::vector<RevocationListPtr>> read_revocation_lists(const StoreFile& file);

}  // namespace conclave::tls
