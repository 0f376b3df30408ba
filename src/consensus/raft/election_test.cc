#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consensus/raft/testing/one.h"

namespace conclave::raft::election_test {
namespace {

using ::testing::SizeIs;

// Both would stand in the same term, and split the vote. Once is enough: the other one may see no majority.
TEST(Election, OfTwoWhoAskAtOnceTheOneWithLessToOfferWaitsOnce) {
  One a;
  a.step(Tick{});
  a.wait(500);
  a.step(Tick{});
  RequestVote question = request(kB1, 0, {});
  question.pre = true;
  const Vote granted{.ballot = of(1, kA), .pre = true, .granted = true, .term = 0};
  a.get(kB, question);
  EXPECT_FALSE(a.get(kC, granted).persist.hard_state) << "it gave way to B";
  a.wait(100);
  EXPECT_THAT(sent<RequestVote>(a.step(Tick{}).send), SizeIs(2)) << "asks again";
  a.get(kB, question);
  EXPECT_THAT(sent<RequestVote>(a.get(kC, granted).send_when_durable), SizeIs(2));
}

TEST(Election, AWitnessRefusesACandidateWithAnOlderLog) {
  Recovered disk = with({entry(1, kB1), entry(2, kB2)});
  disk.membership = {.version = 1, .members = {{.id = kA, .witness = true}, {.id = kB}, {.id = kC}}};
  One witness(disk, {.witness = true});
  witness.settle_in();
  EXPECT_FALSE(granted(witness.get(kC, request(of(3, kC), 1, kB1))));
  EXPECT_TRUE(granted(witness.get(kC, request(of(4, kC), 2, kB2))));
}

}  // namespace
}  // namespace conclave::raft::election_test
