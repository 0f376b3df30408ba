#include "server/audit/audit_log.h"

#include <chrono>
#include <condition_variable>
#include <gmock/gmock.h>
#include <mutex>
#include <vector>

namespace conclave::server::audit_log_test {
namespace {

using audit::Operation;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::chrono::seconds kHangTimeout{60};

// What the outlet of a test has taken; it outlives the outlet.
struct Taken {
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<std::string> lines;
  bool stuck = false;   // it takes nothing, and waits
  bool waits = false;   // somebody has met that
  bool broken = false;  // it refuses everything
  size_t reopened = 0;

  void set(bool* what, bool value) {
    const std::lock_guard lock(mutex);
    *what = value;
    changed.notify_all();
  }
  template <class Condition>
  bool wait(Condition condition) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, kHangTimeout, condition);
  }
};

class TestOutlet final : public Outlet {
 public:
  explicit TestOutlet(std::shared_ptr<Taken> taken) : taken_(std::move(taken)) {}
  Written write(std::span<const std::string> lines) override {
    std::unique_lock lock(taken_->mutex);
    taken_->waits = taken_->stuck;
    taken_->changed.notify_all();
    taken_->changed.wait(lock, [this] { return !taken_->stuck; });
    if (taken_->broken) return {.lines = 0, .fault = "broken"};
    taken_->lines.insert(taken_->lines.end(), lines.begin(), lines.end());
    taken_->changed.notify_all();
    return {.lines = lines.size(), .fault = {}};
  }
  Result<> reopen() override {
    const std::lock_guard lock(taken_->mutex);
    ++taken_->reopened;
    taken_->changed.notify_all();
    return {};
  }

 private:
  std::shared_ptr<Taken> taken_;
};

class AuditLogTest : public testing::Test {
 protected:
  void start(size_t queue_bytes_max = 1 << 20) {
    log = std::make_unique<AuditLog>(std::make_unique<TestOutlet>(taken),
                                     AuditLog::Options{.form = AuditForm::fields,
                                                       .writer = {.user = "me"},
                                                       .queue_bytes_max = queue_bytes_max,
                                                       .flush_timeout = flush_timeout});
  }
  void add(const std::string& node) { log->add({.operation = Operation::create, .node = node}); }
  static std::string line(const std::string& node) {
    return "user=me\toperation=create\tznode=" + node + "\tresult=success";
  }

  std::shared_ptr<Taken> taken = std::make_shared<Taken>();
  std::chrono::milliseconds flush_timeout = kHangTimeout;
  std::unique_ptr<AuditLog> log;
};

TEST_F(AuditLogTest, WritesInOrderAndToTheEnd) {
  start();
  std::vector<std::string> expected;
  for (int i = 0; i < 3'000; ++i) {
    add("/" + std::to_string(i));
    expected.push_back(line("/" + std::to_string(i)));
  }
  log.reset();
  EXPECT_EQ(taken->lines, expected);
}

// However slow the disk is, the loop goes on; what is missing is said where it is missing.
TEST_F(AuditLogTest, ALogThatIsStuckHoldsNobodyUp) {
  start(/*queue_bytes_max=*/2'000);
  taken->stuck = true;
  add("/first");
  ASSERT_TRUE(taken->wait([&] { return taken->waits; }));
  for (int i = 0; i < 1'000; ++i) add("/more");
  const uint64_t dropped = log->figures().dropped;
  EXPECT_GT(dropped, 900u);
  EXPECT_LT(dropped, 1'000u);
  taken->set(&taken->stuck, false);
  const size_t kept = 1'001 - dropped;
  ASSERT_TRUE(taken->wait([&] { return taken->lines.size() == kept + 1; }));
  EXPECT_EQ(taken->lines.back(),
            "user=me\toperation=recordsDropped\tcount=" + std::to_string(dropped) + "\tresult=failure");
  // The queue has room again only after the write has returned, which is certain once the thread reopens the outlet.
  log->reopen();
  ASSERT_TRUE(taken->wait([&] { return taken->reopened == 1; }));
  add("/last");
  ASSERT_TRUE(taken->wait([&] { return taken->lines.back() == line("/last"); }));
  log.reset();
  EXPECT_EQ(taken->lines.size(), kept + 2);
}

TEST_F(AuditLogTest, WhatTheDiskRefusesIsCountedAndSaidLater) {
  start();
  taken->broken = true;
  add("/lost");
  add("/lost");
  for (int i = 0; i < 6'000 && log->figures().dropped < 2; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(log->figures().dropped, 2u);
  taken->set(&taken->broken, false);
  add("/a");
  ASSERT_TRUE(taken->wait([&] { return taken->lines.size() == 2; }));
  log.reset();
  EXPECT_THAT(taken->lines, ElementsAre(HasSubstr("operation=recordsDropped\tcount=2\t"), line("/a")));
}

TEST_F(AuditLogTest, ANameLongerThanTheQueueDoesNotEscape) {
  start(/*queue_bytes_max=*/2'000);
  const std::string name = "/" + std::string(10'000, 'n');
  add(name);
  log.reset();
  EXPECT_THAT(taken->lines, ElementsAre(line(name)));
}

TEST_F(AuditLogTest, EndsAlthoughItsOutletNeverDoes) {
  flush_timeout = AuditLog::Options().flush_timeout;
  EXPECT_LT(flush_timeout, std::chrono::seconds(15));
  start();
  taken->stuck = true;
  add("/a");
  ASSERT_TRUE(taken->wait([&] { return taken->waits; }));
  log.reset();
  taken->set(&taken->stuck, false);
  ASSERT_TRUE(taken->wait([&] { return !taken->lines.empty(); })) << "the thread has what it needs";
}

TEST_F(AuditLogTest, ReopensWithoutAnythingToWrite) {
  start();
  log->reopen();
  ASSERT_TRUE(taken->wait([&] { return taken->reopened == 1; }));
}

}  // namespace
}  // namespace conclave::server::audit_log_test
