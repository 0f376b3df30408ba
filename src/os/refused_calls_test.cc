// What the machine or its filters refuse: system calls newer than the filter of a container, threads at their limit.
#include <cerrno>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "os/files/files.h"
#include "os/network/resolver.h"
#include "os/process/child_watch.h"
#include "os/process/inheritance.h"
#include "os/socket_calls.h"
#include "os/testing/emulator.h"
#include "os/testing/filter.h"
#include "os/testing/world.h"
#include "os/world.h"

namespace conclave::os::refused_calls_test {
namespace {

const std::vector<int> kRefusals = {ENOSYS, EPERM, EACCES};

class RefusedCalls : public testing::Test {
  void SetUp() override {
    if (is_emulated()) GTEST_SKIP() << "qemu-user has no seccomp filters";
  }
};

TEST_F(RefusedCalls, TheLoopWaitsWithTheOlderCall) {
  for (const int code : kRefusals) {
    run_apart([&] {
      refuse_calls({{SYS_epoll_pwait2, code}});
      Loop loop;
      bool waited = false;
      loop.schedule(Duration::millis(2), [&] { waited = true; });
      EXPECT_TRUE(run_until(loop, [&] { return waited; }));
    });
  }
}

TEST_F(RefusedCalls, DescriptorsAreKeptFromChildrenOneByOne) {
  for (const int code : {ENOSYS, EINVAL, EPERM}) {
    run_apart([&] {
      refuse_calls({{SYS_close_range, code}});
      const Fd inheritable(dup(STDERR_FILENO));
      close_all_on_exec();
      EXPECT_EQ(fcntl(inheritable.get(), F_GETFD), FD_CLOEXEC);
      EXPECT_EQ(fcntl(STDERR_FILENO, F_GETFD), 0);
    });
  }
}

TEST_F(RefusedCalls, FilesAreSyncedWithTheOlderCalls) {
  for (const int code : {ENOSYS, EPERM, EACCES, EOPNOTSUPP}) {
    run_apart([&] {
      const TemporaryDirectory directory;
      auto files = Files::open_directory(directory.path()).value();
      auto file = files->open("f", env::Files::Open::create_new).value();
      refuse_calls({{SYS_pwritev2, code}, {SYS_fallocate, code}});
      EXPECT_TRUE(file->resize(8192));
      EXPECT_TRUE(file->write_and_sync(0, "durable"));
      EXPECT_EQ(file->read_at(0, 7).value(), "durable");
      refuse_calls({{SYS_fdatasync, EIO}});
      EXPECT_FALSE(file->write_and_sync(0, "written, but not synced"));
    });
  }
}

// Nothing but a power cut would notice otherwise that a file is not synced.
TEST_F(RefusedCalls, WhatIsSyncedTellsWhenItFails) {
  run_apart([] {
    const TemporaryDirectory directory;
    auto files = Files::open_directory(directory.path()).value();
    auto file = files->open("f", env::Files::Open::create_new).value();
    refuse_calls({{SYS_pwritev2, EIO, RWF_DSYNC, 5}, {SYS_fdatasync, EIO}, {SYS_fsync, EIO}});
    EXPECT_TRUE(file->write_at(0, "not asked to be durable"));
    EXPECT_FALSE(file->write_and_sync(0, "durable"));
    EXPECT_FALSE(file->sync());
    EXPECT_FALSE(files->sync_directory(""));
  });
}

TEST_F(RefusedCalls, SocketsAreServedOneByOne) {
  for (const long call : {SYS_io_uring_setup, SYS_io_uring_enter}) {
    for (const int code : kRefusals) {
      run_apart([&] {
        refuse_calls({{call, code}});
        int ends[2];
        ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
        SocketCalls calls;
        for (int round = 0; round < 2; ++round) {
          char text[] = "abc";
          std::array<iovec, 3> parts;
          std::array<msghdr, 3> messages{};
          for (size_t i = 0; i < 3; ++i) {
            parts[i] = {.iov_base = text + i, .iov_len = 1};
            messages[i].msg_iov = &parts[i];
            messages[i].msg_iovlen = 1;
            calls.send(ends[0], &messages[i]);
          }
          for (const ssize_t sent : calls.run()) EXPECT_EQ(sent, 1);
          char got[8] = {};
          EXPECT_EQ(read(ends[1], got, sizeof(got)), 3);
          EXPECT_STREQ(got, "abc");
        }
      });
    }
  }
}

// Linux 5.1 to 5.5 answers the probe with EINVAL. Here an attempt to use the ring all the same would abort.
TEST_F(RefusedCalls, ARingThatCannotBeProbedIsNotUsed) {
  run_apart([] {
    refuse_calls({{SYS_io_uring_register, EINVAL}, {SYS_io_uring_enter, EBADF}});
    int ends[2];
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    ASSERT_EQ(write(ends[0], "abc", 3), 3);
    SocketCalls calls;
    char got[4] = {};
    for (size_t i = 0; i < 3; ++i) calls.receive(ends[1], got + i, 1);
    for (const ssize_t received : calls.run()) EXPECT_EQ(received, 1);
    EXPECT_STREQ(got, "abc");
  });
}

TEST_F(RefusedCalls, TheEndOfAChildIsNoticed) {
  for (const int code : {0, ENOSYS, EPERM}) {
    run_apart([&] {
      if (code != 0) refuse_calls({{SYS_pidfd_open, code}});
      Loop loop;
      const pid_t child = fork();
      if (child == 0) _exit(7);
      int status = 0;
      std::unique_ptr<ChildWatch> watch;
      watch = std::make_unique<ChildWatch>(loop, child, [&] {
        if (waitpid(child, &status, WNOHANG) == child) watch.reset();
      });
      EXPECT_TRUE(run_until(loop, [&] { return watch == nullptr; }));
      EXPECT_EQ(WEXITSTATUS(status), 7);
    });
  }
}

class Reader final : public env::StreamHandler {
 public:
  void on_data(BytesView /*bytes*/) override {}
  void on_closed(const Error& reason) override { closed = reason; }
  std::optional<Error> closed;
};

// One more connection than the machine has room for is lost; nobody else notices.
TEST_F(RefusedCalls, AConnectionThatCannotBeWatchedIsClosed) {
  run_apart([] {
    Loop loop;
    Network network(loop);
    std::unique_ptr<env::Stream> accepted, connected;
    const auto listener =
        network.listen({.host = "127.0.0.1", .port = 0}, [&](auto stream) { accepted = std::move(stream); }).value();
    const auto connect = [&](auto done) { network.connect(listener->local(), kHangTimeout, std::move(done)); };
    connect([&](auto stream) { connected = std::move(stream).value(); });
    ASSERT_TRUE(run_until(loop, [&] { return accepted && connected; }));
    refuse_calls({{SYS_epoll_ctl, ENOSPC}});
    Reader reader;
    accepted->set_handler(&reader);
    EXPECT_FALSE(reader.closed.has_value()) << "never from inside the call";
    ASSERT_TRUE(run_until(loop, [&] { return reader.closed.has_value(); }));
    EXPECT_EQ(reader.closed->kind, ErrorKind::limit);
    std::string outcome;
    connect([&](auto stream) { outcome = stream ? "connected" : stream.error().message; });
    ASSERT_TRUE(run_until(loop, [&] { return !outcome.empty(); }));
    EXPECT_TRUE(outcome.contains("max_user_watches")) << outcome;
  });
}

// At the limit of threads or processes the kernel answers EAGAIN.
TEST_F(RefusedCalls, ALookUpWithoutAThreadFailsAndTheNextOneMayNot) {
  run_apart([] {
    Loop loop;
    Network network(
        loop, std::make_unique<Resolver>(loop, [](const env::Address& address) {
          return Result<std::vector<SocketAddress>>(resolve_literal({.host = "127.0.0.1", .port = address.port}));
        }));
    std::string outcome;
    const auto look_up = [&](const char* name) {
      outcome.clear();
      network.resolve({.host = name, .port = 1}, kHangTimeout,
                      [&](auto found) { outcome = found ? found->front().host : found.error().message; });
      EXPECT_EQ(outcome, "") << "never from inside the call";
      EXPECT_TRUE(run_until(loop, [&] { return !outcome.empty(); }));
      return outcome;
    };
    EXPECT_EQ(look_up("known.example"), "127.0.0.1");
    refuse_calls({{SYS_clone, EAGAIN}, {SYS_clone3, EAGAIN}});
    for (size_t i = 0; i <= Resolver::kThreadsMax; ++i) {
      EXPECT_TRUE(look_up("new.example").starts_with("resolve new.example: cannot start a thread: ")) << outcome;
    }
    EXPECT_EQ(look_up("known.example"), "127.0.0.1");
    EXPECT_EQ(network.lookups_waiting(), 0u);
  });
}

TEST_F(RefusedCalls, AWorldWithoutThreadsIsAnErrorInWords) {
  run_apart([] {
    refuse_calls({{SYS_clone, EAGAIN}, {SYS_clone3, EAGAIN}});
    const auto world = World::create({});
    ASSERT_FALSE(world.has_value());
    EXPECT_EQ(world.error().kind, ErrorKind::limit);
    EXPECT_TRUE(world.error().message.contains("TasksMax")) << world.error().message;
  });
}

}  // namespace
}  // namespace conclave::os::refused_calls_test
