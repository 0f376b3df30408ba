#include "wire/http/own_host.h"

#include <gtest/gtest.h>

namespace conclave::http {
namespace {

TEST(OwnHost, IsLocalhostAnAddressOrAKnownName) {
  for (const char* host : {"localhost", "LOCALHOST:8080", "127.0.0.1:8080", "10.0.0.7", "[::1]:8080", "[fe80::1]"}) {
    EXPECT_TRUE(is_own_host(host)) << host;
  }
  for (const char* host : {"", "evil.example", "localhost.evil.example", "127.0.0.1.evil.example:8080", "127.0.0.1:x",
                           "127.0.0.1@evil.example", "[::1].evil.example", "[localhost]", "::1"}) {
    EXPECT_FALSE(is_own_host(host)) << host;
  }
  EXPECT_TRUE(is_own_host("Zoo1.example:8080", {"zoo1.example"}));
  EXPECT_FALSE(is_own_host("zoo2.example", {"zoo1.example"}));
}

}  // namespace
}  // namespace conclave::http
