#include "services/pod/pod.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "server/configuration.h"
#include "services/pod/bitnami.h"
#include "services/pod/server_config.h"
#include "services/pod/stateful_set.h"
#include "services/pod/steps.h"

namespace conclave::cli::pod_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

Pod pod(int64_t ordinal, int64_t voters = 0) {
  return {.ordinal = ordinal, .hosts = "zk-{}.cell", .voters = voters};
}

// Of a pod that is in step, in a cell of voters that are all up.
PodView view(int64_t members, int64_t replicas) {
  PodView seen{.replicas = replicas, .members = {}, .why_needed = members > 2 ? "" : "no quorum"};
  for (int64_t ordinal = 0; ordinal < members; ++ordinal) seen.members.servers.push_back(pod(0).member(ordinal));
  seen.serves = seen.knows_members = seen.in_step = true;
  return seen;
}

// "+4 observer", "-4 -5", "wait", "ready".
std::string step_of(const Pod& self, const PodView& seen) {
  const PodStep step = next_step(self, seen);
  if (!step.change) return step.waits_for.empty() ? "ready" : "wait";
  std::string text;
  for (const ServerLine& one : step.change->joining) text += fmt::format(" +{} {}", one.id, role_of(one));
  for (const int64_t id : step.change->leaving) text += fmt::format(" -{}", id);
  return text.substr(1);
}

TEST(Pod, HasTheOrdinalOfItsName) {
  EXPECT_EQ(ordinal_in("my-2-cell-12").value(), 12);
  EXPECT_EQ(ordinal_in("zk-0.zk-1.example").value(), 0);
  for (const char* name : {"", "zk", "zk-", "3", "zk-255", "zk-1a"}) EXPECT_FALSE(ordinal_in(name)) << name;
  EXPECT_TRUE(check_hosts("zk-{}.cell"));
  for (const char* hosts : {"zk", "{}{}", "zk-{}:2888", "zk-{}\"\n"}) EXPECT_FALSE(check_hosts(hosts)) << hosts;
}

TEST(PodSteps, ANewPodObservesAndVotesWhenItIsInStep) {
  PodView seen = view(3, 5);
  EXPECT_EQ(step_of(pod(3), seen), "+4 observer");
  seen.members.servers.push_back(pod(3, 3).member(3));
  seen.in_step = false;
  EXPECT_EQ(step_of(pod(3), seen), "wait");
  seen.in_step = true;
  EXPECT_EQ(step_of(pod(3), seen), "+4 voter");
  EXPECT_EQ(step_of(pod(3, 3), seen), "ready");
  EXPECT_EQ(step_of(pod(2, 1), seen), "+3 observer");
}

TEST(PodSteps, ALostDiskLeavesOnlyByThePresentMembership) {
  PodView seen = view(3, 3);
  seen.lost_disk = true;
  EXPECT_EQ(step_of(pod(0), seen), "-1");
  seen.knows_members = false;
  EXPECT_EQ(step_of(pod(0), seen), "wait");
}

TEST(PodSteps, SurplusPodsAreRemovedByThemselvesOrByTheMaster) {
  PodView seen = view(5, 3);
  EXPECT_EQ(step_of(pod(4), seen), "-4 -5");
  EXPECT_EQ(step_of(pod(0), seen), "ready");
  seen.leads = true;
  EXPECT_EQ(step_of(pod(0), seen), "-4 -5");
  seen.members.servers[4].peers.front().host = "elsewhere";
  EXPECT_EQ(step_of(pod(0), seen), "-4");
  EXPECT_EQ(step_of(pod(4), view(3, 3)), "wait");
}

TEST(PodSteps, TheMasterAddsWantedPodsThatAreRunning) {  // K4
  PodView seen = view(2, 4);
  seen.running = {0, 1, 3};
  EXPECT_EQ(step_of(pod(0), seen), "ready");
  seen.leads = true;
  EXPECT_EQ(step_of(pod(0), seen), "+4 observer");
  seen.replicas = 3;
  EXPECT_EQ(step_of(pod(0), seen), "ready");
}

