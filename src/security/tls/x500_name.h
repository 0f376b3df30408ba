// Subjects of certificates as ZooKeeper's access lists have them. Pure except for OpenSSL.
#pragma once

#include <string>

#include "security/tls/openssl.h"

namespace conclave::tls {

// "CN=web server,O=Example": RFC 2253 as Java's X500Principal.getName() has it, which ZooKeeper's scheme x509 goes by.
// Other than subject_of (words.h), which is for people, it never changes with OpenSSL: attributes that the RFC has no
// word for, such as an address of e-mail, are numbers, and letters of any alphabet stay what they are.
std::string x500_name(const X509_NAME* name);

}  // namespace conclave::tls
