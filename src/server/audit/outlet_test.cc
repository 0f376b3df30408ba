#include "server/audit/outlet.h"

#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sstream>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <vector>

#include "os/fd.h"

namespace conclave::server::outlet_test {
namespace {

class OutletTest : public testing::Test {
 protected:
  OutletTest() {
    char path[] = "/tmp/conclave-audit-XXXXXX";
    EXPECT_NE(mkdtemp(path), nullptr);
    directory = path;
  }
  ~OutletTest() override { std::filesystem::remove_all(directory); }

  static std::string content(const std::string& path) {
    std::stringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }
  static size_t write(Outlet& outlet, const std::vector<std::string>& lines) { return outlet.write(lines).lines; }

  std::string directory;
};

TEST_F(OutletTest, AFileIsAppendedToAndFollowsARotation) {
  const std::string path = directory + "/audit.log";
  auto outlet = open_file_outlet(path);
  ASSERT_TRUE(outlet.has_value());
  EXPECT_EQ(write(**outlet, {"one", "two"}), 2u);
  std::rename(path.c_str(), (path + ".1").c_str());
  EXPECT_EQ(write(**outlet, {"three"}), 1u);
  ASSERT_TRUE((*outlet)->reopen().has_value());
  EXPECT_EQ(write(**outlet, {"four"}), 1u);
  EXPECT_EQ(content(path + ".1"), "one\ntwo\nthree\n");
  EXPECT_EQ(content(path), "four\n");
  struct stat status{};
  ASSERT_EQ(stat(path.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 07, 0u) << "others may read it";

  const auto refused = open_file_outlet(directory + "/none/audit.log");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().message,
            "cannot open the audit log " + directory + "/none/audit.log: No such file or directory");
}

TEST_F(OutletTest, AFullDiskIsNoSuccess) {
  auto outlet = open_file_outlet("/dev/full");
  ASSERT_TRUE(outlet.has_value());
  const std::vector<std::string> lines = {"one", "two"};
  const Outlet::Written done = (*outlet)->write(lines);
  EXPECT_EQ(done.lines, 0u);
  EXPECT_EQ(done.fault, "No space left on device");
}

class Journal {
 public:
  explicit Journal(const std::string& path) : fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    std::strncpy(address.sun_path, path.c_str(), sizeof(address.sun_path) - 1);
    EXPECT_EQ(::bind(fd_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  }
  // The next entry: what is in the datagram, or in the file that it brings.
  std::string take() {
    std::string data(1 << 20, '\0');
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
    iovec part{.iov_base = data.data(), .iov_len = data.size()};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof(control);
    const ssize_t n = ::recvmsg(fd_.get(), &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (n < 0) return "(none)";
    data.resize(static_cast<size_t>(n));
    const cmsghdr* const header = CMSG_FIRSTHDR(&message);
    if (header == nullptr) return data;
    EXPECT_EQ(n, 0) << "either data or a file";
    int raw = -1;
    std::memcpy(&raw, CMSG_DATA(header), sizeof(raw));
    const os::Fd file(raw);
    struct stat status{};
    EXPECT_EQ(::fstat(file.get(), &status), 0);
    data.resize(static_cast<size_t>(status.st_size));
    EXPECT_EQ(::pread(file.get(), data.data(), data.size(), 0), status.st_size);
    return data;
  }

 private:
  os::Fd fd_;
};

TEST_F(OutletTest, TheJournalOfTheSystemGetsAnEntryALine) {
  const std::string path = directory + "/socket";
  const auto refused = open_journal_outlet(path);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().message,
            "cannot connect to the systemd journal for the audit log: " + path + ": No such file or directory");
  auto journal = std::make_unique<Journal>(path);
  auto outlet = open_journal_outlet(path);
  ASSERT_TRUE(outlet.has_value());
  EXPECT_EQ(write(**outlet, {"one", "two"}), 2u);
  EXPECT_EQ(journal->take(), "PRIORITY=6\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE=one\n");
  EXPECT_EQ(journal->take(), "PRIORITY=6\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE=two\n");

  const std::string name(900'000, 'n');  // longer than a datagram may be
  EXPECT_EQ(write(**outlet, {name}), 1u);
  EXPECT_EQ(journal->take(), "PRIORITY=6\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE=" + name + "\n");

  journal.reset();
  ::unlink(path.c_str());
  EXPECT_EQ(write(**outlet, {"lost"}), 0u);
  journal = std::make_unique<Journal>(path);
  EXPECT_EQ(write(**outlet, {"after a restart"}), 1u);
}

}  // namespace
}  // namespace conclave::server::outlet_test