TEST(PodSteps, NoMemberChangesWithoutASize) {
  for (const auto replicas : {std::optional<int64_t>(), std::optional<int64_t>(0)}) {
    PodView seen = view(3, 3);
    seen.replicas = replicas;
    seen.leads = true;
    seen.why_needed = "no quorum";
    EXPECT_EQ(step_of(pod(2), seen), "ready");
    EXPECT_EQ(step_of(pod(3), seen), "wait");
    EXPECT_EQ(reason_to_stay(pod(2), seen), "");
  }
}

TEST(PodSteps, APodStaysWhileTheCellNeedsIt) {
  EXPECT_EQ(reason_to_stay(pod(2), view(3, 3)), "");
  EXPECT_THAT(reason_to_stay(pod(2), view(3, 1)), HasSubstr("not been removed from the cell"));
  EXPECT_EQ(reason_to_stay(pod(2), view(1, 1)), "");
  EXPECT_EQ(reason_to_stay(pod(1), view(2, 2)), "") << "two never have a vote to spare";
  EXPECT_THAT(reason_to_stay(pod(1), view(2, 3)), HasSubstr("no quorum")) << "the third one is on its way";
  PodView seen = view(3, 3);
  seen.changing = true;
  EXPECT_THAT(reason_to_stay(pod(2), seen), HasSubstr("membership change is in progress"));
  seen.changing = false;
  seen.why_needed = "no quorum";
  EXPECT_THAT(reason_to_stay(pod(2), seen), HasSubstr("no quorum"));
  seen.lost_disk = true;
  EXPECT_EQ(reason_to_stay(pod(2), seen), "");
}

Result<PodConfig> configured(const std::string& text) {
  return configure_pod(pod(0), {.file = "own.toml", .text = text, .cell = "a\"\n", .data_directory = "/d"});
}

server::Configuration loaded(const std::string& text) {
  settings::Problems problems;
  auto configuration =
      server::load_toml("f", [&](const std::string&) -> Result<std::string> { return text; }, &problems);
  EXPECT_FALSE(problems.has_errors()) << to_string(problems.sorted().front()) << "\n" << text;
  return configuration;
}

std::vector<bool> voters_in(const Pod& self, bool may_vote) {
  std::vector<bool> voters;
  for (const auto& member : loaded(configured("")->text + members_text(self, 3, may_vote)).cell.members) {
    voters.push_back(member.voter);
  }
  return voters;
}

TEST(PodConfig, AddsToTheUsersSettings) {
  const auto config = configured("[ clients ]  # [cell]\r\nport = 2000\r\n[chubby]\nport = 2001");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->client_port, 2000);
  Pod self = pod(0);
  self.client_port = config->client_port;
  const server::Configuration whole = loaded(config->text + members_text(self, 3, true));
  EXPECT_EQ(whole.cell.name, "a\"\n");
  EXPECT_EQ(whole.locks.port, 2001);
  EXPECT_EQ(whole.replica.id, 1);
  EXPECT_TRUE(whole.self().client_listed) << "the other pods look for the master there";
}

TEST(PodConfig, ServesTheEtcdApiUnderThePodsName) {
  PodSettings given{.file = "own.toml", .text = "[etcd]\nwatches_max = 5", .cell = "a", .data_directory = "/d"};
  const auto etcd = [&] { return loaded(configure_pod(pod(0), given)->text + members_text(pod(0), 3, true)).etcd; };
  given.serves_etcd = true;
  EXPECT_EQ(etcd().options.url, "http://" + pod(0).host_of(0) + ":2379");
  EXPECT_EQ(etcd().address, "");
  EXPECT_EQ(etcd().options.limits.watches_max, 5U);
  given.text = "etcd.watches_max = 6";
  EXPECT_EQ(etcd().options.limits.watches_max, 6U);
  given.authorities = given.certificate = given.key = "/file";
  EXPECT_THAT(etcd().options.url, HasSubstr("https://"));
}

