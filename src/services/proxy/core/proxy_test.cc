// A proxy between a scripted master and scripted clients. With the real ones: the profile `proxies` of the simulator.
#include "services/proxy/core/proxy.h"

#include "services/proxy/core/shared_cache.h"
#include "services/proxy/core/testing/world.h"
#include "wire/chubby/datagram.h"

namespace conclave::proxy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// --- leases

TEST_F(ProxyTest, CH_90_CH_93_OneMessageRenewsAllLeasesThatAreDue) {
  link();
  std::vector<Peer> peers(50);
  for (Peer& peer : peers) peer = client();
  std::vector<int> sizes;
  for (int second = 0; second < 8; ++second) {
    EXPECT_THAT(told(peers.back()), IsEmpty()) << "held for two thirds of the lease";
    executor.advance(Duration::seconds(1));
    for (const int size : renew()) sizes.push_back(size);
  }
  EXPECT_THAT(sizes, ElementsAre(50));
  for (Peer& peer : peers) EXPECT_THAT(told(peer), ElementsAre("lease"));
}

TEST_F(ProxyTest, Y1_ALeaseWaitsForTheMasterAndCountsFromTheQuestion) {
  link();
  Peer peer = welcomed();
  keep_alive(peer);
  executor.advance(Duration::seconds(3));
  EXPECT_THAT(told(peer), IsEmpty());
  renew();
  EXPECT_THAT(told(peer), ElementsAre("lease"));
  EXPECT_EQ(peer.lease.held_us(), 0u);
  EXPECT_EQ(peer.lease.lease_us(), static_cast<uint64_t>(kLease.us));
}

TEST_F(ProxyTest, Y1_NoLeaseThatTheMasterRefuses) {
  link();
  Peer refused = welcomed(), other = welcomed();
  keep_alive(refused);
  keep_alive(other);
  renew(refused.id);
  EXPECT_THAT(told(refused), IsEmpty());
  EXPECT_THAT(told(other), ElementsAre("lease"));
}

TEST_F(ProxyTest, ASilentClientIsRenewedOnceMoreAndThenNoLonger) {
  link();
  const Peer peer = client();
  size_t renewed = 0;
  for (int second = 0; second < 40; ++second) {
    executor.advance(Duration::seconds(1));
    renewed += renew().size();
  }
  EXPECT_EQ(renewed, 1u);
}

TEST_F(ProxyTest, Y3_TheMastersFailOverFollowsTheClientsOwnCountAndIsAcknowledgedBehindIt) {
  link();
  Peer peer = welcomed();
  peer.acted_on = 41;
  heard();
  wire::ServerMessage message;
  wire::Notice& notice = *message.mutable_keep_alive()->add_notices();
  notice.set_sequence(3);
  notice.mutable_fail_over();
  tell(peer, message);
  keep_alive(peer);
  EXPECT_THAT(heard(), IsEmpty());
  renew();
  EXPECT_THAT(told(peer), ElementsAre("lease", "42 fail-over"));
  keep_alive(peer);
  EXPECT_THAT(heard(), ElementsAre("1 acknowledges 3"));
}

