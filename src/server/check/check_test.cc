// `server --check`: what keeps a server from starting, and its clients from accepting it, in the words of the file.
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <regex>
#include <sys/stat.h>

#include "os/network/socket.h"
#include "os/read_file.h"
#include "os/testing/free_port.h"
#include "os/testing/world.h"
#include "security/tls/testing/authority.h"
#include "server/check/check_files.h"
#include "server/check/check_places.h"
#include "server/options.h"
#include "settings/load.h"
#include "storage/identity.h"

namespace conclave::server::check_test {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

constexpr int64_t kNow = 1'750'000'000;

class CheckTest : public testing::Test {
 protected:
  // A replica on ports that nobody else has, with `more` behind it. Beginnings of lines are left out.
  std::vector<std::string> check(const std::string& more) {
    const std::string file =
        write("c.toml", "[replica]\nid = 1\ndata_directory = \"" + at(data_) +
                            "\"\n[[cell.members]]\nid = 1\npeer = \"127.0.0.1:" + port() +
                            "\"\nclient = \"127.0.0.1:" + port() + "\"\nchubby = \"127.0.0.1:" + port() + "\"\n" +
                            more + (more.contains("[http]") ? "" : "\n[http]\nenabled = false\n"));
    settings::Problems problems;
    const Configuration configuration = load_toml(file, os::read_whole_file, &problems);
    EXPECT_FALSE(problems.has_errors()) << to_string(problems.sorted().front());
    if (problems.has_errors()) return {};
    check_files(configuration, file, kNow, &problems);
    check_places(configuration, file, &problems);
    std::vector<std::string> out;
    for (const settings::Problem& problem : problems.sorted())
      out.push_back(to_string(problem).substr(file.size() + 2));
    return out;
  }
  static std::string port() { return std::to_string(os::free_port()); }
  std::string at(const std::string& name) const { return directory_.path() + "/" + name; }
  std::string write(const std::string& name, const std::string& content) const {
    fs::create_directories(fs::path(at(name)).parent_path());
    std::ofstream(at(name), std::ios::binary) << content;
    ::chmod(at(name).c_str(), 0600);
    return at(name);
  }
  std::string tls(const tls::Made& made, const std::string& more = "") const {
    return "[tls]\nport = " + port() + "\ncertificate = \"" + write("own.pem", tls::file_of(made).content) +
           "\"\nauthorities = \"" + write("authority.pem", tls::authorities_of(authority_).content) + "\"\n" + more;
  }

