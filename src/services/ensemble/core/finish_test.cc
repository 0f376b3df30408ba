// Whole ensembles become cells under load, in virtual time, while machines lose their power at random moments.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/migrate/core/fence.h"
#include "admin/migrate/core/make_state.h"
#include "base/random.h"
#include "base/server_number.h"
#include "services/ensemble/core/apache_disk.h"
#include "services/ensemble/core/finish/first_state.h"
#include "services/ensemble/core/herald.h"
#include "services/ensemble/core/member.h"
#include "sim/world/world.h"
#include "wire/apache/session.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::finish_test {
namespace {

using testing::HasSubstr;
using wire::zookeeper::FinishAction;
using wire::zookeeper::FinishStage;

constexpr uint16_t kQuorum = 2888, kElection = 3888;

struct Founded {
  FinishPlan plan;
  std::unique_ptr<state::Service> state;
};

// As `conclave migrate join` does, it runs a member until the fence says that it is a replica.
struct Process {
  Process(const env::World& env, MemberSettings given, std::optional<Founded>* result)
      : world(env), settings(std::move(given)), founded(result) {
    if (const auto fence = *migrate::read_fence(world.journal_files); fence && fence->is_cell) {
      become_replica(*decode_finish_plan(fence->transaction));
      return;
    }
    member.emplace(world, settings, &disk);
    member->on_finish(
        {.pause = [this](bool pause) { is_paused = pause; },
         .finished = [this](const FinishPlan& plan) { world.executor.post([this, plan] { become_replica(plan); }); }});
    EXPECT_TRUE(member->start([](const Error& error) { ADD_FAILURE() << error.message; }));
  }

  void become_replica(const FinishPlan& plan) {
    const auto in_memory = member ? member->take_tree() : nullptr;
    member.reset();
    auto from_files = std::make_unique<state::Service>();
    const auto files = migrate::read_apache_state(world.files, world.journal_files, {});
    ASSERT_TRUE(files && make_state(*files, replica_id_of(settings.self), *from_files));
    ASSERT_TRUE(is_continued_by(*from_files, plan)) << "C1";
    begin_cell(*from_files, plan);
    if (in_memory && is_continued_by(*in_memory, plan)) {
      begin_cell(*in_memory, plan);
      EXPECT_EQ(in_memory->digest(), from_files->digest());
    }
    *founded = {plan, std::move(from_files)};
    ASSERT_TRUE(migrate::write_fence(world.journal_files, {.is_cell = true, .transaction = encode(plan)}));
    herald.emplace(world.executor, world.network, election_port_settings(settings), encode(plan));
    EXPECT_TRUE(herald->listen());
  }

  env::World world;
  MemberSettings settings;
  std::optional<Founded>* founded;
  ApacheDisk disk{world.journal_worker, world.snapshot_worker, world.files, world.journal_files};
  std::optional<Member> member;
  std::optional<Herald> herald;
  bool is_paused = false;
};

class Ensemble {
 public:
  Ensemble(uint64_t seed, uint32_t size) : world(seed), size_(size) {
    for (uint32_t number = 1; number <= size; ++number) {
      env::Files& files = world.host(number).env().files;
      EXPECT_TRUE(files.make_directory("version-2"));
      const auto file = files.open("version-2/snapshot.0", env::Files::Open::create_new);
      EXPECT_TRUE((*file)->write_and_sync(0, wire::apache::recording("f01-snapshot.0")));
      EXPECT_TRUE(files.sync_directory("version-2") && files.sync_directory(""));
      boot(number);
    }
    EXPECT_TRUE(run_until([this] { return count([this](uint32_t number) { return accepts(number); }) == size_; }));
  }

  void boot(uint32_t number) {
    MemberSettings settings{.self = number,
                            .servers = {},
                            .election_listen = {{.host = "", .port = kElection}},
                            .election_addresses = {sim::World::address(number, kElection)},
                            .quorum_listen = {{.host = "", .port = kQuorum}},
                            .tick = Duration::millis(200),
                            .finishes_unasked = unasked.contains(number)};
    for (uint32_t other = 1; other <= size_; ++other) {
      settings.servers.members.servers.push_back(
          {.id = other, .peers = {{sim::World::address(other, kQuorum).host, kQuorum}}, .election_port = kElection});
    }
    settings.check_as_replica = [this, number](const auto&, const auto&, Readiness* readiness) {
      if (problems.contains(number)) readiness->problems = {problems[number]};
    };
    world.host(number).boot([settings, result = &founded[number]](const env::World& env) {
      return std::make_shared<Process>(env, settings, result);
    });
  }
  void reboot(uint32_t number) {
    world.host(number).crash(sim::Crash::power_cut);
    world.run_for(Duration::millis(1));
    boot(number);
  }
  Process& process(uint32_t number) { return world.host(number).process<Process>(); }
  bool serves(uint32_t number) {
    return world.host(number).running() && process(number).member && process(number).member->serving();
  }
  bool accepts(uint32_t number) { return serves(number) && !process(number).is_paused; }
  uint32_t count(const std::function<bool(uint32_t)>& holds) const {
    uint32_t found = 0;
    for (uint32_t number = 1; number <= size_; ++number) found += holds(number) ? 1 : 0;
    return found;
  }
  uint32_t replicas() {
    return count([this](uint32_t number) { return founded[number].has_value(); });
  }
  bool run_until(const std::function<bool()>& reached) { return world.run_until(reached, Duration::seconds(60)); }

