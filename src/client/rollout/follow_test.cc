#include "client/rollout/follow.h"

#include <gtest/gtest.h>
#include <map>
#include <utility>

#include "client/chubby/fake.h"
#include "client/rollout/reports.h"
#include "sim/world/world.h"

namespace conclave::rollout::follow_test {
namespace {

using Disk = std::map<std::string, Bytes>;  // files, links and directories

class MemoryFiles final : public LocalFiles {
 public:
  explicit MemoryFiles(Disk& disk) : disk_(disk) {}
  std::string path_of(const std::string& name) const override { return name; }
  std::optional<FileStatus> status(const std::string& name) override {
    return disk_.contains(name) ? std::optional(FileStatus{.size = disk_[name].size()}) : std::nullopt;
  }
  std::vector<std::string> list(const std::string& /*directory*/) override { return {}; }
  Bytes read(const std::string& name) override { return disk_.contains(name) ? disk_[name] : ""; }
  std::string read_link(const std::string& name) override { return read(name); }
  std::optional<uint64_t> free_bytes() override { return std::nullopt; }
  Result<> make_directories(const std::string& name) override { return write(name, ""); }
  Result<> write(const std::string& name, BytesView bytes) override {
    disk_[name] = bytes;
    return {};
  }
  Result<> make_link(const std::string& name, const std::string& target) override { return write(name, target); }
  Result<> rename(const std::string& from, const std::string& to) override {
    return write(to, disk_.extract(from).mapped());
  }
  Result<> remove(const std::string& name) override {
    disk_.erase(name);
    return {};
  }
  void touch(const std::string& /*directory*/) override {}
  Result<> finish_file(const std::string& /*name*/, uint64_t /*size*/, bool /*executable*/) override { return {}; }
  Result<> sync_directory(const std::string& /*directory*/) override { return {}; }

 private:
  Disk& disk_;
};

// Completes all downloads when the test says so.
class ManualTransfers final : public Transfers {
 public:
  explicit ManualTransfers(std::function<void()> changed) : changed_(std::move(changed)) {}
  void fetch(const Manifest& manifest, const std::string& /*directory*/) override { all_.try_emplace(manifest.id); }
  void offer(const Manifest& /*manifest*/, const std::string& /*directory*/) override {}
  void remove(const std::string& id) override { all_.erase(id); }
  void set_trackers(const std::vector<std::string>& /*urls*/) override {}
  const Progress& progress(const std::string& id) const override { return all_.at(id); }

  void complete(Disk* disk) {
    for (auto& [id, progress] : all_) {
      if (!std::exchange(progress.complete, true)) (*disk)["contents/" + id + "/app"] = "x";
    }
    changed_();
  }

 private:
  const std::function<void()> changed_;
  std::map<std::string, Progress> all_;
};

class Quiet final : public Context {
 public:
  using Context::Context;
  void tell(std::string_view /*event*/, std::string_view /*version*/, std::string_view /*text*/) override {}
  void complain(std::string_view /*text*/) override {}
  std::string describe(std::string_view node, const chubby::CallError& /*error*/) const override {
    return std::string(node);
  }
  void reached() override {}
  void finish(Ending /*ending*/) override {}
  bool finished() const override { return false; }
};

// A manifest is its id here.
Result<Manifest> parse(const Bytes& id) {
  return Manifest{.torrent = id, .id = id, .name = "app", .size = 1, .files = {{.path = "app", .size = 1}}};
}

class RolloutFollowing : public testing::Test {
 protected:
  RolloutFollowing() {
    theirs.open("/r", {.creation = chubby::Creation::must, .directory = true}, [](const auto& /*opened*/) {});
    put("1", Bytes(40, '1'));
    put("2", Bytes(40, '2'));
    put("current", "2 0 1");
    const auto start = [this](std::function<void()> changed) {
      auto made = std::make_unique<ManualTransfers>(std::move(changed));
      transfers = made.get();
      return made;
    };
    EXPECT_TRUE(follower.begin({.files = std::make_unique<MemoryFiles>(disk),
                                .worker = {std::shared_ptr<void>(), &env.snapshot_worker},
                                .start_transfers = start}));
    complete_downloads();
  }
  void wait() { world.run_for(Duration::seconds(2)); }
  void complete_downloads() {
    wait();
    transfers->complete(&disk);
    wait();
  }
  // Without contents it deletes the file.
  void put(const std::string& name, const std::optional<Bytes>& contents) {
    theirs.open("/r/" + name, {.mode = {.write = true}, .creation = chubby::Creation::if_missing},
                [&](const chubby::Outcome<chubby::Opened>& opened) {
                  if (contents) theirs.set_contents(opened->handle, *contents, std::nullopt, nullptr);
                  if (!contents) theirs.remove(opened->handle, nullptr);
                });
    wait();
  }
  Report report() {
    std::vector<Report> all;
    reports.read([&](const auto& read) { all = *read; });
    wait();
    EXPECT_EQ(all.size(), 1U);
    return all.empty() ? Report() : all.front();
  }

  sim::World world{1};
  env::World env = world.client(0).env();
  chubby::FakeCell cell;
  chubby::Fake mine{cell, env.executor};
  chubby::Fake theirs{cell, env.executor};
  Quiet context{env, mine};
  Quiet observer{env, theirs};
  Reports reports{observer, "/r"};
  Disk disk;
  ManualTransfers* transfers = nullptr;
  Follower follower{context, {.directory = "/r", .machine = "m", .parse_manifest = parse}};
};

TEST_F(RolloutFollowing, R1_ADeletedContentIsFetchedAgainBeforeTheSwitch) {
  EXPECT_EQ(report().ready, (std::vector<std::string>{"1", "2"}));
  disk.erase("contents/" + Bytes(40, '2') + "/app");
  put("current", "2");
  EXPECT_TRUE(disk.contains(disk["current"]));
  EXPECT_EQ(report().version, "1");
  complete_downloads();
  EXPECT_EQ(report().version, "2");
}

TEST_F(RolloutFollowing, ADeletedManifestPreventsASwitchButNotARollback) {
  put("current", "2 100 1");
  put("1", std::nullopt);
  put("current", "2 0 1");
  EXPECT_EQ(report().version, "1");
  EXPECT_EQ(report().error, "");
  put("2", std::nullopt);
  put("current", "2 100 1");
  EXPECT_EQ(report().version, "1");
  EXPECT_TRUE(report().failing);
}

TEST_F(RolloutFollowing, TheReportReturnsAfterTheSessionHasExpired) {
  const Report before = report();
  mine.expire();
  wait();
  EXPECT_EQ(report(), before);
}

}  // namespace
}  // namespace conclave::rollout::follow_test
