// Whole ensembles of members on machines that lose their power, in virtual time: who leads changes, and no acknowledged
// write is lost.
#include "services/ensemble/core/member.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "services/ensemble/core/apache_disk.h"
#include "sim/world/world.h"
#include "state/tree/path.h"
#include "wire/apache/session.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::member_test {
namespace {

constexpr uint16_t kQuorum = 2888, kElection = 3888;
constexpr uint32_t kObserver = 4;

struct Process {
  Process(const env::World& world, const MemberSettings& settings, bool keeps)
      : disk(world.journal_worker, world.snapshot_worker, world.files, world.journal_files),
        member(world, settings, keeps ? &disk : nullptr) {
    EXPECT_TRUE(member.start([](const Error& error) { ADD_FAILURE() << error.message; }));
  }
  ApacheDisk disk;
  Member member;
};

class MemberTest : public ::testing::Test {
 protected:
  void build(uint64_t seed) {
    world.emplace(seed);
    for (uint32_t number = 1; number <= 3; ++number) {
      env::Files& files = host(number).env().files;
      ASSERT_TRUE(files.make_directory("version-2"));
      const auto file = files.open("version-2/snapshot.0", env::Files::Open::create_new);
      ASSERT_TRUE((*file)->write_and_sync(0, wire::apache::recording("f01-snapshot.0")));
      ASSERT_TRUE(files.sync_directory("version-2"));
      ASSERT_TRUE(files.sync_directory(""));
      boot(number);
    }
  }
  static wire::zookeeper::ServerLine line(uint32_t number, bool observer = false) {
    return {.id = number,
            .peers = {{sim::World::address(number, kQuorum).host, kQuorum}},
            .election_port = kElection,
            .observer = observer};
  }
  // `keeps`: it has a disk. `more`: what only its own list has.
  void boot(uint32_t number, bool keeps, const std::optional<wire::zookeeper::ServerLine>& more = {}) {
    MemberSettings settings{.self = number,
                            .servers = {},
                            .election_listen = {{.host = "", .port = kElection}},
                            .election_addresses = {sim::World::address(number, kElection)},
                            .quorum_listen = {{.host = "", .port = kQuorum}},
                            .takes_servers = true,
                            .tick = Duration::millis(200)};
    for (uint32_t other = 1; other <= 3; ++other) settings.servers.members.servers.push_back(line(other));
    if (more) settings.servers.members.servers.push_back(*more);
    host(number).boot(
        [settings, keeps](const env::World& env) { return std::make_shared<Process>(env, settings, keeps); });
  }
  void boot(uint32_t number) { boot(number, number != kObserver); }
  sim::Host& host(uint32_t number) { return world->host(number); }
  Member& member(uint32_t number) { return host(number).process<Process>().member; }
  bool serves(uint32_t number) { return host(number).running() && member(number).serving(); }
  bool all_serve() { return serves(1) && serves(2) && serves(3); }
  bool run_until(const std::function<bool()>& reached) { return world->run_until(reached, Duration::seconds(60)); }
  uint32_t leader() {
    for (uint32_t number = 1; number <= 4; ++number) {
      if (serves(number) && member(number).status().standing == replica::Standing::master) return number;
    }
    return 0;
  }

  // The answer to a request at this member.
  state::Code ask(uint32_t number, state::Request request) {
    std::optional<state::Code> code;
    member(number).submit(std::move(request), [&](const replica::Reply& reply) { code = reply.outcome.code; });
    EXPECT_TRUE(run_until([&] { return code.has_value(); }));
    return code.value_or(state::Code::system_error);
  }
  static state::Request create(std::string path, SessionId session = {}) {
    const auto kind = session == SessionId() ? state::NodeKind::persistent : state::NodeKind::ephemeral;
    return {.session = session,
            .identities = state::super_identities(),
            .body = state::CreateRequest{.path = std::move(path),
                                         .data = "x",
                                         .acl = {{state::kAllPermissions, "world", "anyone"}},
                                         .kind = kind},
            .guard = {},
            .call = {}};
  }

