// Owners of OpenSSL's objects.
#pragma once

#include <memory>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

namespace conclave::tls {

template <auto Function>
struct Free {
  void operator()(auto* object) const { Function(object); }
};
using CertificatePtr = std::unique_ptr<X509, Free<X509_free>>;
using RevocationListPtr = std::unique_ptr<X509_CRL, Free<X509_CRL_free>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using BioPtr = std::unique_ptr<BIO, Free<BIO_free>>;
using SslPtr = std::unique_ptr<SSL, Free<SSL_free>>;
using SslContextPtr = std::unique_ptr<SSL_CTX, Free<SSL_CTX_free>>;

}  // namespace conclave::tls
