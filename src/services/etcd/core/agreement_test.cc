#include "services/etcd/core/agreement.h"

#include <algorithm>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/overloaded.h"
#include "base/random.h"
#include "services/etcd/core/testing/etcd_files.h"

namespace conclave::takeover::testing {
namespace agreement_test {

using ::testing::HasSubstr;
using Terms = std::vector<uint64_t>;  // A log is the term of each entry.

Members voters(size_t count) {
  Members members;
  while (members.size() < count) members.push_back(member(members.size() + 1));
  return members;
}

uint64_t digest_of(const Terms& log) {
  uint64_t digest = log.size();
  for (const uint64_t term : log) digest = digest * 1'000'003 + term;
  return digest;
}

// The voters take the steps as meeting.cc does. They also run Raft while they have no fence.
class Cluster {
 public:
  struct Machine {
    Terms log{1};
    uint64_t committed = 1;
    Terms state = {};  // that it has prepared
    std::optional<Plan> fence = {};
    std::optional<Report> own = {};  // while Conclave runs
    Heard heard = {};
    std::optional<std::string> refusal = {};
  };

  Cluster(size_t count, uint32_t seed) : machines(count), random_(seed) {}

  // Runs one term of a random leader, among the members that run etcd.
  void run_etcd() {
    std::vector<Machine*> up;
    for (Machine& machine : machines) {
      if (!machine.own && !machine.fence && below(5) != 0) up.push_back(&machine);
    }
    if (up.size() <= machines.size() / 2) return;
    std::ranges::rotate(up, up.begin() + static_cast<ptrdiff_t>(below(up.size())));
    Machine& leader =
        **std::ranges::max_element(up, {}, [](auto* m) { return std::pair(m->log.back(), m->log.size()); });
    ++term_;
    for (size_t entries = 1 + below(3); entries > 0; --entries) {
      leader.log.push_back(term_);
      if (below(2) == 0) up.resize(below(up.size() + 1));
      for (Machine* follower : up) follower->log = leader.log;
      if (up.size() <= machines.size() / 2) continue;
      acknowledged = leader.log;
      if (below(2) == 0) leader.committed = leader.log.size();
    }
  }

  void start(size_t i) {
    Machine& m = machines[i];
    if (m.own && m.own->stage == Stage::cell) return;
    m.heard.clear();
    m.own = Report{.stage = Stage::etcd,
                   .cluster = 7,
                   .member = i + 1,
                   .members = voters(machines.size()),
                   .plan = m.fence ? m.fence->hash() : 0,
                   .nonce = m.fence ? m.fence->members[i].disk : ++nonce_,
                   .term = m.log.back(),
                   .committed = m.committed};
    for (size_t index = 1; index <= m.log.size(); ++index) m.own->ends_of_terms[m.log[index - 1]] = index;
  }
  void stop(size_t i) {
    if (machines[i].own && machines[i].own->stage != Stage::cell) machines[i].own.reset();
  }

  void poll(size_t i, size_t other) {
    if (i == other) return;
    auto& answer = machines[i].heard[member(other + 1).peer().text()];
    answer = std::unexpected("does not answer");
    if (machines[other].own) answer = *machines[other].own;
  }

