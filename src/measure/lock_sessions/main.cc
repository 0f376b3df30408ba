// Many sessions of the lock service in one process, each a client of the library, for tools/bench/proxies.py.
//
//   conclave_lock_sessions HOST:PORT,... SOURCE SESSIONS
//
// Its sockets have the addresses SOURCE.1 to SOURCE.250 in turn, SOURCE being such as 127.43.0. Every session opens the
// file /measured and keeps it in its cache; a process with one session creates it. Times are microseconds of
// CLOCK_MONOTONIC, which all processes share.
//
//   prints `opened T`                  when all have the file
//   reads  `write TEXT`                one session writes it; prints `written T`
//   reads  `read TEXT`                 all read it, and must find that; prints `read T`
//   prints `back T JEOPARDIES NEW`     when all have their first lease from a new master; NEW counts the connections
//                                      that they have opened since the last such line, or since `opened`
//   prints `FAILED ...` and ends       when a call fails or a session expires
#include <fmt/format.h>
#include <memory>
#include <stdio.h>
#include <string>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>
#include <vector>

#include "base/codec/text.h"
#include "client/chubby/client.h"
#include "env/address.h"
#include "measure/lock_sessions/client_host.h"
#include "os/open_files.h"
#include "os/world.h"

namespace conclave {
namespace {

constexpr size_t kOpenedAtOnce = 200;
constexpr char kFile[] = "/measured";

void say(std::string_view what, std::string_view more = {}) {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  fmt::print("{} {} {}\n", what, now.tv_sec * 1'000'000 + now.tv_nsec / 1'000, more);
  fflush(stdout);
}

[[noreturn]] void give_up(std::string_view why) {
  say("FAILED", why);
  _exit(1);
}

template <class T>
const T& good(const chubby::Outcome<T>& outcome) {
  if (!outcome) give_up(fmt::format("{} {}", to_string(outcome.error().code), outcome.error().message));
  return *outcome;
}

class Sessions final : os::Watcher {
 public:
  Sessions(os::World& world, std::string source, const chubby::Options& options, size_t count)
      : world_(world), sources_{.prefix = std::move(source)}, members_(count) {
    const env::World env = world.env();
    for (Member& member : members_) {
      member.host = std::make_unique<measure::ClientHost>(world, sources_);
      member.client = std::make_unique<chubby::Client>(env.clock, *member.host, *member.host, env.entropy, options);
      member.client->on_session([this, &member](chubby::SessionEvent event) {
        if (event == chubby::SessionEvent::expired) give_up("a session expired: " + member.client->last_failure());
        if (event == chubby::SessionEvent::jeopardy) ++jeopardies_;
      });
    }
    for (size_t i = 0; i < kOpenedAtOnce; ++i) open_next();
    world.loop().watch(STDIN_FILENO, EPOLLIN, this);
  }
  ~Sessions() override { world_.loop().unwatch(STDIN_FILENO, this); }

 private:
  struct Member {
    std::unique_ptr<measure::ClientHost> host;
    std::unique_ptr<chubby::Client> client;
    chubby::HandleId file;
    uint64_t epoch = 0;  // of the last master that it had a lease of
  };

  void open_next() {
    if (next_ == members_.size()) return;
    const bool writes = next_ == 0;
    Member& member = members_[next_++];
    chubby::OpenOptions options{.mode = {.read = true, .write = writes}};
    if (members_.size() == 1) options.creation = chubby::Creation::if_missing;
    options.on_event = [this, &member](const chubby::Event& event) {
      if (event.kind == chubby::EventKind::fail_over) on_fail_over(member);
    };
    member.client->open(kFile, std::move(options), [this, &member](const chubby::Outcome<chubby::Opened>& opened) {
      member.file = good(opened).handle;
      member.epoch = member.client->epoch();
      member.client->get_contents(member.file, [this](const chubby::Outcome<chubby::Contents>& contents) {
        good(contents);
        if (++opened_ == members_.size()) say("opened", std::to_string(std::exchange(sources_.connections, 0)));
        open_next();
      });
    });
  }

  // The notice comes with the first lease of the new master.
  void on_fail_over(Member& member) {
    if (std::exchange(member.epoch, member.client->epoch()) == member.client->epoch()) return;
    if (++back_ % members_.size() == 0)
      say("back", fmt::format("{} {}", std::exchange(jeopardies_, 0), std::exchange(sources_.connections, 0)));
  }

  void on_ready(uint32_t) override {
    char buffer[256];
    const ssize_t n = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (n <= 0) _exit(0);  // without the good-byes of ten thousand sessions
    std::string_view line = trimmed(std::string_view(buffer, static_cast<size_t>(n)), "\n");
    const bool writes = take_until(' ', &line) == "write";
    text_ = line;
    if (!writes) return read_all();
    members_.front().client->set_contents(members_.front().file, text_, std::nullopt,
                                          [](const chubby::Outcome<chubby::Stat>& done) {
                                            good(done);
                                            say("written");
                                          });
  }

  void read_all() {
    for (Member& member : members_) {
      member.client->get_contents(member.file, [this](const chubby::Outcome<chubby::Contents>& contents) {
        if (good(contents).contents != text_) give_up("a stale read: " + contents->contents);
        if (++reads_ % members_.size() == 0) say("read");
      });
    }
  }

  os::World& world_;
  measure::Sources sources_;
  std::vector<Member> members_;
  size_t next_ = 0, opened_ = 0, reads_ = 0, back_ = 0, jeopardies_ = 0;
  std::string text_;  // of the file
};

int run(std::string_view servers, const std::string& source, std::string_view sessions) {
  chubby::Options options;
  while (!servers.empty()) {
    const auto address = env::parse_address(take_until(',', &servers));
    if (!address) give_up("the servers must be given as HOST:PORT,...");
    options.replicas.push_back(*address);
  }
  const auto from = os::resolve_literal({.host = source + ".1", .port = 0});
  const size_t count = parse_number<size_t>(sessions).value_or(0);
  if (options.replicas.empty() || from.empty() || count == 0) give_up("bad arguments");
  os::make_room_for_clients("load", static_cast<int64_t>(2 * count), "SESSIONS");
  const auto world = os::World::create({});
  if (!world) give_up(world.error().message);
  Sessions all(**world, source, options, count);
  (*world)->run();
  return 0;
}

}  // namespace
}  // namespace conclave

int main(int argc, char** argv) {
  if (argc == 4) return conclave::run(argv[1], argv[2], argv[3]);
  fmt::print(stderr, "usage: conclave_lock_sessions HOST:PORT,... SOURCE SESSIONS\n");
  return 2;
}
