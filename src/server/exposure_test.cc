// What a server says of itself at its start, and of the files that it is given.
#include "server/exposure.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "security/tls/testing/authority.h"
#include "server/check/check_files.h"

namespace conclave::server::exposure_test {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;

TEST(Exposure, PortsWithoutTls) {
  EXPECT_EQ(to_string(OpenPorts{.clients = {{"::", 2181}, {"10.0.0.1", 2182}},
                                .lock_service = {{"10.0.0.1", 2190}},
                                .replicas = {{"10.0.0.1", 2888}},
                                .http = "127.0.0.1:8080"}),
            "clients [::]:2181, clients 10.0.0.1:2182, lock service 10.0.0.1:2190, replicas 10.0.0.1:2888, HTTP "
            "127.0.0.1:8080");
  EXPECT_EQ(to_string(OpenPorts{.clients = {}, .lock_service = {}, .replicas = {}, .http = "off"}), "none");
}

TEST(Exposure, RightsOfAnybody) {
  Configuration configuration;
  EXPECT_THAT(std::string(rights_of_anybody(configuration)), HasSubstr("unless an ACL forbids it"));
  configuration.login.required = true;
  EXPECT_THAT(std::string(rights_of_anybody(configuration)), HasSubstr("until authenticated"));
  configuration.replica.options.evaluator.skip_acl = true;
  EXPECT_THAT(std::string(rights_of_anybody(configuration)), HasSubstr("read and write all nodes (tree.skip_acl)"));
}

class FilesTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string name = testing::TempDir() + "exposure-XXXXXX";
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    directory_ = name;
  }
  void TearDown() override { fs::remove_all(directory_); }
  std::string write(const std::string& name, const std::string& content, unsigned mode) {
    const std::string path = directory_ + "/" + name;
    std::ofstream(path, std::ios::binary) << content;
    fs::permissions(path, fs::perms(mode));
    return path;
  }
  std::vector<std::string> problems(const Configuration& configuration) {
    settings::Problems found;
    check_files(configuration, "conclave.toml", 1'899'000'000, &found);
    std::vector<std::string> lines;
    for (const settings::Problem& problem : found.sorted()) lines.push_back(to_string(problem));
    return lines;
  }

  std::string directory_;
};

TEST_F(FilesTest, DataThatOthersMayReadIsFound) {
  EXPECT_EQ(file_for_others(directory_ + "/nowhere"), "");
  fs::create_directories(directory_ + "/journal");
  fs::permissions(directory_ + "/journal", fs::perms(0755));
  write("myid", "1", 0644);
  write("journal/segment-1", "", 0600);
  fs::permissions(directory_, fs::perms(0755));
  EXPECT_EQ(file_for_others(directory_), "");
  const std::string open = write("journal/segment-2", "", 0604);
  EXPECT_EQ(file_for_others(directory_), open);
  fs::permissions(directory_, fs::perms(0700));
  EXPECT_EQ(file_for_others(directory_), "") << "nobody gets there";
}

TEST_F(FilesTest, WhatIsWrongWithNamedFilesIsSaidBeforeTheStart) {
  const tls::Made authority = tls::make_authority();
  const tls::Made own = tls::make_certificate({.hosts = "DNS:a.example"}, &authority);
  Configuration configuration;
  for (const char* const host : {"a.example", "b.example"}) {
    settings::MemberSetting& member = configuration.cell.members.emplace_back();
    member.id = static_cast<int64_t>(configuration.cell.members.size());
    member.peer_addresses = {{host, 2888}};
  }
  configuration.replica.id = 1;
  EXPECT_THAT(problems(configuration), ElementsAre());
  configuration.tls.port = 2281;
  configuration.tls.certificate = write("own.pem", tls::file_of(own).content, 0600);
  configuration.tls.authorities = write("authority.pem", tls::pem_of(authority.certificate.get()), 0644);
  configuration.peer_tls.connect = true;
  configuration.login.users =
      write("users", "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a=\"b\"; };", 0600);
  EXPECT_THAT(problems(configuration),
              ElementsAre(HasSubstr("warning: tls.certificate: expires on 2030-03-17"),
                          HasSubstr("warning: tls.peers: this replica's peer certificate expires on 2030-03-17")));
  configuration.cell.members[0].peer_addresses = {{"c.example", 2888}};
  EXPECT_THAT(problems(configuration), testing::Contains(HasSubstr("other replicas will refuse this certificate")));
  write("own.pem", tls::file_of(own).content, 0644);
  fs::permissions(directory_, fs::perms(0755));  // in a private directory a secret may have any mode
  write("users", "user_a=b", 0600);
  EXPECT_THAT(problems(configuration),
              ElementsAre(HasSubstr("conclave.toml: error: TLS for clients: " + directory_ + "/own.pem holds a secret"),
                          HasSubstr("error: TLS between replicas: " + directory_ + "/own.pem holds a secret"),
                          HasSubstr("error: login: " + directory_ + "/users")));
}

}  // namespace
}  // namespace conclave::server::exposure_test