  void step(size_t i) {
    Machine& m = machines[i];
    if (!m.own || m.own->stage == Stage::cell) return;
    std::visit(Overloaded{[](const step::Wait&) {}, [](step::Resume) { FAIL() << "nobody was rolled back"; },
                          [](const step::Join&) { FAIL() << "a founder joins"; },
                          [&](const step::Refuse& refuse) { m.refusal = refuse.reason; },
                          [&](const step::Prepare& prepare) {
                            m.own->round = prepare.round;
                            m.own->digest.reset();
                            m.own->passwords = {{"\xFF", std::to_string(i)}};
                            m.own->entries.clear();
                            const uint64_t first = std::max(prepare.lends_after, std::max(prepare.index, 2UL) - 2);
                            for (uint64_t at = first; at < prepare.index; ++at)
                              m.own->entries.push_back(std::to_string(m.log[at]));
                            if (!prepare.has_entries) return;
                            m.state = m.log;
                            m.state.resize(prepare.index - prepare.borrowed.size());
                            for (const Bytes& entry : prepare.borrowed) m.state.push_back(std::stoul(entry));
                            m.own->digest = digest_of(m.state);
                          },
                          [&](const step::Fence& fence) {
                            m.fence = fence.plan;
                            m.own->plan = fence.plan.hash();
                          },
                          [&](step::Commit) {
                            m.own->stage = Stage::cell;
                            m.own->members = m.fence->members;
                            for (Member& founder : m.own->members) founder.has_joined = true;
                          }},
               next_step(*m.own, m.heard, Origin::usual));
  }

  void settle() {
    for (int round = 0; round < 10; ++round) {
      for (size_t i = 0; i < machines.size(); ++i) {
        if (!machines[i].own) start(i);
        for (size_t other = 0; other < machines.size(); ++other) poll(i, other);
        step(i);
      }
    }
  }

  size_t below(size_t bound) { return random_.below(bound); }
  static bool is_replica(const Machine& machine) { return machine.own && machine.own->stage == Stage::cell; }

  std::vector<Machine> machines;
  Terms acknowledged{1};

 private:
  Random random_;
  uint64_t term_ = 1, nonce_ = 0;
};

void check_invariants(const Cluster& cluster) {
  const auto replica = std::ranges::find_if(cluster.machines, Cluster::is_replica);
  if (replica == cluster.machines.end()) return;
  const Plan& plan = replica->fence.value();
  size_t holders = 0;
  for (const Cluster::Machine& machine : cluster.machines) {
    ASSERT_TRUE(machine.fence && machine.fence->hash() == plan.hash()) << "T2, T3";
    if (digest_of(machine.state) != plan.digest) continue;
    ++holders;
    ASSERT_GE(plan.index, cluster.acknowledged.size()) << "T1";
    ASSERT_TRUE(std::equal(cluster.acknowledged.begin(), cluster.acknowledged.end(), machine.state.begin())) << "T1";
  }
  ASSERT_GT(holders, cluster.machines.size() / 2) << "T4";
}

TEST(EtcdAgreementTest, RandomRestartsOfBothProgramsLeaveOneCellWithEveryWrite) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(1 + seed % 5, seed);
    const size_t count = cluster.machines.size();
    for (int term = 0; term < 6; ++term) cluster.run_etcd();
    for (size_t event = 0; event < 60 * count; ++event) {
      const size_t i = cluster.below(count), kind = cluster.below(10 * count);
      if (kind == 0) {
        for (size_t other = 0; other < count; ++other) cluster.below(2) == 0 ? cluster.stop(other) : void();
        cluster.run_etcd();
      } else if (!cluster.machines[i].own) {
        cluster.start(i);
      } else {
        for (size_t other = 0; other < count; ++other) cluster.below(4) != 0 ? cluster.poll(i, other) : void();
        cluster.step(i);
      }
      ASSERT_NO_FATAL_FAILURE(check_invariants(cluster));
    }
    cluster.settle();
    ASSERT_NO_FATAL_FAILURE(check_invariants(cluster));
    ASSERT_TRUE(std::ranges::all_of(cluster.machines, Cluster::is_replica));
  }
}

class EtcdRefusalTest : public ::testing::Test {
 protected:
  EtcdRefusalTest() {
    for (size_t i = 0; i < 3; ++i) cluster.start(i);
  }
  Report& report(size_t i) { return cluster.machines[i].own.value(); }
  // Returns the reason of the first member, if no member has written a fence.
  std::string refusal() {
    cluster.settle();
    EXPECT_TRUE(std::ranges::none_of(cluster.machines, [](const auto& machine) { return machine.fence.has_value(); }));
    return cluster.machines[0].refusal.value_or("none");
  }

