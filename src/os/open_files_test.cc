// The reserve of descriptors, on real sockets under a low limit.
#include "os/open_files.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include "base/log.h"
#include "os/files/files.h"
#include "os/peers/peers.h"
#include "os/testing/filter.h"
#include "os/testing/world.h"

namespace conclave::os::open_files_test {
namespace {

constexpr rlim_t kLow = 256;

void set_limit(rlim_t soft, rlim_t hard) {
  const rlimit limit{.rlim_cur = soft, .rlim_max = hard};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

class Lines {
 public:
  Lines() {
    log::set_sink([this](log::Level, std::string_view, std::string_view message, log::Fields fields) {
      text_ += message;
      for (const auto& field : fields) text_ += " " + std::string(field.key) + "=" + field.value;
      text_ += "\n";
    });
  }
  ~Lines() { log::set_sink({}); }
  bool contains(std::string_view part) const { return text_.contains(part); }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

class Client final : public env::StreamHandler {
 public:
  Client(Loop& loop, Network& network, const env::Address& address) {
    network.connect(address, kHangTimeout, [this](auto result) {
      ASSERT_TRUE(result) << result.error().message;
      stream_ = *std::move(result);
      stream_->set_handler(this);
    });
    EXPECT_TRUE(run_until(loop, [&] { return stream_ != nullptr; }));
  }
  void on_data(BytesView bytes) override { text += bytes; }
  void on_closed(const Error& /*reason*/) override { closed = true; }
  std::string text;
  bool closed = false;

 private:
  std::unique_ptr<env::Stream> stream_;
};

class Receiver final : public env::PeerReceiver {
 public:
  void on_peer_frame(ReplicaId, BytesView) override {}
  void on_peer_up(ReplicaId) override { up = true; }
  void on_peer_down(ReplicaId) override { up = false; }
  bool up = false;
};

TEST(OpenFiles, ClientsNeverGetTheLastDescriptors) {
  run_apart([] {
    set_limit(kLow, kLow);
    const Lines lines;
    const TemporaryDirectory directory;
    auto files = Files::open_directory(directory.path()).value();
    Loop loop;
    Network network(loop);
    std::vector<std::unique_ptr<env::Stream>> accepted;
    auto listener = network
                        .listen({.host = "127.0.0.1", .port = 0},
                                [&](auto stream) {
                                  stream->write("welcome");
                                  accepted.push_back(std::move(stream));
                                })
                        .value();
    const auto peers = [&](uint8_t id, env::PeerTable table, Receiver* receiver) {
      PeerOptions options;
      options.self = ReplicaId(id);
      options.listen = {.host = "127.0.0.1", .port = 0};
      options.connect_timeout = kHangTimeout;
      auto made = Peers::create(loop, network, id, std::move(options)).value();
      made->set_peers(std::move(table));
      made->open(env::Channel::engine, receiver);
      made->start();
      return made;
    };
    Receiver here, there;
    const auto one = peers(1, {.version = 0, .replicas = {{ReplicaId(2), {}}}}, &here);

    std::vector<Fd> held;  // as if by clients
    while (held.empty() || static_cast<rlim_t>(held.back().get()) < kLow - kLow / 4 - 1) {
      held.emplace_back(open("/dev/null", O_RDONLY | O_CLOEXEC));
    }
    Client refused(loop, network, listener->local());
    EXPECT_TRUE(run_until(loop, [&] { return refused.closed; }));
    EXPECT_EQ(refused.text, "");
    EXPECT_TRUE(lines.contains("refused a client")) << lines.text();
    EXPECT_TRUE(lines.contains("open_files_max=256")) << lines.text();

    const auto two = peers(2, {.version = 0, .replicas = {{ReplicaId(1), one->local()}}}, &there);
    EXPECT_TRUE(run_until(loop, [&] { return here.up && there.up; })) << "a replica still gets through";
    EXPECT_TRUE(files->open("journal", env::Files::Open::create_new)) << "and a file";

    held.clear();
    Client admitted(loop, network, listener->local());
    EXPECT_TRUE(run_until(loop, [&] { return admitted.text == "welcome"; }));
    EXPECT_FALSE(admitted.closed);
  });
}

TEST(OpenFiles, TheLimitIsRaisedAndSaidToBeTooLow) {
  run_apart([] {
    set_limit(kLow, 2 * kLow);
    const Lines lines;
    EXPECT_EQ(open_files_max(), 256);
    make_room_for_clients("server", 256, "a setting");
    EXPECT_EQ(open_files_max(), 512);
    EXPECT_EQ(lines.text(), "");
    make_room_for_clients("server", 257, "a setting");
    EXPECT_TRUE(lines.contains("LimitNOFILE=513")) << lines.text();
    EXPECT_TRUE(lines.contains("or lower a setting")) << lines.text();
  });
}

}  // namespace
}  // namespace conclave::os::open_files_test
