#include "server/login/users_file.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::server::users_file_test {
namespace {

using testing::HasSubstr;

constexpr char kContent[] = "Server {\n  M required\n  user_bob=\"secret\";\n};\n";

class UsersFileTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path_); }

  std::string error(const std::string& content, mode_t mode = 0600) const {
    std::ofstream(path_, std::ios::binary) << content;
    ::chmod(path_.c_str(), mode);
    const auto logins = read_logins({.users = path_}, path_ + ".replays");
    return logins ? "none" : logins.error().message;
  }

  const std::string path_ = testing::TempDir() + "jaas." + std::to_string(::getpid()) + ".conf";
};

TEST_F(UsersFileTest, IsForItsOwnerAlone) {
  EXPECT_EQ(error(kContent), "none");
  EXPECT_THAT(error(kContent, 0644), HasSubstr("holds a secret, and others may read or change it (mode 0644)"));
  EXPECT_THAT(error(kContent, 0640), HasSubstr("chmod 600 " + path_));
}

TEST_F(UsersFileTest, ErrorsNameTheFileAndTheLine) {
  EXPECT_EQ(error("Server {\n  M required\n  user_bob;\n};\n"),
            path_ + ": line 3: an option NAME=\"VALUE\" or a closing `;` is expected");
  EXPECT_EQ(error(""), path_ + ": the JAAS file has no section Server");
}

TEST_F(UsersFileTest, NamesTheServersKeysForKerberos) {
#ifdef CONCLAVE_WITHOUT_KERBEROS
  const std::string why = " cannot be used: this program was built without Kerberos";
#else
  const std::string why = " cannot be read";
#endif
  EXPECT_EQ(error("Server { Krb5LoginModule required; };"),
            path_ + ": the JAAS Kerberos login module has no keytab: add keyTab=\"PATH\"");
  EXPECT_THAT(error("Server { Krb5LoginModule required keyTab=\"/none.keytab\"; };"), HasSubstr("/none.keytab" + why));
  const auto settings = read_logins({.users = {}, .keytab = "/other.keytab"}, path_ + ".replays");
  ASSERT_FALSE(settings);
  EXPECT_THAT(settings.error().message, HasSubstr("/other.keytab" + why));
}

TEST_F(UsersFileTest, AsEditorsSaveIt) {
  std::string wide = "\xFF\xFE", windows = "\xEF\xBB\xBF";
  for (const char c : std::string_view(kContent)) {
    wide += {c, '\0'};
    if (c == '\n') windows += '\r';
    windows += c;
  }
  EXPECT_EQ(error(wide), "none");
  EXPECT_EQ(error(windows), "none");
}

}  // namespace
}  // namespace conclave::server::users_file_test