  // Only the leader acts on it.
  wire::zookeeper::FinishStatus request(FinishAction action) {
    wire::zookeeper::FinishStatus of_leader;
    for (uint32_t number = 1; number <= size_; ++number) {
      const auto status = serves(number) ? process(number).member->request_finish(action) : of_leader;
      if (status.stage != FinishStage::follower) of_leader = status;
    }
    return of_leader;
  }
  wire::zookeeper::FinishStatus result_of(FinishAction action) {
    request(action);
    EXPECT_TRUE(run_until([this] { return request(FinishAction::status).stage != FinishStage::working; }));
    return request(FinishAction::status);
  }
  void write(uint32_t number) {
    if (!accepts(number)) return;
    const std::string path = "/" + std::to_string(++sent);
    const state::CreateRequest create{.path = path, .data = "x", .acl = {{state::kAllPermissions, "world", "anyone"}}};
    process(number).member->submit({.identities = state::super_identities(), .body = create},
                                   [this, path](const replica::Reply& reply) {
                                     if (reply.outcome.code == state::Code::ok) acknowledged.push_back(path);
                                   });
  }
  SessionId open_session(uint32_t number) {
    const SessionId id = process(number).member->new_session_id();
    bool is_open = false;
    const state::CreateSessionRequest open{
        .id = id, .password = wire::apache::session_password(id), .timeout_ms = 600'000};
    process(number).member->submit({.session = id, .body = open}, [&](const replica::Reply&) { is_open = true; });
    EXPECT_TRUE(run_until([&] { return is_open; }));
    return id;
  }
  void expect_one_cell() {
    ASSERT_EQ(replicas(), size_);
    for (const auto& [number, one] : founded) {
      EXPECT_TRUE(one->plan == founded[1]->plan) << number;
      EXPECT_EQ(one->state->digest(), founded[1]->state->digest()) << number;
    }
    for (const std::string& path : acknowledged) EXPECT_TRUE(founded[1]->state->exists(path)) << path;
  }

  std::map<uint32_t, std::optional<Founded>> founded;
  std::map<uint32_t, std::string> problems;
  std::set<uint32_t> unasked;
  std::vector<std::string> acknowledged;
  size_t sent = 0;
  sim::World world;

 private:
  const uint32_t size_;
};

TEST(FinishTest, EveryRequestIsAnsweredAndSessionsStayWithTheirServers) {
  Ensemble ensemble(1, 3);
  const std::vector<SessionId> sessions = {ensemble.open_session(1), ensemble.open_session(2),
                                           ensemble.open_session(3)};
  ensemble.request(FinishAction::finish);
  for (uint32_t turn = 0; turn < 100'000 && ensemble.replicas() < 3; ++turn) {
    ensemble.write(turn % 3 + 1);
    ensemble.world.run_for(Duration::micros(100));
  }
  ensemble.expect_one_cell();
  EXPECT_GT(ensemble.sent, 0u);
  EXPECT_EQ(ensemble.acknowledged.size(), ensemble.sent);
  for (uint8_t number = 1; number <= 3; ++number) {
    EXPECT_EQ(ensemble.founded[1]->state->session(sessions[number - 1])->owner, ReplicaId(number));
  }
}

TEST(FinishTest, ACheckOrARefusalChangesNothing) {
  Ensemble ensemble(2, 3);
  EXPECT_EQ(ensemble.result_of(FinishAction::check).stage, FinishStage::ready);
  ensemble.problems[1] = "no room";
  EXPECT_EQ(ensemble.result_of(FinishAction::finish).problems, "server 1: no room");
  ensemble.problems.clear();
  ensemble.world.host(1).crash();
  ensemble.world.run_for(Duration::seconds(2));
  EXPECT_THAT(ensemble.result_of(FinishAction::finish).problems, HasSubstr("server 1 is not in sync"));
  EXPECT_EQ(ensemble.replicas(), 0u);
  EXPECT_TRUE(ensemble.accepts(2) && ensemble.accepts(3));
}

TEST(FinishTest, ServersResumeIfOneFailsDuringThePause) {
  Ensemble ensemble(3, 3);
  ensemble.request(FinishAction::finish);
  ASSERT_TRUE(ensemble.run_until([&] { return ensemble.process(3).is_paused; }));
  ensemble.world.host(1).crash();
  EXPECT_TRUE(ensemble.run_until([&] { return ensemble.accepts(3) && ensemble.accepts(2); }));
  EXPECT_EQ(ensemble.request(FinishAction::status).stage, FinishStage::refused);
}

TEST(FinishTest, ItIsAutomaticOnlyIfAllServersAgree) {
  Ensemble ensemble(4, 3);
  ensemble.unasked = {2, 3};
  for (const uint32_t number : {1u, 2u, 3u}) ensemble.reboot(number);
  ensemble.world.run_for(Duration::seconds(20));
  EXPECT_EQ(ensemble.replicas(), 0u);
  ensemble.unasked.insert(1);
  ensemble.reboot(1);
  ensemble.run_until([&] { return ensemble.replicas() == 3; });
  ensemble.expect_one_cell();
}

TEST(FinishTest, PowerCutsLeaveOneCellWithEveryWrite) {
  size_t plans_dropped = 0, learned_late = 0;
  for (uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    const uint32_t size = seed % 3 == 0 ? 5 : 3;
    Ensemble ensemble(seed, size);
    Random random(seed);
    const auto any = [&] { return static_cast<uint32_t>(random.below(size)) + 1; };
    const auto is_fenced = [&](uint32_t number) {
      sim::Host& host = ensemble.world.host(number);
      return host.running() && migrate::read_fence(host.env().journal_files).value_or(std::nullopt).has_value();
    };
    const auto work = [&](uint64_t turns, const std::function<bool()>& is_enough) {
      for (; turns > 0 && !is_enough(); --turns) {
        ensemble.write(any());
        ensemble.world.run_for(Duration::micros(250));
      }
    };
    for (int attempt = 0; attempt < 50 && ensemble.replicas() < size; ++attempt) {
      ensemble.request(FinishAction::finish);
      if (attempt < 3) {
        // Half of the cuts come just after the first server has stored the plan.
        const bool waits_for_plan = random.below(2) == 0;
        work(waits_for_plan ? 400 : random.below(200), [&] { return ensemble.count(is_fenced) > 0; });
        if (random.chance(1, 2)) ensemble.world.run_for(Duration::micros(static_cast<int64_t>(random.below(3'000))));
        const bool had_plan = ensemble.count(is_fenced) > 0;
        std::set<uint32_t> victims;
        for (uint64_t cuts = random.between(1, uint64_t{3} * size); cuts > 0; --cuts) victims.insert(any());
        for (const uint32_t number : victims) ensemble.world.host(number).crash(sim::Crash::power_cut);
        ensemble.world.run_for(Duration::millis(static_cast<int64_t>(random.below(3'000)) + 1));
        work(20, [] { return false; });
        learned_late += ensemble.replicas() > size / 2 && ensemble.replicas() < size ? 1 : 0;
        for (const uint32_t number : victims) {
          ensemble.boot(number);
          ensemble.world.run_for(Duration::millis(static_cast<int64_t>(random.below(2'000))));
        }
        ensemble.world.run_for(Duration::seconds(5));
        plans_dropped += had_plan && ensemble.count(is_fenced) == 0 ? 1 : 0;
      }
      if (ensemble.replicas() > 0) {
        EXPECT_GT(ensemble.count(is_fenced), size / 2) << "ZooKeeper could have a quorum beside the cell";
      }
      ensemble.world.run_for(Duration::seconds(1));
    }
    ensemble.expect_one_cell();
  }
  EXPECT_GT(plans_dropped, 0u);
  EXPECT_GT(learned_late, 0u);
}

TEST(FinishTest, ADamagedPlanIsNoPlan) {
  const FinishPlan plan{.zxid = Zxid(7), .secret = Bytes(state::kCellSecretBytes, 's'), .founders = {{1, 5}, {2, 0}}};
  const Bytes bytes = encode(plan);
  EXPECT_TRUE(decode_finish_plan(bytes) == plan);
  EXPECT_FALSE(wire::apache::decode_transaction(bytes)) << "ZooKeeper must not know its type";
  for (size_t at = 0; at < bytes.size(); ++at) {
    Bytes changed = bytes;
    changed[at] ^= 1;
    EXPECT_FALSE(decode_finish_plan(changed) || decode_finish_plan(BytesView(bytes).substr(0, at))) << at;
  }
}

}  // namespace
}  // namespace conclave::ensemble::finish_test
