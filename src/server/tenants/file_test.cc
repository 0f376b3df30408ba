#include "server/tenants/file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::server {
namespace {

TEST(TenantsFile, KeepsTheOrderOfTheFile) {
  settings::Problems problems;
  const auto read = parse_tenants(R"([zeta]
users = ["sasl:z", "ip:FD00:0::01", "ip:10.1.0.0/16", "x509:CN=a,O=b", "digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0="]
operations_per_second = 1_000
bytes_per_second = 2
sessions = 3
watches = 4
[alpha]
subtrees = ["/", "/a"]
bytes = '5 KiB'
)",
                                  "t.toml", &problems);
  EXPECT_TRUE(problems.sorted().empty());
  const std::vector<tenants::Definition> expected = {
      {.name = "zeta",
       .users = {{"sasl", "z"},
                 {"ip", "fd00::1"},
                 {"ip", "10.1.0.0/16"},
                 {"x509", "CN=a,O=b"},
                 {"digest", "bob:fyVmFCwVbTJYrznoSu1koqYEYF0="}},
       .limits = {.operations_per_second = 1000, .bytes_per_second = 2, .sessions = 3, .watches = 4}},
      {.name = "alpha", .subtrees = {"/", "/a"}, .limits = {.bytes = 5 << 10}}};
  EXPECT_EQ(read, expected);
}

TEST(TenantsFile, ReadsTheUsersAndPrefixesOfTheEtcdApi) {
  settings::Problems problems;
  const auto read =
      parse_tenants("[a]\nusers = ['etcd:ann']\nkey_prefixes = ['/registry/', '']\nbytes = 5\n", "t.toml", &problems);
  EXPECT_TRUE(problems.sorted().empty());
  const std::vector<tenants::Definition> expected = {
      {.name = "a", .users = {{"etcd", "ann"}}, .limits = {.bytes = 5}, .key_prefixes = {"/registry/", ""}}};
  EXPECT_EQ(read, expected);
}

TEST(TenantsFile, DoesNotWarnOfUnusualButPlausibleNames) {
  settings::Problems problems;
  parse_tenants(R"([narrow]
users = ["ip:10.8.0.0/16", "sasl:web server", "sasl:svc/host@REALM", 'x509:CN=*.example.com,O=Example\, Inc.']
subtrees = ["/my app", "/host1,2181"]
[wide]
users = ["ip:10.0.0.0/8", "ip:10.1.2.3", "ip:a08::/16"]
)",
                "t.toml", &problems);
  for (const settings::Problem& problem : problems.sorted()) ADD_FAILURE() << to_string(problem);
}

TEST(TenantsFile, NamesTheLineOfEachMistake) {
  const std::pair<std::string, std::string> cases[] = {
      {"[a", "t.toml:1: error: invalid TOML"},
      {"sessions = 1", "t.toml:1: error: the key sessions is outside any tenant"},
      {"[[a]]\nsubtrees = ['/a']", "t.toml:1: error: the key a is outside any tenant"},
      {"[tenants.a]\nsubtrees = ['/a']", "t.toml:1: error: unknown tenant key a"},
      {"['a\"b']\nsubtrees = ['/a']", "t.toml:1: error: a tenant name must consist of"},
      {"[a]\nkey_prefixes = ['k']\n[b]\nkey_prefixes = ['k']",
       "t.toml:4: error: the key prefix 'k' is already assigned"},
      {"[a]\nkey_prefixes = ['k/*']", "t.toml:2: warning: the key prefix 'k/*' probably matches no key"},
      {"[a]\nkey_prefixes = ['k']\nsessions = 1", "t.toml:3: warning: this limit has no effect"},
      {"[a]\nusers = ['etcd:root']", "t.toml:2: error: the etcd user root is exempt"},
      {"[a]\nsessions = 1", "t.toml:1: error: tenant a has neither users nor subtrees"},
      {"[a]\nsubtree = ['/a']", "subtrees"},
      {"[a]\nsubtrees = '/a'", "t.toml:2: error: subtrees must be a list"},
      {"[a]\nsubtrees = ['/a/']", "t.toml:2: error: '/a/' is not a valid path"},
      {"[a]\nsubtrees = ['/ls/local/a']", "t.toml:2: warning: /ls/local/a: write the path without"},
      {"[a]\nsubtrees = ['/a']\n[b]\nsubtrees = ['/a']", "t.toml:4: error: /a is already assigned to tenant a"},
      {"[a]\nusers = ['alice']", "t.toml:2: error: a user must be sasl:NAME"},
      {"[a]\nusers = ['ip:host.example']", "t.toml:2: error: a user must be sasl:NAME"},
      {"[a]\nusers = ['digest:bob:hunter2']", "t.toml:2: error: a digest user must be digest:NAME:HASH"},
      {"[a]\nusers = ['sasl:a']\nbytes = 1", "t.toml:3: error: the tenant has a bytes limit but no subtrees"},
      {"[a]\nsubtrees = ['/a']\nbytes = '1 M'", "or a size such as"},
      {"# nothing yet\n", "warning: the file defines no tenants"},
      {"[a]\nsubtrees = ['/kafka/*']",
       "t.toml:2: warning: the subtree path '/kafka/*' probably matches no node; wildcards"},
      {"[a]\nsubtrees = ['/kafka ']", "contains stray whitespace"},
      {"[a]\nsubtrees = ['/kafka\u00a0']", "contains stray whitespace"},
      {"[a]\nsubtrees = ['/kafka, /solr']", "the value is read as one path"},
      {"[a]\nsubtrees = ['/kafka, solr']", "the value is read as one path"},
      {"[a]\nsubtrees = ['/kafka:/solr']", "the value is read as one path"},
      {"[a]\nsubtrees = ['/kafka|/solr']", "the value is read as one path"},
      {"[a]\nsubtrees = ['/$APP']", "variables are not expanded"},
      {"[a]\nusers = ['ip:fd00::/16']\n[b]\nusers = ['ip:fd00:1::/64']", "ip:fd00:1::/64 matches no client"},
      {"[a]\nusers = ['sasl: batch']",
       "t.toml:2: warning: an entry in the users list of tenant a probably matches no client"},
      {"[a]\nusers = ['sasl:batch-*']", "wildcards"},
      {"[a]\nusers = ['sasl:a, sasl:b']", "the value is read as one user"},
      {"[a]\nusers = ['x509:CN=a, O=b']", "remove spaces after commas"},
      {"[a]\nusers = ['ip:10.0.0.0/8']\n[b]\nusers = ['ip:10.8.0.0/16']",
       "t.toml:4: warning: ip:10.8.0.0/16 matches no"},
      {"[a]\nusers = ['ip:0.0.0.0/0']\n[b]\nusers = ['ip:::ffff:10.0.0.1']", "ip:10.0.0.1 matches no client"},
      {"[a]\nsubtrees = ['/a']\nsessions = 0", "omit the setting for no limit"}};
  for (const auto& [text, expected] : cases) {
    settings::Problems problems;
    parse_tenants(text, "t.toml", &problems);
    ASSERT_EQ(problems.sorted().size(), 1u) << text;
    EXPECT_THAT(to_string(problems.sorted().front()),
                ::testing::AllOf(::testing::HasSubstr(expected), ::testing::Not(::testing::HasSubstr("hunter2"))));
  }
}

}  // namespace
}  // namespace conclave::server