  Cluster cluster{3, 0};
};

TEST_F(EtcdRefusalTest, ACommittedEntryThatNoMajorityHas) {
  report(2).committed = report(2).ends_of_terms[1] = 2;
  EXPECT_THAT(refusal(), HasSubstr("entry 2 was committed"));
}

TEST_F(EtcdRefusalTest, AnUncommittedChangeOfMembers) {
  report(1).last_member_change = 2;
  EXPECT_THAT(refusal(), HasSubstr("during a change of its members"));
}

TEST_F(EtcdRefusalTest, AMachineThatCannotRunAReplica) {
  report(1).blocker = "its disk is full";
  EXPECT_THAT(refusal(), HasSubstr("m2 (2, http://10.0.0.2:2380) cannot run a replica: its disk is full"));
}

TEST_F(EtcdRefusalTest, DataThatDiffersAtTheSameIndex) {
  cluster.machines[1].log = {5};
  cluster.machines[2].log = {6};
  EXPECT_THAT(refusal(), HasSubstr("acknowledged writes could be missing"));
}

TEST_F(EtcdRefusalTest, AVoterWithoutDataOrOfAnotherClusterIsAwaited) {
  report(1).stage = Stage::empty;
  report(2).cluster = 8;
  EXPECT_EQ(refusal(), "none");
  const auto wait = std::get<step::Wait>(next_step(report(0), cluster.machines[0].heard, Origin::usual));
  EXPECT_THAT(wait.reason, HasSubstr("m2 (2, http://10.0.0.2:2380) has no data"));
  EXPECT_THAT(wait.reason, HasSubstr("is member 3 of the cluster 8"));
}

TEST(EtcdAgreementTest, AVoterBorrowsTheFewEntriesThatItLacks) {
  for (const auto& [log, has_state] : {std::pair(Terms{1, 3}, true), {{1, 3, 3, 3}, true}, {{1, 2, 2, 2}, false}}) {
    Cluster cluster(3, 0);
    cluster.machines[0].log = log;
    cluster.machines[1].log = cluster.machines[2].log = {1, 3, 4, 4};
    cluster.settle();
    EXPECT_EQ(cluster.machines[0].state == cluster.machines[1].log, has_state);
    EXPECT_TRUE(std::ranges::all_of(cluster.machines, Cluster::is_replica));
  }
}

TEST(EtcdAgreementTest, ARolledBackMemberResumesOnlyAnUnfinishedRollback) {
  Report cell{.stage = Stage::cell, .cluster = 7, .member = 1, .members = voters(2)};
  cell.members[1].has_joined = true;
  const Report own{.stage = Stage::etcd, .cluster = 7, .member = 2, .members = voters(2)};
  const auto resumes = [&](Origin origin) {
    return std::holds_alternative<step::Resume>(next_step(own, {{"http://10.0.0.1:2380", cell}}, origin));
  };
  EXPECT_TRUE(resumes(Origin::rolled_back));
  EXPECT_FALSE(resumes(Origin::usual));
  cell.is_rolled_back = true;
  EXPECT_FALSE(resumes(Origin::rolled_back));
}

TEST(EtcdAgreementTest, AnEmptyMemberJoinsOnlyOnce) {
  Report cell{.stage = Stage::cell, .cluster = 7, .member = 1, .members = voters(2), .serves = true};
  const Report own{.cluster = 99, .member = 2, .members = voters(2)};
  const auto next = [&] { return next_step(own, {{"http://10.0.0.1:2380", cell}}, Origin::joining); };
  EXPECT_EQ(std::get<step::Join>(next()).record.cluster, 7);
  cell.members[1].has_joined = true;
  EXPECT_THAT(std::get<step::Wait>(next()).reason, HasSubstr("has lost its data"));
}

}  // namespace agreement_test
}  // namespace conclave::takeover::testing
