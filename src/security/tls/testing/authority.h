// For tests and fuzzers: a CA that issues certificates on demand, also as files. Their validity fits the clocks of
// tests (env/testing/fakes.h).
#pragma once

#include <cstdint>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>
#include <string>
#include <vector>

#include "security/tls/context.h"

namespace conclave::tls {

struct Made {
  KeyPtr key;
  CertificatePtr certificate;
};

struct CertificateWishes {
  std::string subject = "replica 1";
  std::string hosts = "DNS:replica.example,IP:10.0.0.1";  // empty: none
  int64_t from_s = 1'600'000'000;
  int64_t until_s = 1'900'000'000;
  bool authority = false;
  bool rsa = false;  // its key; else of an elliptic curve
};

inline void extend(X509* certificate, int kind, const std::string& value) {
  X509_EXTENSION* const extension = X509V3_EXT_conf_nid(nullptr, nullptr, kind, value.c_str());
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

// Signed by `issuer`, or by itself.
inline Made make_certificate(const CertificateWishes& wishes, const Made* issuer = nullptr) {
  Made made{.key = KeyPtr(wishes.rsa ? EVP_RSA_gen(2048) : EVP_EC_gen("P-256")),
            .certificate = CertificatePtr(X509_new())};
  X509* const certificate = made.certificate.get();
  X509_set_version(certificate, 2);
  static long serial = 0;
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++serial);
  ASN1_TIME_set(X509_getm_notBefore(certificate), wishes.from_s);
  ASN1_TIME_set(X509_getm_notAfter(certificate), wishes.until_s);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(wishes.subject.c_str()), -1, -1, 0);
  X509_set_issuer_name(certificate, X509_get_subject_name(issuer == nullptr ? certificate : issuer->certificate.get()));
  X509_set_pubkey(certificate, made.key.get());
  extend(certificate, NID_basic_constraints, wishes.authority ? "critical,CA:TRUE" : "CA:FALSE");
  if (!wishes.hosts.empty()) extend(certificate, NID_subject_alt_name, wishes.hosts);
  X509_sign(certificate, issuer == nullptr ? made.key.get() : issuer->key.get(), EVP_sha256());
  return made;
}

inline Made make_authority(const std::string& name = "authority") {
  return make_certificate({.subject = name, .hosts = "", .authority = true});
}

inline Bytes content_of(BIO* memory) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(memory, &bytes);
  return Bytes(bytes, static_cast<size_t>(size));
}

inline Bytes pem_of(const X509* certificate) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(memory.get(), const_cast<X509*>(certificate));
  return content_of(memory.get());
}

// With a password it is encrypted.
inline Bytes pem_of(EVP_PKEY* key, const std::string& password = "") {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(memory.get(), key, password.empty() ? nullptr : EVP_aes_256_cbc(), password.data(),
                                static_cast<int>(password.size()), nullptr, nullptr);
  return content_of(memory.get());
}

inline Bytes pkcs12_of(const Made& made, const std::string& password) {
  const std::unique_ptr<PKCS12, Free<PKCS12_free>> archive(
      PKCS12_create(password.c_str(), "one", made.key.get(), made.certificate.get(), nullptr, 0, 0, 0, 0, 0));
  const BioPtr memory(BIO_new(BIO_s_mem()));
  i2d_PKCS12_bio(memory.get(), archive.get());
  return content_of(memory.get());
}

// What `authority` has revoked, on the day on which most certificates of tests begin.
inline StoreFile revocation_list_of(const Made& authority, const std::vector<const Made*>& revoked,
                                    int64_t until_s = 1'900'000'000) {
  const RevocationListPtr list(X509_CRL_new());
  X509_CRL_set_version(list.get(), 1);
  X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(authority.certificate.get()));
  const std::unique_ptr<ASN1_TIME, Free<ASN1_TIME_free>> from(ASN1_TIME_set(nullptr, 1'600'000'000)),
      until(ASN1_TIME_set(nullptr, until_s));
  X509_CRL_set1_lastUpdate(list.get(), from.get());
  X509_CRL_set1_nextUpdate(list.get(), until.get());
  for (const Made* one : revoked) {
    X509_REVOKED* const entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(one->certificate.get()));
    X509_REVOKED_set_revocationDate(entry, from.get());
    X509_CRL_add0_revoked(list.get(), entry);
  }
  X509_CRL_sort(list.get());
  X509_CRL_sign(list.get(), authority.key.get(), EVP_sha256());
  const BioPtr memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509_CRL(memory.get(), list.get());
  return {.name = "revoked.pem", .content = content_of(memory.get()), .password = {}};
}

inline StoreFile file_of(const Made& made, std::string name = "own.pem") {
  return {.name = std::move(name), .content = pem_of(made.certificate.get()) + pem_of(made.key.get()), .password = {}};
}

inline StoreFile authorities_of(const Made& authority, std::string name = "authorities.pem") {
  return {.name = std::move(name), .content = pem_of(authority.certificate.get()), .password = {}};
}

}  // namespace conclave::tls