  std::optional<sim::World> world;
};

TEST_F(MemberTest, OneLeadsAndAllHaveTheSame) {
  build(1);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  EXPECT_EQ(leader(), 3u) << "with equal histories the largest number";
  for (uint32_t number = 1; number <= 3; ++number) {
    EXPECT_EQ(ask(number, create("/from-" + std::to_string(number))), state::Code::ok);
    EXPECT_EQ(ask(number, create("/from-1")), state::Code::node_exists);
  }
  ASSERT_TRUE(run_until([&] { return member(1).state().digest() == member(3).state().digest(); }));
  ASSERT_TRUE(run_until([&] { return member(2).state().digest() == member(3).state().digest(); }));
  EXPECT_TRUE(member(2).state().exists("/from-3"));
  bool synced = false;
  member(1).sync([&](const replica::Reply&) { synced = true; });
  EXPECT_TRUE(run_until([&] { return synced; }));

  for (int i = 0; i < 128; ++i) ASSERT_EQ(ask(1, create("/more-" + std::to_string(i))), state::Code::ok);
  std::set<std::pair<uint64_t, uint64_t>> digests;
  for (uint32_t number = 1; number <= 3; ++number) {
    ASSERT_TRUE(run_until([&] { return !member(number).digests().empty(); }));
    digests.emplace(member(number).digests().back().zxid.value, member(number).digests().back().digest);
  }
  EXPECT_EQ(digests.size(), 1u);
}

TEST_F(MemberTest, AnObserverComesAndGoes) {
  build(2);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  ASSERT_EQ(ask(1, create("/before")), state::Code::ok);
  for (int time = 0; time < 2; ++time) {
    boot(kObserver);
    ASSERT_TRUE(run_until([&] { return serves(kObserver); }));
    EXPECT_TRUE(member(kObserver).state().exists("/before"));
    EXPECT_EQ(ask(kObserver, create("/through-it-" + std::to_string(time))), state::Code::ok);
    host(kObserver).crash();
    world->run_for(Duration::millis(10));
  }
}

TEST_F(MemberTest, SessionsLiveAsLongAsTheirClients) {
  build(3);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  for (const uint32_t number : {1u, 3u}) {  // a follower, the leader
    const SessionId session = member(number).new_session_id();
    const state::CreateSessionRequest opening{
        .id = session, .password = wire::apache::session_password(session), .timeout_ms = 2'000};
    const state::Request open{.session = session, .identities = {}, .body = opening, .guard = {}, .call = {}};
    ASSERT_EQ(ask(number, open), state::Code::ok);
    const std::string path = "/held-" + std::to_string(number);
    ASSERT_EQ(ask(number, create(path, session)), state::Code::ok);
    for (int i = 0; i < 50; ++i) {
      member(number).touch(session);
      world->run_for(Duration::millis(100));
    }
    EXPECT_TRUE(member(2).state().exists(path));

    // Its client goes to another server, and then for good.
    const state::Request resume{.session = session,
                                .identities = {},
                                .body = state::ResumeSessionRequest{.password = opening.password, .timeout_ms = 2'000},
                                .guard = {},
                                .call = {}};
    EXPECT_EQ(ask(2, resume), state::Code::ok);
    EXPECT_EQ(ask(number, create("/late", session)), state::Code::session_moved);
    EXPECT_TRUE(run_until([&] { return !member(2).state().exists(path); }));
    EXPECT_EQ(ask(2, resume), state::Code::session_expired);
  }
}

// What a server sent for a client before that went elsewhere is older than what the client asked for there, also when
// that server is gone.
TEST_F(MemberTest, WhatComesLateOfAClientThatMovedIsRefused) {
  build(4);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  ASSERT_EQ(leader(), 3u);
  const SessionId session = member(1).new_session_id();
  const Bytes password = wire::apache::session_password(session);
  const auto ask_for = [&](uint32_t number, state::RequestBody body) {
    return ask(number, {.session = session, .identities = {}, .body = std::move(body), .guard = {}, .call = {}});
  };
  ASSERT_EQ(ask_for(1, state::CreateSessionRequest{.id = session, .password = password, .timeout_ms = 20'000}),
            state::Code::ok);
  ASSERT_EQ(ask_for(2, state::ResumeSessionRequest{.password = password, .timeout_ms = 20'000}), state::Code::ok);
  host(2).crash();
  world->run_for(Duration::seconds(2));
  EXPECT_EQ(ask(1, create("/late", session)), state::Code::session_moved);
}

// Lists from files are changed in one server after the other: nobody goes back to that of a leader who has the old one.
TEST_F(MemberTest, EachServerGoesByItsOwnList) {
  build(5);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  host(1).crash();
  world->run_for(Duration::millis(10));
  boot(1, /*keeps=*/true, line(5, /*observer=*/true));
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  EXPECT_EQ(member(1).status().peers.size(), 4u);
}

TEST_F(MemberTest, ServersAreAddedAndRemovedWhileOursLead) {
  build(7);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  boot(4, /*keeps=*/true, line(4));
  ASSERT_TRUE(run_until([&] { return serves(4); }));
  const auto change = [&](uint32_t at, state::ReconfigRequest request) {
    return ask(
        at,
        {.session = {}, .identities = state::super_identities(), .body = std::move(request), .guard = {}, .call = {}});
  };
  const std::string host_of_4 = sim::World::address(4, kQuorum).host;
  const state::ReconfigRequest add{.joining = {{.id = ReplicaId(4),
                                                .voter = true,
                                                .address = {.peers = {{host_of_4, kQuorum}},
                                                            .election_port = kElection,
                                                            .client = state::HostPort{host_of_4, 2181}}}}};
  ASSERT_EQ(change(1, add), state::Code::ok);
  for (uint32_t number = 1; number <= 4; ++number) {
    EXPECT_TRUE(run_until([&] { return member(number).status().peers.size() == 4; })) << number;
  }
  host(2).crash();  // it comes back with the old list
  ASSERT_EQ(ask(1, create("/by-three-of-four")), state::Code::ok);
  host(2).restart();
  ASSERT_TRUE(run_until([&] { return serves(2); }));
  EXPECT_EQ(member(2).status().peers.size(), 4u);

  const uint32_t last = leader();
  const uint32_t asked = last == 1 ? 2 : 1;
  ASSERT_EQ(change(asked, {.leaving = {ReplicaId(static_cast<uint8_t>(last))}}), state::Code::ok);
  EXPECT_TRUE(serves(asked)) << "otherwise its client would not get the answer";
  ASSERT_TRUE(run_until([&] { return leader() != 0 && leader() != last; })) << "who is left out leads no more";
  const uint32_t now = leader();
  EXPECT_EQ(ask(now, create("/behind-it")), state::Code::ok);
  EXPECT_EQ(member(now).status().peers.size(), 3u);
  EXPECT_TRUE(run_until([&] { return serves(last) && member(last).state().exists("/behind-it"); }))
      << "it goes on as an observer";
}

TEST_F(MemberTest, WhoKeepsNothingMakesNoMajority) {
  build(6);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  host(2).crash();
  world->run_for(Duration::millis(10));
  boot(2, /*keeps=*/false);
  ASSERT_TRUE(run_until([&] { return all_serve(); }));
  host(1).crash();
  world->run_for(Duration::seconds(3));
  EXPECT_FALSE(serves(3));
}

// Machines lose their power at any moment, also in the middle of writing, and come back with what was synced.
TEST_F(MemberTest, NoAcknowledgedWriteIsLost) {
  uint64_t leaders = 0, written = 0;
  for (uint64_t seed = 1; seed <= 15; ++seed) {
    SCOPED_TRACE(seed);
    build(seed);
    ASSERT_TRUE(run_until([&] { return all_serve(); }));
    Random& random = world->random();
    std::set<std::string> acknowledged;
    uint32_t last_leader = leader();
    for (int round = 0; round < 60; ++round) {
      for (uint32_t number = 1; number <= 3; ++number) {
        if (!serves(number)) continue;
        for (uint64_t i = 0; i < random.below(4); ++i) {
          const std::string path = "/w" + std::to_string(written++);
          member(number).submit(create(path), [&acknowledged, path](const replica::Reply& reply) {
            if (reply.outcome.code == state::Code::ok) acknowledged.insert(path);
          });
        }
      }
      const auto victim = static_cast<uint32_t>(random.between(1, 3));
      if (random.chance(1, 6) && host(victim).running()) {
        host(victim).crash_at_disk_operation(random.between(1, 20));
      }
      if (random.chance(1, 10) && host(victim).running()) host(victim).crash();
      world->run_for(Duration::millis(static_cast<int64_t>(random.below(400))));
      for (uint32_t number = 1; number <= 3; ++number) {
        if (!host(number).running() && random.chance(1, 3)) host(number).restart();
      }
      if (const uint32_t now = leader(); now != 0 && now != last_leader) {
        last_leader = now;
        ++leaders;
      }
    }
    for (uint32_t number = 1; number <= 3; ++number) {
      host(number).end_faults();
      if (!host(number).running()) host(number).restart();
    }
    ASSERT_TRUE(run_until([&] { return all_serve(); }));
    ASSERT_EQ(ask(1, create("/end")), state::Code::ok);
    ASSERT_TRUE(run_until([&] {
      return member(1).state().digest() == member(2).state().digest() &&
             member(2).state().digest() == member(3).state().digest();
    }));
    for (const std::string& path : acknowledged) EXPECT_TRUE(member(1).state().exists(path)) << path;
  }
  EXPECT_GT(leaders, 15u);
  EXPECT_GT(written, 1'000u);
}

}  // namespace
}  // namespace conclave::ensemble::member_test