  os::TemporaryDirectory directory_;
  std::string data_ = "data";
  tls::Made authority_ = tls::make_authority();
};

TEST_F(CheckTest, WhatIsGoodHasNoFaultAndLeavesNothing) {
  fs::create_directory(at("logs"));
  EXPECT_THAT(check("[log]\nfile = \"" + at("logs/c.log") + "\"\n[audit]\nenabled = true\nfile = \"" +
                    at("logs/audit.log") + "\"\n" + tls(tls::make_certificate({.hosts = "IP:127.0.0.1"}, &authority_))),
              IsEmpty());
  EXPECT_TRUE(fs::is_empty(at("logs")));
  EXPECT_FALSE(fs::exists(at("data")));
}

TEST_F(CheckTest, FoldersAndFiles) {
  EXPECT_THAT(check("[audit]\nenabled = true\nfile = \"" + at("none/audit.log") + "\"\n"),
              ElementsAre("error: audit.file: " + at("none/audit.log") + " cannot be created: there is no directory " +
                          at("none")));
  EXPECT_THAT(check("[log]\nfile = \"" + at("none/c.log") + "\"\n"), ElementsAre(StartsWith("error: log.file: ")));
  EXPECT_THAT(check("[log]\nfile = \"" + directory_.path() + "\"\n"), ElementsAre(HasSubstr("is a directory")));
  data_ = "file/data";
  write("file", "");
  EXPECT_THAT(check(""), ElementsAre("error: replica.data_directory: " + at("file") + " is not a directory"));
}

TEST_F(CheckTest, AddressesAndPorts) {
  const auto taken = os::listen_on({.host = "127.0.0.1", .port = 0});
  const std::string number = std::to_string(os::local_address(taken->get()).port);
  EXPECT_THAT(
      check("[http]\nport = " + number + "\n"),
      ElementsAre(AllOf(StartsWith("warning: http.port: "),
                        HasSubstr("in use; the server will run without the feature that this setting configures"))));
  const tls::Made made = tls::make_certificate({.hosts = "IP:127.0.0.1"}, &authority_);
  EXPECT_THAT(check(tls(made, "address = \"192.0.2.1\"\n")),
              Contains(AllOf(StartsWith("error: tls.port: listen 192.0.2.1:"), HasSubstr("Cannot assign"))));
  const std::string same = std::regex_replace(tls(made), std::regex("port = [0-9]+"), "port = " + number);
  EXPECT_THAT(check(same), ElementsAre(AllOf(StartsWith("warning: tls.port: "), HasSubstr("must stop before"))));
}

TEST_F(CheckTest, WhatClientsWillNotAccept) {
  EXPECT_THAT(check(tls(tls::make_certificate({.hosts = "DNS:other.example"}, &authority_))),
              ElementsAre("warning: tls.certificate: the certificate is valid only for other.example: clients that "
                          "connect to 127.0.0.1 will refuse it"));
  EXPECT_THAT(check(tls(tls::make_certificate({.hosts = "IP:127.0.0.1", .from_s = kNow + 9}, &authority_))),
              ElementsAre(HasSubstr("is not valid before 2025-06-15")));
  const tls::Made between = tls::make_certificate({.subject = "branch", .hosts = "", .authority = true}, &authority_);
  EXPECT_THAT(check(tls(tls::make_certificate({.hosts = "IP:127.0.0.1"}, &between))),
              ElementsAre(HasSubstr("is signed by CN=branch, whose certificate is not in the file")));
  const tls::Made made = tls::make_certificate({.hosts = "IP:127.0.0.1"}, &authority_);
  const std::string settings = tls(made);
  write("own.pem", tls::pem_of(made.certificate.get()));
  ::chmod(at("own.pem").c_str(), 0644);
  ::chmod(directory_.path().c_str(), 0755);  // in a private directory a secret may have any mode
  EXPECT_THAT(check(settings),
              ElementsAre(HasSubstr("own.pem has no private key, and no separate key file is configured")));
}

TEST_F(CheckTest, UsersWhoCannotLogInAndWhoAreNobody) {
  const std::string users = write("jaas.conf", "Server { M required\n user_j\xFCrgen=\"x\"\n user_ann=\"y\"; };\n");
  EXPECT_THAT(check("[login]\nusers = \"" + users + "\"\nsuper_users = [\"ann\", \"anne\"]\n"),
              ElementsAre("warning: login.users: " + users +
                              ": line 2 is not in UTF-8: the user on that line cannot log in. Save the file as UTF-8",
                          "warning: login.super_users: the super user anne is not defined in any users file"));
}

TEST_F(CheckTest, ASubjectAsOpenSslPrintsItMatchesNoCertificate) {
  EXPECT_THAT(
      check("[login]\nsuper_subject = \"CN=admin, O=example\"\n"),
      ElementsAre(HasSubstr("login.super_subject: the subject 'CN=admin, O=example' probably matches no certificate")));
}

TEST_F(CheckTest, DataOfAnotherIncarnationOrReplicaIsNamedByItsCause) {
  const auto have = [this](uint64_t cell, uint8_t replica) {
    write("data/journal/identity", storage::encode_identity({.cell = CellId(cell),
                                                             .replica = ReplicaId(replica),
                                                             .disk = consensus::DiskId(7),
                                                             .founders = {},
                                                             .listed = true}));
  };
  EXPECT_THAT(check("[cell]\nincarnation = \"0000000000001234\"\n"),
              ElementsAre(AllOf(StartsWith("error"), HasSubstr("has no restored or imported data"))));
  have(0x1234, 1);
  EXPECT_THAT(check(""), ElementsAre(AllOf(HasSubstr("was restored or recovered, but cell.incarnation is not set"),
                                           HasSubstr("set cell.incarnation = \"0000000000001234\""))));
  EXPECT_THAT(check("[cell]\nincarnation = \"0000000000001234\"\n"), IsEmpty());
  have(0x1234, 2);
  EXPECT_THAT(check("[cell]\nincarnation = \"0000000000001234\"\n"),
              ElementsAre(HasSubstr("has the data of replica 2, but this server is configured as replica 1")));
}

}  // namespace
}  // namespace conclave::server::check_test