TEST_F(ProxyTest, CH_98_ALeaseInADatagramOnlyForAGenuineNewRequestAndWithoutNotices) {
  link();
  const Peer peer = caching_client();
  const auto ask = [&](uint64_t number, BytesView password) {
    wire::LeaseRequest request;
    request.set_session(static_cast<int64_t>(peer.id));
    request.set_epoch(kEpoch);
    request.set_number(number);
    network.receive({"10.0.0.1", 50'000}, wire::seal(request, password));
    executor.run();
    renew();
    std::vector<uint64_t> leases;
    for (const auto& [to, bytes] : std::exchange(network.datagrams, {})) {
      leases.push_back(wire::open_answer(bytes).value().message.lease_us());
    }
    return leases;
  };
  EXPECT_THAT(ask(5, "another password"), IsEmpty());
  EXPECT_THAT(ask(1, kPassword), ElementsAre(kLease.us));
  EXPECT_THAT(ask(1, kPassword), IsEmpty());
  drop("/f");
  EXPECT_THAT(ask(2, kPassword), ElementsAre(0));
}

TEST_F(ProxyTest, AKeepAliveThatAcknowledgesTooLittleEndsTheConnection) {
  link();
  Peer peer = caching_client();
  drop("/f");
  renew();
  keep_alive(peer);
  EXPECT_TRUE(peer.pipe->closed);
  EXPECT_THAT(heard(), ElementsAre("1 disconnected"));
}

// --- the cache

TEST_F(ProxyTest, Y2_ANameIsDroppedWhenEveryClientHasDroppedIt) {
  link();
  Peer first = caching_client(), second = caching_client(), bystander = client();
  EXPECT_EQ(proxy->figures().cache_hits, 1u);
  drop("/f");
  EXPECT_THAT(heard(), IsEmpty());
  renew();
  EXPECT_THAT(told(first), ElementsAre("lease", "1 /f"));
  EXPECT_THAT(told(second), ElementsAre("lease", "1 /f"));
  EXPECT_THAT(told(bystander), IsEmpty());
  keep_alive(first);
  read(bystander);
  EXPECT_THAT(heard(), ElementsAre("3 call 2"));
  keep_alive(second);
  EXPECT_THAT(heard(), ElementsAre("dropped /f"));
  drop("/nobody's");
  EXPECT_THAT(heard(), ElementsAre("dropped /nobody's"));
}

TEST_F(ProxyTest, Y2_AClientThatHasGoneCountsUntilTheMasterReleasesIt) {
  link();
  const Peer peer = caching_client();
  hang_up(*peer.pipe);
  drop("/f");
  EXPECT_THAT(heard(), ElementsAre("1 disconnected"));
  release(peer);
  EXPECT_THAT(heard(), ElementsAre("dropped /f"));
}

TEST_F(ProxyTest, ManyClientsGetTheirLeasesInSlices) {
  link();
  std::vector<Peer> peers;
  while (peers.size() < 100) peers.push_back(caching_client());
  executor.jobs().set_slice(Duration::micros(10));
  drop("/f");
  heard();
  const uint64_t before = proxy->figures().leases;
  for (const wire::Renew& asked : std::exchange(renews, {})) {
    wire::FromMaster message;
    message.mutable_renewed()->set_number(asked.number());
    cell.pipe->handler->on_data(wire::frame_of(message));
  }
  executor.run_turn();
  EXPECT_LT(proxy->figures().leases - before, 30u);
  executor.run();
  for (Peer& peer : peers) EXPECT_THAT(told(peer), ElementsAre("lease", "1 /f"));
}

TEST_F(ProxyTest, TheUnreadAnswersOfAllClientsHaveOneLimit) {
  link({.buffers = {.unsent_bytes_max = 1000}});
  Peer healthy = caching_client(), stalled = caching_client();
  stalled.pipe->stuck = true;
  while (stalled.pipe->unsent < 2000) read(stalled);
  executor.advance(Duration::millis(300));
  EXPECT_TRUE(stalled.pipe->closed);
  EXPECT_FALSE(healthy.pipe->closed);
}

TEST_F(ProxyTest, AReleasedClientCachesNothingMore) {
  link();
  Peer peer = caching_client();
  release(peer);
  read(peer);
  EXPECT_THAT(told(peer), IsEmpty());
  EXPECT_TRUE(peer.pipe->closed);
}

TEST_F(ProxyTest, ReadsThatMissTogetherCostTheMasterOne) {
  link();
  Peer first = client(), second = client(), third = client();
  for (Peer* peer : {&first, &second, &third}) read(*peer);
  EXPECT_THAT(heard(), ElementsAre("1 call 2"));
  answer_read(first, "one");
  for (Peer* peer : {&first, &second, &third}) EXPECT_THAT(told(*peer), ElementsAre("one"));
}

TEST_F(ProxyTest, AReadWaitsNeitherForAClientThatHasGoneNorForLong) {
  link();
  Peer first = client(), second = client(), third = client();
  read(first);
  read(second);
  hang_up(*first.pipe);
  EXPECT_THAT(heard(), ElementsAre("1 call 2", "1 disconnected", "2 call 2"));
  read(second);
  read(third);
  EXPECT_THAT(heard(), ElementsAre("2 call 3"));
  executor.advance(Duration::millis(1'200));
  EXPECT_THAT(heard(), ElementsAre("3 call 2"));
}

TEST_F(ProxyTest, C1_OnlyAnIdentityThatTheMasterLetReadIsAnsweredFromTheCache) {
  link();
  Peer jane = client("sasl:jane"), jane_again = client("sasl:jane"), joe = client("sasl:joe");
  read(jane);
  read(joe);
  answer_read(jane, "secret", "sasl:jane");
  read(jane_again);
  EXPECT_THAT(told(jane_again), ElementsAre("secret"));
  EXPECT_THAT(told(joe), IsEmpty());
  EXPECT_THAT(heard(), ElementsAre("1 call 2", "3 call 2"));
}

TEST_F(ProxyTest, TheMasterAnswersForAHandleThatIsClosedOrOfAFormerNode) {
  link();
  Peer closing = caching_client(), former = client("ip:10.0.0.1", kInstance - 1);
  wire::Call close;
  close.mutable_close()->set_handle(1);
  call(closing, close);
  wire::ServerMessage closed;
  closed.mutable_reply()->set_number(closing.calls);
  tell(closing, closed);
  read(closing);
  read(former);
  EXPECT_THAT(heard(), ElementsAre("1 call 3", "1 call 4", "2 call 2"));
}

TEST_F(ProxyTest, C2_ReadsAndOtherCallsOfAClientKeepTheirOrder) {
  link();
  Peer first = client(), second = client();
  read(first);
  read(second);
  wire::Call write;
  write.mutable_set_contents()->set_handle(1);
  call(second, write);
  answer_read(first, "one");
  read(second);
  EXPECT_THAT(heard(), ElementsAre("1 call 2", "2 call 2", "2 call 3", "2 call 4"));
}

TEST(SharedCache, TheNodeUsedLongestAgoMakesRoom) {
  SharedCache cache(3'500);
  const Bytes contents(1'000, 'x'), too_large(4'000, 'x');
  for (const char* path : {"/a", "/b"}) cache.keep(path, {}, &contents, "");
  EXPECT_NE(cache.find("/a", {}), nullptr);
  cache.keep("/c", {}, &contents, "");
  cache.keep("/d", {}, &too_large, "");
  for (const char* path : {"/b", "/d"}) EXPECT_EQ(cache.find(path, {}), nullptr) << path;
  for (const char* path : {"/a", "/c"}) {
    EXPECT_NE(cache.find(path, {}), nullptr) << path;
    cache.drop(path);
  }
  EXPECT_EQ(cache.bytes(), 0u);
}

// --- the link

TEST_F(ProxyTest, ClientsAndCacheGoWithTheLinkAndNewClientsWaitForTheNextOne) {
  link();
  Peer former = caching_client();
  hang_up(*cell.pipe);
  read(former);
  EXPECT_THAT(told(former), IsEmpty());
  const Peer waiting = greeting();
  link();
  EXPECT_THAT(told(former), ElementsAre(HasSubstr("lost its connection to the master")));
  EXPECT_THAT(heard(), ElementsAre("accepted 10.0.0.1", "1 hello"));
  EXPECT_EQ(proxy->cache_bytes(), 0u);
}

TEST_F(ProxyTest, ClientsOfTheFormerLinkAreSentOnAtThePaceAtWhichClientsComeBack) {
  link();
  std::vector<Peer> former(250);
  for (Peer& peer : former) peer = welcomed();
  const auto sent_on = [&] { return std::ranges::count_if(former, [](const Peer& one) { return one.pipe->closed; }); };
  hang_up(*cell.pipe);
  link();
  EXPECT_EQ(sent_on(), 100);
  last_id = 0;
  welcomed();
  EXPECT_EQ(sent_on(), 101);
  executor.advance(Duration::millis(200));
  EXPECT_EQ(sent_on(), 250);
}

TEST_F(ProxyTest, ClientsThatStayAreResumedOnTheirConnectionsAsFastAsTheMasterAnswers) {
  clients_stay = true;
  link();
  std::vector<Peer> peers(200);
  for (Peer& peer : peers) peer = client();
  hang_up(*cell.pipe);
  for (Peer& peer : peers) {
    ASSERT_THAT(told(peer), ElementsAre("again"));
    read(peer);  // It was on its way.
    say_hello(peer);
  }
  hang_up(*peers[150].pipe);
  peers.erase(peers.begin() + 150);
  executor.advance(Duration::millis(1'900));
  last_id = 0;
  link();
  const auto hellos = [&] { return std::ranges::count(heard(), "accepted 10.0.0.1"); };
  EXPECT_EQ(hellos(), 64);
  welcome(peers[0]);
  EXPECT_EQ(hellos(), 2) << "the window grows while the master is prompt";
  executor.advance(Duration::millis(500));
  for (size_t i = 1; i < 64; ++i) welcome(peers[i]);
  EXPECT_LT(hellos(), 64) << "the window shrinks while the master is slow";
  for (size_t i = 64; i < peers.size(); ++i) welcome(peers[i]);
  EXPECT_EQ(proxy->figures().sessions, 200 + 199);
  EXPECT_EQ(proxy->figures().turned_away, 0);
  keep_alive(peers.back());
  renew();
  EXPECT_THAT(told(peers.back()), ElementsAre("lease"));
}

TEST_F(ProxyTest, TheWindowOfHandshakesGrowsWithAMasterThatIsFarAwayButNotBusy) {
  link();
  std::vector<Peer> peers(500);
  for (Peer& peer : peers) peer = greeting();
  for (const int64_t window : {64, 128, 256}) {
    ASSERT_EQ(std::ranges::count(heard(), "accepted 10.0.0.1"), window);
    executor.advance(Duration::millis(300));
    for (int64_t i = 0; i < window; ++i) welcome(peers[last_id]);
  }
}

TEST_F(ProxyTest, WithANewMasterLongLeasesWaitForTheClientsBeforeThemForAtMostHalfALease) {
  clients_stay = true;
  lease_of_clients = kLease + Duration::millis(2);
  link();
  std::vector<Peer> peers = clients(100);
  hang_up(*cell.pipe);
  return_to_next_link(peers, epoch + 1);
  const auto hellos = [&] { return std::ranges::count(heard(), "accepted 10.0.0.1"); };
  ASSERT_EQ(hellos(), 64);
  for (size_t i = 0; i < 64; ++i) welcome(peers[i]);
  EXPECT_EQ(hellos(), 0);
  keep_alive(peers[7]);
  EXPECT_EQ(hellos(), 2);
  const Peer moved = greeting();
  EXPECT_EQ(hellos(), 1) << "a client that comes from elsewhere may have little time left";
  executor.advance(Duration::millis(4'800));
  EXPECT_EQ(hellos(), 0);
  renew();
  executor.advance(Duration::millis(400));
  EXPECT_EQ(hellos(), 32) << "the window has forgotten the silent ones, and has shrunk";
  for (size_t i = 0; i < 35; ++i) welcome(peers[i]);
  executor.advance(Duration::millis(700));
  EXPECT_EQ(hellos(), 0);
  executor.advance(Duration::millis(200));
  EXPECT_EQ(hellos(), 2);
}

TEST_F(ProxyTest, TheTimeForWhichTheFormerMasterWasSilentCountsAsWaiting) {
  clients_stay = true;
  lease_of_clients = kLease + Duration::millis(2);
  link();
  std::vector<Peer> peers = clients(100);
  executor.advance(Duration::millis(5'100));
  ASSERT_FALSE(proxy->linked());
  return_to_next_link(peers, epoch + 1);
  for (size_t i = 0; i < 64; ++i) welcome(peers[i]);
  EXPECT_EQ(std::ranges::count(heard(), "accepted 10.0.0.1"), 64);
  executor.advance(Duration::seconds(1));
  EXPECT_EQ(std::ranges::count(heard(), "accepted 10.0.0.1"), 36);
}

TEST_F(ProxyTest, UsualLeasesNeverWaitForOtherClientsAndNoLeaseDoesUnderTheSameMaster) {
  clients_stay = true;
  for (const bool is_same_master : {false, true}) {
    lease_of_clients = is_same_master ? kLease * 2 : kLease;
    proxy.reset();
    last_id = 0;
    link();
    std::vector<Peer> peers = clients(100);
    hang_up(*cell.pipe);
    return_to_next_link(peers, is_same_master ? epoch : epoch + 1);
    for (size_t i = 0; i < 64; ++i) welcome(peers[i]);
    EXPECT_EQ(std::ranges::count(heard(), "accepted 10.0.0.1"), 100) << is_same_master;
  }
}

TEST_F(ProxyTest, AClientThatStaysIsSentOnAfterAThirdOfItsLeaseWithoutAMaster) {
  clients_stay = true;
  link();
  Peer peer = client();
  hang_up(*cell.pipe);
  say_hello(peer);
  executor.advance(kLease / 3 - Duration::millis(200));
  EXPECT_THAT(told(peer), ElementsAre("again"));
  executor.advance(Duration::millis(400));
  EXPECT_THAT(told(peer), ElementsAre(HasSubstr("not connected to a master")));
}

TEST_F(ProxyTest, ASilentMasterIsGivenUpAndClientsAreToldWhy) {
  link();
  Peer peer = client();
  executor.advance(Duration::seconds(7));
  EXPECT_THAT(told(peer), ElementsAre(HasSubstr("lost its connection to the master")));
  executor.advance(Duration::seconds(2));
  Peer next = greeting();
  EXPECT_THAT(told(next), ElementsAre(HasSubstr("one:2190: the proxy's handshake with the server timed out")));
}

TEST_F(ProxyTest, ClientsAreSentToAMasterThatDoesNotRelay) {
  start();
  wire::ServerMessage message;
  message.mutable_elsewhere()->set_master_host("two");
  message.mutable_elsewhere()->set_master_port(2190);
  give(*cell.pipe, message);
  executor.advance(Duration());
  message.mutable_session_over()->set_reason("credentials of a scheme that is not known, or malformed");
  give(*cell.pipe, message);
  Peer peer = greeting();
  EXPECT_THAT(told(peer), ElementsAre(testing::AllOf(HasSubstr("elsewhere 'two'"), HasSubstr("earlier release"))));
  executor.advance(Duration::seconds(2));
  EXPECT_EQ(cell.dialled.size(), 3u);
  link();
}

TEST_F(ProxyTest, ClientsAreNotSentToAnotherCell) {
  start();
  wire::ServerMessage message;
  message.mutable_session_over()->set_reason("this is the cell other");
  give(*cell.pipe, message);
  executor.advance(Duration::millis(1'600));
  Peer peer = greeting();
  EXPECT_THAT(told(peer), ElementsAre(testing::AllOf(HasSubstr("elsewhere ''"), HasSubstr("the cell other"))));
}

TEST_F(ProxyTest, ConnectionsAreLimitedInNumberInSilenceAndInWhatTheyLeaveUnread) {
  Settings settings;
  settings.connections_max = 2;
  settings.unsent_bytes_max = 10;
  settings.hello_timeout = Duration::seconds(1);
  link(settings);
  Peer deaf = caching_client();
  const auto silent = network.connect({"10.0.0.2", 40'000});
  Peer third = greeting();
  EXPECT_THAT(told(third), ElementsAre(HasSubstr("limit reached")));
  deaf.pipe->stuck = true;
  read(deaf);
  read(deaf);
  EXPECT_TRUE(deaf.pipe->closed);
  EXPECT_FALSE(silent->closed);
  executor.advance(Duration::millis(1'100));
  EXPECT_TRUE(silent->closed);
}

TEST_F(ProxyTest, AShortLeaseMakesTheProxyLeaveASilentMasterSooner) {
  link();
  Peer peer = greeting();
  peer.id = ++last_id;
  wire::ServerMessage message;
  message.mutable_welcome()->set_lease_ms(3'000);
  tell(peer, message);
  executor.advance(Duration::millis(450));
  EXPECT_TRUE(proxy->linked());
  executor.advance(Duration::millis(250));
  EXPECT_FALSE(proxy->linked());
}

TEST_F(ProxyTest, AStrictKeepAliveRenewsTheSessionFirstAndIsHeldAfterwards) {
  link();
  Peer peer = welcomed();
  keep_alive(peer, /*strict=*/true);
  renew();
  EXPECT_THAT(told(peer), ElementsAre("lease"));
  keep_alive(peer, /*strict=*/true);
  executor.advance(kLease / 24);
  EXPECT_THAT(renew(), ElementsAre(1));
  EXPECT_THAT(told(peer), IsEmpty());
  executor.advance(kLease / 4 - kLease / 24);
  EXPECT_THAT(renew(), IsEmpty());
  EXPECT_THAT(told(peer), ElementsAre("lease"));
  EXPECT_TRUE(peer.lease.strict());
  EXPECT_LE(peer.lease.held_us(), static_cast<uint64_t>(kLease.us / 24));
}

}  // namespace
}  // namespace conclave::proxy