TEST(PodConfig, RefusesWhatBelongsToThePod) {
  EXPECT_THAT(configured("\n[replica]\nid = 7\n").error().message,
              AllOf(HasSubstr("own.toml:3"), HasSubstr("set automatically by")));
  EXPECT_THAT(configured("[[cell.members]]\nid = 1\npeer = \"a:1\"\n").error().message, HasSubstr("cell.members"));
  EXPECT_THAT(configured("[clients]\nprot = 1\n").error().message, HasSubstr("own.toml:2"));
  EXPECT_THAT(configured("[tls]\nport = 1\nonly = true\n").error().message, HasSubstr("--tls-ca"));
}

TEST(PodConfig, AnEmptyPodOfACellListsItselfAsAnObserver) {
  EXPECT_THAT(voters_in(pod(0), true), ElementsAre(true, true, true));
  EXPECT_THAT(voters_in(pod(0), false), ElementsAre(false, true, true));
  EXPECT_THAT(voters_in(pod(0, 1), true), ElementsAre(true, false, false));
  EXPECT_THAT(voters_in(pod(0, 1), false), ElementsAre(false, true, false));
}

TEST(StatefulSetAnswers, AreReadOrRefused) {
  const auto size = size_in(R"({"kind":"Scale","spec":{},"status":{"replicas":3}})");
  EXPECT_EQ(size.value().wanted, 0);
  EXPECT_EQ(size.value().present, 3);
  for (const char* text :
       {"", "[]", "{}", R"({"kind":"Status"})", R"({"kind":"Scale","spec":{"replicas":"3"}})",
        R"({"kind":"Scale","spec":{"replicas":-1}})", R"({"kind":"Scale","spec":{"replicas":256}})"}) {
    EXPECT_FALSE(size_in(text)) << text;
    EXPECT_FALSE(founded_in(text)) << text;
  }
  EXPECT_FALSE(founded_in(R"({"kind":"ConfigMap"})").value());
  EXPECT_TRUE(founded_in(R"({"kind":"ConfigMap","data":{"founded":"true"}})").value());
}

TEST(Bitnami, GivesTheZooCfgOfItsEnvironment) {
  Environment environment = {{"ZOO_SERVERS", "a:2888:3888::5 b:2888:3888::6 "},
                             {"ZOO_DATA_LOG_DIR", ""},
                             {"ZOO_LISTEN_ALLIPS_ENABLED", "yes"},
                             {"ZOO_CFG_audit_enable", "false"},
                             {"ZOO_ENABLE_AUTH", "no"},
                             {"JVMFLAGS", "-Xmx1g -Djute.maxbuffer=9 -Dother=1"}};
  EXPECT_TRUE(check_bitnami(environment));
  EXPECT_THAT(bitnami_zoo_cfg(environment, "/d").value(),
              AllOf(HasSubstr("\nserver.5=a:2888:3888;2181\nserver.6=b:2888:3888;2181\naudit.enable=false\n"),
                    HasSubstr("\nquorumListenOnAllIPs=true\n"), HasSubstr("tickTime=2000"), Not(HasSubstr("LogDir"))));
  EXPECT_EQ(bitnami_java_properties(environment), "jute.maxbuffer=9\n");
  environment["ZOO_SERVERS"] = "a:1:2,b:1:2";
  EXPECT_THAT(bitnami_zoo_cfg(environment, "/d").value(), HasSubstr("server.2=b:1:2;2181"));
  environment["ZOO_SERVERS"] = "a:1:2";
  EXPECT_FALSE(bitnami_zoo_cfg(environment, "/d"));
  environment["ZOO_ENABLE_AUTH"] = "Yes";
  EXPECT_THAT(check_bitnami(environment).error().message, HasSubstr("ZOO_ENABLE_AUTH"));
}

}  // namespace
}  // namespace conclave::cli::pod_test
