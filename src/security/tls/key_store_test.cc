// Files with certificates and keys, as people have them.
#include "security/tls/key_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "security/tls/testing/authority.h"

namespace conclave::tls::key_store_test {
namespace {

using testing::HasSubstr;

class KeyStoreTest : public testing::Test {
 protected:
  static StoreFile file(Bytes content, std::string password = "", std::string name = "own.pem") {
    return {.name = std::move(name), .content = std::move(content), .password = std::move(password)};
  }
  std::string certificate() const { return pem_of(own_.certificate.get()); }
  std::string key(const std::string& password = "") const { return pem_of(own_.key.get(), password); }
  static std::string error_of(const StoreFile& certificates, const StoreFile& key) {
    const auto identity = read_identity(certificates, key);
    return identity ? "none" : identity.error().message;
  }
  static std::string error_of(const StoreFile& both) { return error_of(both, both); }

  Made authority_ = make_authority();
  Made own_ = make_certificate({}, &authority_);
};

TEST_F(KeyStoreTest, CertificatesStandInAnyOrder) {
  const StoreFile both = file(pem_of(authority_.certificate.get()) + key() + certificate());
  const auto identity = read_identity(both, both);
  ASSERT_TRUE(identity) << identity.error().message;
  EXPECT_EQ(X509_cmp(identity->certificate.get(), own_.certificate.get()), 0);
  ASSERT_EQ(identity->chain.size(), 1u);
  EXPECT_EQ(X509_cmp(identity->chain[0].get(), authority_.certificate.get()), 0);
}

TEST_F(KeyStoreTest, FilesAsEditorsSaveThem) {
  std::string text = "\xEF\xBB\xBF" + certificate() + key();
  for (size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 2) text.replace(at, 1, "\r\n");
  EXPECT_EQ(error_of(file(text)), "none");
}

TEST_F(KeyStoreTest, AKeyOfItsOwnFileMayBeEncrypted) {
  EXPECT_EQ(error_of(file(certificate()), file(key("secret"), "secret", "own.key")), "none");
  EXPECT_EQ(error_of(file(certificate()), file(key("secret"), "wrong", "own.key")),
            "own.key has an encrypted private key, and the given password is wrong");
  EXPECT_EQ(error_of(file(certificate()), file(key("secret"), "", "own.key")),
            "own.key has an encrypted private key, and no password is given");
}

TEST_F(KeyStoreTest, Pkcs12HoldsBoth) {
  const Bytes archive = pkcs12_of(own_, "secret");
  EXPECT_EQ(error_of(file(archive, "secret", "own.p12")), "none");
  EXPECT_EQ(error_of(file(archive, "wrong", "own.p12")),
            "own.p12 cannot be decrypted with the given password (PKCS#12)");
  EXPECT_EQ(error_of(file(archive, "", "own.p12")), "own.p12 needs a password (PKCS#12), and none is given");
  EXPECT_EQ(read_authorities(file(archive, "secret", "own.p12"))->size(), 1u);
}

TEST_F(KeyStoreTest, WhatIsMissingIsNamed) {
  EXPECT_EQ(error_of(file(certificate())), "own.pem has no private key");
  EXPECT_EQ(error_of(file(key())), "own.pem has no certificate");
  EXPECT_EQ(error_of(file("")), "own.pem is empty");
  EXPECT_EQ(error_of(file("hello")), "own.pem has neither a certificate nor a key in PEM, DER or PKCS#12 format");
  EXPECT_EQ(read_authorities(file(key())).error().message, "own.pem has no CA certificate");
  const Made other = make_certificate({});
  EXPECT_EQ(error_of(file(certificate()), file(pem_of(other.key.get()), "", "other.key")),
            "other.key has a private key that does not match any certificate in own.pem");
}

TEST_F(KeyStoreTest, JavasOwnFormatIsRefusedWithTheCommandThatConvertsIt) {
  EXPECT_THAT(error_of(file("\xFE\xED\xFE\xED rest", "", "/k/own.jks")),
              HasSubstr("keytool -importkeystore -srckeystore /k/own.jks -destkeystore /k/own.jks.p12 "
                        "-deststoretype PKCS12"));
}

TEST_F(KeyStoreTest, ADamagedCertificateIsNotLeftOut) {
  std::string damaged = certificate();
  damaged[damaged.size() / 2] = '!';
  EXPECT_THAT(error_of(file(certificate() + key() + damaged)), HasSubstr("own.pem has a damaged certificate: "));
}

}  // namespace
}  // namespace conclave::tls::key_store_test
