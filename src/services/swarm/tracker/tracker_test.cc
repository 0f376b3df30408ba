#include "services/swarm/tracker/tracker.h"

#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "services/swarm/tracker/protocol.h"

namespace conclave::tracker {
namespace {

using namespace std::string_literals;
using Peers = std::vector<Endpoint>;

class TrackerTest : public testing::Test {
 protected:
  TrackerTest() { tracker.allow({"swarm"}); }
  Answer announce(const Endpoint& endpoint, const char* site = "", bool complete = false) {
    return *tracker.announce(now, {.info_hash = "swarm", .endpoint = endpoint, .site = site, .complete = complete});
  }

  Tracker tracker{1};
  Instant now;
};

TEST_F(TrackerTest, BT_01_APeerIsListedUntilItStopsOrFallsSilent) {
  EXPECT_EQ(announce("a").peers, Peers{});
  EXPECT_EQ(announce("b").peers, Peers{"a"});
  now = now + kSilenceMax - Duration::seconds(1);
  EXPECT_EQ(announce("b").peers, Peers{"a"});
  now = now + Duration::seconds(1);
  EXPECT_EQ(announce("c").peers, Peers{"b"});
  ASSERT_TRUE(tracker.announce(now, {.info_hash = "swarm", .endpoint = "b", .stopped = true}));
  EXPECT_EQ(announce("c").peers, Peers{});
}

TEST_F(TrackerTest, K1_CompletePeersAreNotToldOfEachOther) {
  announce("seed", "", true);
  EXPECT_EQ(announce("leecher").interval, kShortInterval);
  const Answer answer = announce("other seed", "", true);
  EXPECT_EQ(answer.peers, Peers{"leecher"});
  EXPECT_EQ(answer.counts, (Counts{.complete = 2, .fetching = 1}));
  EXPECT_EQ(tracker.count(now, "swarm"), answer.counts);
}

TEST_F(TrackerTest, K4_APeerWithTwoAddressesCountsOnce) {
  const auto from = [&](const char* address, const char* left) {
    const Bytes info_hash(kInfoHashBytes, 'h');
    tracker.allow({info_hash});
    const std::map<std::string, std::string> query = {
        {"info_hash", info_hash}, {"peer_id", "twenty bytes of an id"}, {"port", "1"}, {"left", left}};
    return *tracker.announce(now, *read_announce(query, address));
  };
  from("abcd", "1");
  EXPECT_EQ(from("abce", "1").peers, Peers{});
  EXPECT_EQ(from("abcd", "0").counts, (Counts{.complete = 1}));
  EXPECT_EQ(from("abce", "0").counts, (Counts{.complete = 1}));
}

TEST_F(TrackerTest, BT_04_K2_TheSameSiteComesFirstButNotAlone) {
  for (int i = 0; i < 100; ++i) {
    announce(fmt::format("near {}", i), "near");
    announce(fmt::format("far {}", i), "far");
  }
  std::set<Endpoint> seen;
  for (int round = 0; round < 200; ++round) {
    const Peers peers = announce("new", "near").peers;
    ASSERT_EQ(std::set(peers.begin(), peers.end()).size(), kPeersMax);
    const auto far = std::ranges::find_if(peers, [](const Endpoint& peer) { return peer.starts_with("far"); });
    ASSERT_EQ(static_cast<size_t>(peers.end() - far), kOtherSitesMin);
    seen.insert(peers.begin(), peers.end());
  }
  EXPECT_EQ(seen.size(), 200U);
  EXPECT_EQ(announce("alone", "third").peers.size(), kPeersMax);
}

TEST_F(TrackerTest, K3_OnlyAllowedSwarmsAreTracked) {
  announce("a");
  EXPECT_EQ(tracker.announce(now, {.info_hash = "other", .endpoint = "a"}).error().kind, ErrorKind::not_found);
  tracker.allow({"swarm", "other"});
  EXPECT_EQ(tracker.count(now, "swarm").fetching, 1U);
  tracker.allow({"other"});
  EXPECT_FALSE(tracker.knows("swarm"));
}

const std::map<std::string, std::string> kQuery = {
    {"info_hash", Bytes(kInfoHashBytes, 'h')}, {"port", "6881"}, {"left", "0"}, {"ip", "10.9.9.9"}};

TEST(TrackerProtocol, APeerIsWhereItsRequestCameFrom) {
  const auto read = read_announce(kQuery, "\x0a\x00\x00\x01"s);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->endpoint, "\x0a\0\0\x01\x1a\xe1"s);
  EXPECT_TRUE(read->complete);
  EXPECT_EQ(read_announce(kQuery, "\x0a\x00\x00\xc8"s)->site, read->site);
  EXPECT_NE(read_announce(kQuery, "\x0a\x00\x01\x01"s)->site, read->site);
  auto named = kQuery;
  named["site"] = "FRA-1";
  EXPECT_EQ(read_announce(named, Bytes(16, 'v'))->site, "fra-1");
}

TEST(TrackerProtocol, MalformedRequestsAreRefused) {
  for (const auto& [name, value] : {std::pair{"info_hash", "short"},
                                    {"port", "0"},
                                    {"port", "65536"},
                                    {"left", "-1"},
                                    {"left", ""},
                                    {"site", "a b"}}) {
    auto query = kQuery;
    query[name] = value;
    EXPECT_FALSE(read_announce(query, "\x0a\x00\x00\x01"s)) << name << "=" << value;
  }
}

TEST(TrackerProtocol, AnswersAreBencoded) {
  EXPECT_EQ(write_answer({.peers = {"abcdef", Bytes(18, 'x'), "ghijkl"}, .counts = {.complete = 1, .fetching = 2}}),
            "d8:completei1e10:incompletei2e8:intervali30e12:min intervali1e5:peers12:abcdefghijkl"
            "6:peers618:xxxxxxxxxxxxxxxxxxe");
  EXPECT_EQ(write_failure("no"), "d14:failure reason2:noe");
}

}  // namespace
}  // namespace conclave::tracker
