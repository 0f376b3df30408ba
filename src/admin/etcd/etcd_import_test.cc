#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/etcd/pages.h"
#include "admin/etcd/urls.h"

namespace conclave::cli::etcd_import {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using namespace std::string_literals;

std::string refusal_of(const std::string& text) {
  const auto urls = parse_urls(text);
  return urls ? "accepted" : urls.error().message;
}

TEST(EtcdImportUrls, SchemeAndPortMayBeLeftOut) {
  const auto bare = parse_urls("one, [::1],two:12379/");
  ASSERT_TRUE(bare);
  EXPECT_THAT(bare->servers,
              ElementsAre(env::Address{"one", 2379}, env::Address{"::1", 2379}, env::Address{"two", 12379}));
  EXPECT_EQ(bare->tls, std::nullopt);
  EXPECT_EQ(parse_urls("HTTPS://one,two,https://[::1]:1").value().tls, true);
  EXPECT_EQ(parse_urls("http://one,http://two").value().tls, false);
}

TEST(EtcdImportUrls, MistakesAreNamed) {
  EXPECT_THAT(refusal_of(""), HasSubstr("no server"));
  EXPECT_THAT(refusal_of("2379"), HasSubstr("no host"));
  EXPECT_THAT(refusal_of("http://:2379"), HasSubstr("no host"));
  EXPECT_THAT(refusal_of("unix://socket"), HasSubstr("neither"));
  EXPECT_THAT(refusal_of("http://one,https://two"), HasSubstr("cannot be mixed"));
  EXPECT_THAT(refusal_of("http://one:2379/registry"), HasSubstr("--prefix"));
  EXPECT_THAT(refusal_of("http://root:secret@one"), AllOf(HasSubstr("password"), Not(HasSubstr("secret"))));
}

TEST(EtcdImportPages, APrefixIsARange) {
  const auto ends_of = [](const std::string& prefix) {
    const keys::RangeRequest range = range_of(prefix);
    return std::pair(range.key, range.range_end);
  };
  EXPECT_EQ(ends_of(""), std::pair("\0"s, "\0"s));
  EXPECT_EQ(ends_of("/a/"), std::pair("/a/"s, "/a0"s));
  EXPECT_EQ(ends_of("\x7f\xff"), std::pair("\x7f\xff"s, "\x80"s));
  EXPECT_EQ(ends_of("\xff\xff"), std::pair("\xff\xff"s, "\0"s));
}

}  // namespace
}  // namespace conclave::cli::etcd_import
