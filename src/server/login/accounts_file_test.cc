#include "server/login/accounts_file.h"

#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "env/testing/fakes.h"

namespace conclave::server::accounts_file_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr char kHash[] = "$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$S7FwBvpu+z8K0PUVUagFRTUAB2dAxIZpzVHvLZir+98";

// Works at once.
class Worker final : public env::Worker {
 public:
  explicit Worker(env::Executor& executor) : executor_(executor) {}
  void submit(Task work, Task done) override {
    work();
    executor_.post(std::move(done));
  }

 private:
  env::Executor& executor_;
};

class AccountsFileTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path_); }

  void write(const std::string& content, mode_t mode = 0600) const {
    std::ofstream(path_, std::ios::binary) << content;
    ::chmod(path_.c_str(), mode);
  }
  std::string error() {
    AccountsFile file(path_, executor_, worker_);
    const auto loaded = file.load();
    return loaded ? "none" : loaded.error().message;
  }

  const std::string path_ = testing::TempDir() + "accounts." + std::to_string(::getpid());
  env::FakeClock clock_;
  env::FakeExecutor executor_{&clock_};
  Worker worker_{executor_};
};

TEST_F(AccountsFileTest, IsForItsOwnerAloneAndNamedInErrors) {
  EXPECT_THAT(error(), HasSubstr(path_));
  write("\xEF\xBB\xBF# nobody yet\r\n");
  EXPECT_EQ(error(), "none");
  const auto latin = login::Accounts::read("j\xFCrgen:" + std::string(kHash) + "\n");
  EXPECT_EQ(fault_of_names(*latin), "the name j\\xfcrgen is not in UTF-8: save the file as UTF-8");
  write("bob:secret\n");
  EXPECT_THAT(error(), StartsWith(path_ + ": line 1: expected a password hash"));
  write("", 0644);
  EXPECT_THAT(error(), HasSubstr("holds a secret, and others may read or change it (mode 0644)"));
}

TEST_F(AccountsFileTest, ChangesCountAndWhatCannotBeReadDoesNot) {
  const std::string bob = "bob:" + std::string(kHash) + "\n", alice = "alice:" + std::string(kHash) + "\n";
  write(bob);
  AccountsFile file(path_, executor_, worker_);
  ASSERT_TRUE(file.load());
  EXPECT_EQ(file.accounts()->size(), 1u);
  for (const auto& [content, size] :
       {std::pair{bob + alice, 2u}, std::pair{std::string("nonsense"), 2u}, std::pair{alice, 1u}}) {
    write(content);
    executor_.advance(process::kLookEvery);
    EXPECT_EQ(file.accounts()->size(), size) << content;
  }
}

}  // namespace
}  // namespace conclave::server::accounts_file_test
