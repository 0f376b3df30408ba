// ACLs: what a list may hold, what `auth` stands for, whom it lets in, and the table that keeps each list once.
#include <algorithm>
#include <functional>
#include <gtest/gtest.h>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "state/service/acl/acl_rules.h"
#include "state/service/acl/acl_table.h"

namespace conclave::state {
namespace {

struct Files final : AclFiles {
  std::map<std::string, Bytes, std::less<>> by_name;
  explicit Files(std::map<std::string, Bytes, std::less<>> all) : by_name(std::move(all)) {}
  BytesView acl_file(std::string_view name) const override {
    const auto it = by_name.find(name);
    return it == by_name.end() ? BytesView() : BytesView(it->second);
  }
};

bool permits(const Acl& acl, uint32_t permissions, const Identities& who) {
  return acl_permits(acl, permissions, who, Files({}));
}

const Identities kAlice = {{"ip", "10.1.2.3"}, {"digest", "alice:h"}};

struct Indexed final : AclFiles {
  AclTable table;
  BytesView acl_file(std::string_view name) const override { return name == "f" ? "digest:b:h" : ""; }
  const AclIndex* index_of(const Acl& acl) const override { return table.index_of(acl); }
};

TEST(AclIndex, GrantsTheSameAsTheList) {
  const Identities principals = {
      {"ip", "10.1.2.3"},     {"ip", "10.1.3.4"},  {"ip", "fe80::1"},   {"digest", "a:h"},      {"digest", "b:h"},
      {"sasl", "a:h"},        {"sasl", "super"},   {"x509", "CN=a"},    {"ip", "10.1.2.77/23"}, {"ip", "10.1.2.0/24"},
      {"ip", "fe80::/10"},    {"ip", "::/0"},      {"ip", "0.0.0.0/0"}, {"ip", "no address"},   {"aclfile", "f"},
      {"aclfile", "missing"}, {"world", "anyone"}, {"world", "someone"}};
  Random random(1);
  Indexed indexed;
  const auto any = [&] { return principals[random.below(principals.size())]; };
  int granted = 0;
  for (int round = 0; round < 3000; ++round) {
    Acl acl;
    while (!AclIndex::pays_for(acl)) {
      const Identity named = any();
      acl.push_back({1U << random.below(5), named.scheme, named.id});
    }
    const uint32_t id = indexed.table.acquire(acl);
    ASSERT_NE(indexed.index_of(*indexed.table.get(id)), nullptr);
    const Identities who = {any(), any()};
    const uint32_t wanted = 1U << random.below(5);
    const bool by_list = acl_permits(acl, wanted, who, indexed);
    ASSERT_EQ(acl_permits(*indexed.table.get(id), wanted, who, indexed), by_list) << "round " << round;
    granted += by_list ? 1 : 0;
    indexed.table.release(id);
  }
  EXPECT_GT(granted, 500);
  EXPECT_LT(granted, 2500);
  EXPECT_EQ(indexed.table.memory_bytes(), 0U);
}

TEST(AclRules, AuthExpandsToALimitedList) {
  Identities who;
  for (int n = 0; n < 1000; ++n) who.push_back({"digest", std::to_string(n) + ":h"});
  Acl acl;
  for (uint32_t n = 0; n < 250; ++n) acl.push_back({n, "auth", ""});
  EXPECT_EQ(fix_up_acl(acl, who)->size(), 250'000U);
  acl.push_back({250, "auth", ""});
  EXPECT_FALSE(fix_up_acl(acl, who).has_value());
}

TEST(AclRules, ValidIds) {  // ProviderRegistry of 3.8.0: ip and digest; world is built in
  EXPECT_TRUE(valid_acl_id("world", "anyone"));
  EXPECT_FALSE(valid_acl_id("world", "someone"));
  for (const char* id : {"a:b", ":b", "a:b:", "a:b::"}) EXPECT_TRUE(valid_acl_id("digest", id)) << id;
  for (const char* id : {"", "a", "a:", ":", "::", "a:b:c", "a::b"}) EXPECT_FALSE(valid_acl_id("digest", id)) << id;
  for (const char* id : {"1.2.3.4", "0.0.0.0/0", "1.2.3.4/32", "+1.2.3.4", "01.2.3.4", "-0.1.2.3"})
    EXPECT_TRUE(valid_acl_id("ip", id)) << id;
  for (const char* id : {"", "1.2.3", "1.2.3.4.5", "1.2.3.256", "1.2.3.-1", "1.2.3.4/33", "1.2.3.4/", "1.2.3.4/-1",
                         "a.b.c.d", "1.2.3.4/1/2", "+-1.2.3.4", "1..2.3"})
    EXPECT_FALSE(valid_acl_id("ip", id)) << id;
  for (const char* id : {"a", "my friends", "a:b"}) EXPECT_TRUE(valid_acl_id("aclfile", id)) << id;  // CH-25
  for (const char* id : {"", ".", "..", "/", "a/b", "/a", "a/", "a\n"}) EXPECT_FALSE(valid_acl_id("aclfile", id)) << id;
  EXPECT_FALSE(valid_acl_id("super", ""));
  for (const char* id : {"alice", "zk/host@REALM", "zk@REALM", "a/b/c"}) EXPECT_TRUE(valid_acl_id("sasl", id)) << id;
  for (const char* id : {"a@b@c", "a/b/c@REALM", "a@b/c"}) EXPECT_FALSE(valid_acl_id("sasl", id)) << id;
  for (const char* id : {"CN=web server", "CN=a,O=b", "CN=a+UID=b, O=c", "CN=a\\,b,O=\"c,d\"", "1.2.840=#16", "CN="})
    EXPECT_TRUE(valid_acl_id("x509", id)) << id;
  for (const char* id : {"", "id", "=a", "CN=a,", "CN=a,b", "C N=a", "CN=\"a", "CN=a\\"})
    EXPECT_FALSE(valid_acl_id("x509", id)) << id;
}

TEST(AclRules, Ipv6AddressesAndRanges) {  // ZOOKEEPER-4240
  for (const char* id : {"::", "::1", "1::", "fd00::/64", "::/0", "FD00::a/128", "1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7::"})
    EXPECT_TRUE(valid_acl_id("ip", id)) << id;
  for (const char* id : {":", ":::", ":::1", "1:", ":1::", "1::2:", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9",
                         "1:2:3:4::5:6:7:8", "00001::", "g::", "::1/129", "::1/", "[::1]", "::1%lo", "::ffff:1.2.3.4"})
    EXPECT_FALSE(valid_acl_id("ip", id)) << id;
  const auto matches = [](const char* range, const char* who) {
    return permits({{kRead, "ip", range}}, kRead, {{"ip", who}});
  };
  EXPECT_TRUE(matches("::1", "0:0:0:0:0:0:0:1")) << "as a ZooKeeper server forwards it";
  EXPECT_TRUE(matches("fd00::/64", "fd00::ffff:0:0:1"));
  EXPECT_FALSE(matches("fd00::/64", "fd00:0:0:1::"));
  EXPECT_TRUE(matches("fd00::/7", "fc12::1"));
  EXPECT_FALSE(matches("fd00::/8", "fc12::1"));
  EXPECT_FALSE(matches("fd00::2", "fd00::3"));
  EXPECT_FALSE(matches("::/0", "1.2.3.4"));
  EXPECT_FALSE(matches("0.0.0.0/0", "::1"));
}

TEST(AclRules, UsersAndCertificatesAreSomebody) {
  const Identities who = {{"ip", "1.2.3.4"}, {"sasl", "bob"}, {"x509", "CN=a,O=b"}};
  EXPECT_EQ(*fix_up_acl({{31, "auth", ""}}, who), (Acl{{31, "sasl", "bob"}, {31, "x509", "CN=a,O=b"}}));
  EXPECT_TRUE(permits({{kWrite, "sasl", "bob"}}, kWrite, who));
  EXPECT_FALSE(permits({{kWrite, "sasl", "alice"}, {kWrite, "digest", "bob"}}, kWrite, who));
  for (const char* alike : {"bo", "bobby"}) EXPECT_FALSE(permits({{kWrite, "sasl", alike}}, kWrite, who)) << alike;
  for (const char* alike : {"1.2.3", "1.2.3.40", "1.2.3.0"})
    EXPECT_FALSE(permits({{kWrite, "ip", alike}}, kWrite, who));
  EXPECT_TRUE(permits({{kWrite, "x509", "CN=a,O=b"}}, kWrite, who));
  EXPECT_FALSE(permits({{kWrite, "x509", "CN=a, O=b"}}, kWrite, who)) << "as ZooKeeper: letter by letter";
  const Identities super = {{"sasl", "super"}};
  EXPECT_TRUE(permits({{kWrite, "sasl", "alice"}}, kWrite, super));
  EXPECT_FALSE(permits({{kWrite, "digest", "alice:h"}}, kWrite, super)) << "of its own scheme only";
}

TEST(AclRules, FixUp) {  // PrepRequestProcessor.fixupACL
  EXPECT_EQ(fix_up_acl({}, kAlice).error(), Code::invalid_acl);
  EXPECT_EQ(fix_up_acl({{1, "nonsense", ""}}, kAlice).error(), Code::invalid_acl);
  EXPECT_EQ(fix_up_acl({{1, "digest", "x"}}, kAlice).error(), Code::invalid_acl);
  EXPECT_EQ(*fix_up_acl({{31, "auth", "ignored"}}, kAlice), (Acl{{31, "digest", "alice:h"}}));
  EXPECT_EQ(fix_up_acl({{31, "auth", ""}}, {{"ip", "1.2.3.4"}}).error(), Code::invalid_acl)
      << "an address proves nobody";
  EXPECT_EQ(fix_up_acl({{31, "auth", ""}}, {{"super", ""}}).error(), Code::invalid_acl);
  EXPECT_EQ(*fix_up_acl({{1, "world", "anyone"}, {1, "world", "anyone"}, {2, "world", "anyone"}}, {}),
            (Acl{{1, "world", "anyone"}, {2, "world", "anyone"}}));
}

TEST(AclRules, WhoIsLetIn) {  // ZooKeeperServer.checkACL
  EXPECT_TRUE(permits({}, kWrite, {}));
  EXPECT_TRUE(permits({{kRead, "world", "anyone"}}, kRead, {}));
  EXPECT_FALSE(permits({{kRead, "world", "anyone"}}, kWrite, kAlice));
  EXPECT_TRUE(permits({{kRead, "world", "anyone"}}, kWrite, {{"super", ""}}));
  EXPECT_TRUE(permits({{kRead, "world", "anyone"}}, kRead | kAdmin, {})) << "one of them is enough";
  EXPECT_TRUE(permits({{kWrite, "digest", "alice:h"}}, kWrite, kAlice));
  EXPECT_FALSE(permits({{kWrite, "digest", "alice:H"}}, kWrite, kAlice));
  EXPECT_TRUE(permits({{kWrite, "ip", "10.1.0.0/16"}}, kWrite, kAlice));
  EXPECT_FALSE(permits({{kWrite, "ip", "10.2.0.0/16"}}, kWrite, kAlice));
  EXPECT_TRUE(permits({{kWrite, "ip", "0.0.0.0/0"}}, kWrite, kAlice));
  EXPECT_TRUE(permits({{kWrite, "ip", "10.1.2.3"}}, kWrite, kAlice));
  EXPECT_FALSE(permits({{kWrite, "ip", "10.1.2.3"}}, kWrite, {{"ip", "::1"}}));
  EXPECT_FALSE(permits({{kWrite, "digest", "10.1.2.3"}}, kWrite, {{"ip", "10.1.2.3"}}));
}

TEST(AclRules, CH_26_AFileListsWhoIsLetIn) {
  const Files files(
      {{"friends", "# of Alice\n\n  digest:bob:h \r\nnonsense\n\tip:10.1.0.0/16\n#digest:eve:h\nsasl:a:b"},
       {"all", "world:anyone"},
       {"nested", "aclfile:all\n"},
       {"odd", "world:\n:\nauth:\nworld:someone\n\n"}});
  const auto lets_in = [&](const char* file, const Identities& who) {
    return acl_permits({{kRead, "aclfile", file}}, kRead, who, files);
  };
  EXPECT_TRUE(lets_in("friends", {{"digest", "bob:h"}}));
  EXPECT_TRUE(lets_in("friends", {{"ip", "10.1.2.3"}}));
  EXPECT_TRUE(lets_in("friends", {{"sasl", "a:b"}})) << "the last line needs no end";
  EXPECT_FALSE(lets_in("friends", {{"ip", "10.2.2.3"}}));
  EXPECT_FALSE(lets_in("friends", {{"digest", "eve:h"}})) << "in a comment";
  EXPECT_FALSE(lets_in("friends", {}));
  EXPECT_TRUE(lets_in("all", {}));
  EXPECT_FALSE(lets_in("nested", {{"aclfile", "all"}})) << "there is no nesting, nor does anybody prove a file";
  EXPECT_FALSE(lets_in("odd", kAlice));
  EXPECT_FALSE(lets_in("missing", {{"aclfile", "missing"}}));
  EXPECT_TRUE(lets_in("missing", {{"super", ""}}));
  EXPECT_FALSE(acl_permits({{kRead, "aclfile", "all"}}, kWrite, {}, files));
  EXPECT_TRUE(acl_permits({{kWrite, "aclfile", "missing"}, {kWrite, "aclfile", "all"}}, kWrite, {}, files));
}

TEST(AclRules, SecretsAreHidden) {
  EXPECT_EQ(without_secrets({{1, "digest", "u:hash"}, {1, "ip", "1.2.3.4"}, {1, "digest", "odd"}}),
            (Acl{{1, "digest", "u:x"}, {1, "ip", "1.2.3.4"}, {1, "digest", "odd"}}));
}

TEST(AclTable, KeepsEachListOnceAndReusesIds) {
  AclTable table;
  const uint32_t a = table.acquire(open_acl());
  const uint32_t b = table.acquire(read_only_acl());
  EXPECT_EQ(table.acquire(open_acl()), a);
  EXPECT_NE(a, b);
  EXPECT_NE(table.hash(a), table.hash(b));
  EXPECT_EQ(*table.get(a), open_acl());
  EXPECT_EQ(table.size(), 2u);
  table.release(a);
  EXPECT_EQ(table.size(), 2u);
  table.add_use(b);
  table.release(a);
  EXPECT_EQ(table.size(), 1u);
  EXPECT_EQ(table.size(), 1u);
  const std::shared_ptr<const Acl> held = table.get(b);
  table.release(b);
  table.release(b);
  EXPECT_EQ(table.size(), 0u);
  EXPECT_EQ(*held, read_only_acl()) << "whoever holds a list keeps it";
  const uint32_t c = table.acquire({{1, "ip", "1.2.3.4"}});
  EXPECT_TRUE(c == a || c == b);
}

TEST(AclTable, RestoredListsKeepTheirIdsAndNewOnesTakeThoseBetween) {
  AclTable table;
  EXPECT_TRUE(table.restore(2, open_acl()));
  EXPECT_TRUE(table.restore(5000, read_only_acl()));
  EXPECT_FALSE(table.restore(5000, {{1, "ip", "1.2.3.4"}})) << "the id is taken";
  EXPECT_FALSE(table.restore(5001, open_acl())) << "the list has an id";
  EXPECT_TRUE(table.holds(5000));
  EXPECT_FALSE(table.holds(4000));
  EXPECT_FALSE(table.holds(AclTable::kIdMax));
  std::set<uint32_t> ids = {2, 5000};
  for (int i = 0; i < 5000; ++i) ids.insert(table.acquire({{1, "digest", std::to_string(i)}}));
  EXPECT_EQ(ids.size(), 5002U);
  EXPECT_EQ(*ids.begin(), 1U);
  EXPECT_EQ(*ids.rbegin(), 5002U) << "no id is left out";
  std::vector<uint32_t> listed;
  for (uint32_t id = table.after(0); id != 0; id = table.after(id)) listed.push_back(id);
  EXPECT_TRUE(std::ranges::equal(listed, ids)) << "by id";
}

}  // namespace
}  // namespace conclave::state
