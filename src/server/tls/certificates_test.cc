// What the server reads for TLS, and which files it does not take.
#include "server/tls/certificates.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "security/tls/testing/authority.h"

namespace conclave::server::certificates_test {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

class CertificatesTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string name = testing::TempDir() + "certificates-XXXXXX";
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    directory_ = name;
    ::chmod(name.c_str(), 0755);  // in a private directory a secret may have any mode
    settings_.certificate = write("own.pem", tls::pem_of(own_.certificate.get()), 0644);
    settings_.key = write("own.key", tls::pem_of(own_.key.get()), 0600);
    settings_.authorities = write("authority.pem", tls::pem_of(own_.certificate.get()), 0644);
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  std::string write(const std::string& name, const std::string& content, mode_t mode) {
    const std::string path = directory_ + "/" + name;
    std::ofstream(path, std::ios::binary) << content;
    ::chmod(path.c_str(), mode);
    return path;
  }
  std::string error() const {
    const auto credentials = read_credentials(settings_);
    if (!credentials) return credentials.error().message;
    const auto context = tls::Context::make(*credentials);
    return context ? "none" : context.error().message;
  }

  tls::Made own_ = tls::make_certificate({});
  std::string directory_;
  TlsSettings settings_;
};

TEST_F(CertificatesTest, ASecretIsForItsOwnerAlone) {
  EXPECT_EQ(error(), "none");
  for (const mode_t mode : {0640u, 0604u, 0644u, 0620u}) {
    ::chmod(settings_.key.c_str(), mode);
    EXPECT_THAT(error(), HasSubstr("own.key holds a secret, and others may read or change it (mode 0"));
    EXPECT_THAT(error(), EndsWith("chmod 600 " + settings_.key));
  }
  ::chmod(settings_.key.c_str(), 0400);
  EXPECT_EQ(error(), "none");
  write("own.pem", tls::pem_of(own_.certificate.get()) + tls::pem_of(own_.key.get()), 0644);
  settings_.key.clear();
  EXPECT_THAT(error(), HasSubstr("own.pem holds a secret")) << "with the key in it";
}

TEST_F(CertificatesTest, APasswordMayStandInAFile) {
  write("own.key", tls::pem_of(own_.key.get(), "secret"), 0600);
  settings_.password = "wrong";
  settings_.password_file = write("password", "secret\r\n", 0600);
  EXPECT_EQ(error(), "none") << "the file goes before the setting";
  ::chmod(settings_.password_file.c_str(), 0644);
  EXPECT_THAT(error(), HasSubstr("password holds a secret"));
}

TEST_F(CertificatesTest, AFileThatIsNotThereIsNamed) {
  settings_.authorities = directory_ + "/nowhere.pem";
  EXPECT_EQ(error(), directory_ + "/nowhere.pem cannot be opened: No such file or directory");
  settings_.key = directory_ + "/nowhere.key";
  EXPECT_EQ(error(), directory_ + "/nowhere.key cannot be read: No such file or directory");
}

TEST_F(CertificatesTest, TextInUtf16IsRead) {
  std::string wide = "\xFF\xFE";
  for (const char c : tls::pem_of(own_.certificate.get())) wide += {c, '\0'};
  write("authority.pem", wide, 0644);
  EXPECT_EQ(error(), "none");
}

}  // namespace
}  // namespace conclave::server::certificates_test
