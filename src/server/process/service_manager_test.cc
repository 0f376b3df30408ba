#include "server/process/service_manager.h"

#include <cstddef>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "env/testing/fakes.h"
#include "os/fd.h"
#include "replica/testing/fake_replica.h"

namespace conclave::server::service_manager_test {
namespace {

// What systemd is to a service: an abstract socket, whose address the kernel chooses.
class ServiceManagerTest : public testing::Test {
 protected:
  ServiceManagerTest() : fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    socklen_t size = sizeof(address.sun_family);
    EXPECT_EQ(::bind(fd_.get(), reinterpret_cast<const sockaddr*>(&address), size), 0);
    size = sizeof(address);
    EXPECT_EQ(::getsockname(fd_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    name = "@" + std::string(address.sun_path + 1, size - offsetof(sockaddr_un, sun_path) - 1);
    replica.peers.resize(3);
    replica.is_serving = false;
  }

  // The next message; "" if there is none.
  std::string heard() {
    char buffer[1000];
    const ssize_t size = ::recv(fd_.get(), buffer, sizeof(buffer), 0);
    return size < 0 ? "" : std::string(buffer, static_cast<size_t>(size));
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  replica::FakeReplica replica{&executor};
  std::string name;

 private:
  os::Fd fd_;
};

TEST_F(ServiceManagerTest, IsToldOnceThatTheReplicaServesAndThenWhatItIs) {
  ServiceManager manager(name);
  manager.status("reads its journal");
  EXPECT_EQ(heard(), "STATUS=reads its journal");
  manager.watch(clock, executor, replica);
  EXPECT_EQ(heard(), "STATUS=not serving: no master is known");
  executor.advance(Duration::seconds(1));
  EXPECT_EQ(heard(), "");

  replica.is_serving = true;
  replica.standing = replica::Standing::follower;
  replica.master = ReplicaId(2);
  executor.advance(Duration::millis(100));
  EXPECT_EQ(heard(), "READY=1\nSTATUS=follower of replica 2 in a 3-replica cell");
  replica.standing = replica::Standing::master;
  executor.advance(Duration::seconds(5));
  EXPECT_EQ(heard(), "STATUS=master in a 3-replica cell");
  EXPECT_EQ(heard(), "");

  manager.stopping("hands over\nthe lead");
  EXPECT_EQ(heard(), "STOPPING=1\nSTATUS=hands over the lead");
  replica.is_serving = false;
  executor.advance(Duration::seconds(5));
  EXPECT_EQ(heard(), "");
}

TEST_F(ServiceManagerTest, IsNotKeptWaitingByACellThatIsNotThereYet) {
  ServiceManager manager(name);
  manager.watch(clock, executor, replica);
  EXPECT_EQ(heard(), "STATUS=not serving: no master is known");
  executor.advance(ServiceManager::kPatience - Duration::millis(100));
  EXPECT_EQ(heard(), "");
  executor.advance(Duration::millis(200));
  EXPECT_EQ(heard(), "READY=1\nSTATUS=not serving: no master is known");
}

TEST_F(ServiceManagerTest, IsToldAgainWhatItCouldNotTake) {
  ServiceManager manager(name);
  replica.is_serving = true;
  size_t before = 0;  // other messages fill its queue
  while (before < 2000) {
    manager.status("x");
    ++before;
  }
  manager.watch(clock, executor, replica);
  while (heard() == "STATUS=x") {
  }
  executor.advance(Duration::millis(100));
  EXPECT_TRUE(heard().starts_with("READY=1\n"));
}

TEST_F(ServiceManagerTest, IsNotMissed) {
  for (const std::string& nobody : {std::string(), name + "-gone", std::string(200, 'x')}) {
    ServiceManager manager(nobody);
    manager.status("x");
    manager.watch(clock, executor, replica);
    executor.advance(Duration::seconds(20));
    manager.stopping("x");
  }
  EXPECT_EQ(heard(), "");
}

}  // namespace
}  // namespace conclave::server::service_manager_test
