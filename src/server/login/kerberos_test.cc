// What can be told without a KDC; tests/system/kerberos_test.py has one.
#include "server/login/kerberos.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

#if defined(__SANITIZE_ADDRESS__)  // g++
#define CONCLAVE_CHECKS_LEAKS 1
#elif defined(__has_feature)  // clang
#if __has_feature(address_sanitizer)
#define CONCLAVE_CHECKS_LEAKS 1
#endif
#endif
#ifdef CONCLAVE_CHECKS_LEAKS
#include <sanitizer/lsan_interface.h>
#endif

namespace conclave::server::kerberos_test {
namespace {

using testing::HasSubstr;

std::string number(uint64_t value, size_t bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(value >> 8 * bytes);
  return out;
}

std::string counted(std::string_view text) {
  return number(text.size(), 2) + std::string(text);
}

// With a key of zeroes for zookeeper/zoo1@REALM.
std::string keytab() {
  constexpr uint64_t kPrincipal = 1, kAes256 = 18;
  const std::string entry = number(2, 2) + counted("REALM") + counted("zookeeper") + counted("zoo1") +
                            number(kPrincipal, 4) + number(0, 4) + number(1, 1) + number(kAes256, 2) +
                            counted(std::string(32, '\0'));
  return "\5\2" + number(entry.size(), 4) + entry;
}

class KerberosTest : public testing::Test {
 protected:
  void SetUp() override { write(keytab()); }
  void TearDown() override {
    std::filesystem::remove(path_);
    std::filesystem::remove(path_ + ".replays");
  }

  void write(const std::string& content, mode_t mode = 0600) const {
    std::ofstream(path_, std::ios::binary) << content;
    ::chmod(path_.c_str(), mode);
  }
  auto open(const std::string& principal = "") const {
    return Kerberos::open({.keytab = path_, .principal = principal}, path_ + ".replays");
  }
  std::string error(const std::string& principal = "") const {
    const auto kerberos = open(principal);
    return kerberos ? "none" : kerberos.error().message;
  }

  const std::string path_ = testing::TempDir() + "kerberos." + std::to_string(::getpid()) + ".keytab";
};

TEST_F(KerberosTest, TheKeytabHasTheKeyOfThePrincipal) {
  EXPECT_EQ(error(), "none");
  EXPECT_EQ(error("zookeeper/zoo1@REALM"), "none");
  EXPECT_THAT(error("a@b@c"), HasSubstr("keytab " + path_ + " cannot be used for a@b@c: "));
#ifdef CONCLAVE_CHECKS_LEAKS
  const __lsan::ScopedDisabler known;  // MIT Kerberos 1.20 leaks its copy of a principal that the keytab lacks
#endif
  EXPECT_THAT(error("zookeeper/zoo2@REALM"),
              HasSubstr("keytab " + path_ + " cannot be used for zookeeper/zoo2@REALM: "));
}

TEST_F(KerberosTest, AKeytabIsASecret) {
  write(keytab(), 0644);
  EXPECT_THAT(error(), HasSubstr("holds a secret, and others may read or change it"));
  write("no keytab");
  EXPECT_THAT(error(), HasSubstr("keytab " + path_ + " cannot be used for Kerberos: "));
}

TEST_F(KerberosTest, WhatIsNoTicketIsRefused) {
  const auto kerberos = open();
  ASSERT_TRUE(kerberos) << kerberos.error().message;
  const std::string mechanism = "\x06\x09\x2A\x86\x48\x86\xF7\x12\x01\x02\x02";
  for (const std::string& token : {std::string(), std::string("`"), std::string(1'000, '`'), "`\x0D" + mechanism,
                                   "`\x0F" + mechanism + std::string("\1\0n\0", 4)}) {
    auto reader = (*kerberos)->begin();
    ASSERT_TRUE(reader);
    const auto step = (*reader)->accept(token);
    ASSERT_FALSE(step);
    EXPECT_THAT(step.error().message, HasSubstr("the client's Kerberos ticket was rejected: "));
    EXPECT_FALSE((*reader)->seal("x")) << "there is no key";
    EXPECT_FALSE((*reader)->unseal("x"));
  }
}

TEST_F(KerberosTest, LoginsUnderWayAreBounded) {
  const auto kerberos = open();
  ASSERT_TRUE(kerberos) << kerberos.error().message;
  std::vector<std::unique_ptr<sasl::TicketReader>> readers(Kerberos::kLoginsMax);
  for (auto& reader : readers) reader = *(*kerberos)->begin();
  EXPECT_THAT((*kerberos)->begin().error().message, HasSubstr("logins are in progress (limit 10000)"));
  readers.pop_back();
  EXPECT_TRUE((*kerberos)->begin());
}

}  // namespace
}  // namespace conclave::server::kerberos_test
