// conclave_corosync_load NAME: a member of a closed process group of Corosync, for tools/bench/groups.py. It takes runs
// (measure/groups/load.h) from its standard input, a line each, and prints a line of JSON for each membership and each
// run, until its input ends.
#include <cerrno>
#include <chrono>
#include <corosync/cpg.h>
#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <poll.h>
#include <string>
#include <thread>
#include <unistd.h>

#include "measure/groups/load.h"

namespace {

using namespace conclave;
using measure::groups::Record;
using measure::groups::Sender;

constexpr int kBurst = 64;         // messages between two looks at what has come
constexpr int kPauseMs = 1;        // when Corosync takes no more
constexpr int kStartSeconds = 30;  // its daemon may still be starting

uint64_t now_ns() {
  return static_cast<uint64_t>(std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1));
}

[[noreturn]] void give_up(std::string_view why) {
  fmt::print(stderr, "conclave_corosync_load: {}\n", why);
  std::_Exit(1);
}

void say(std::string_view line) {
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

struct Member {
  explicit Member(uint32_t name) : sender(name), record(name) {}
  Sender sender;
  Record record;
  cpg_handle_t handle = 0;
};

Member* member_of(cpg_handle_t handle) {
  void* context = nullptr;
  cpg_context_get(handle, &context);
  return static_cast<Member*>(context);
}

void on_message(cpg_handle_t handle, const cpg_name* /*group*/, uint32_t /*node*/, uint32_t /*pid*/, void* message,
                size_t size) {
  Member* member = member_of(handle);
  const auto is_own = member->record.deliver({static_cast<const char*>(message), size}, now_ns());
  if (!is_own) give_up(is_own.error().message);
  if (*is_own) member->sender.heard_own();
  if (const auto report = member->record.report()) say(*report);
}

void on_members(cpg_handle_t /*handle*/, const cpg_name* /*group*/, const cpg_address* /*members*/, size_t count,
                const cpg_address* /*left*/, size_t /*left_count*/, const cpg_address* /*joined*/,
                size_t /*joined_count*/) {
  say(fmt::format(R"({{"members": {}, "at_ns": {}}})", count, now_ns()));
}

// `call` again and again until the daemon takes it.
template <typename Call>
void insist(std::string_view what, const Call& call) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(kStartSeconds);
  for (cs_error_t error = call(); error != CS_OK; error = call()) {
    if (std::chrono::steady_clock::now() > until) give_up(fmt::format("{}: error {}", what, static_cast<int>(error)));
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

void join(Member* member) {
  cpg_model_v1_data_t calls{.model = CPG_MODEL_V1};
  calls.cpg_deliver_fn = on_message;
  calls.cpg_confchg_fn = on_members;
  insist("cpg_model_initialize", [&] {
    // The library takes any model by a pointer to what all begin with.
    return cpg_model_initialize(&member->handle, CPG_MODEL_V1, reinterpret_cast<cpg_model_data_t*>(&calls), member);
  });
  cpg_name group{.length = 5, .value = "bench"};
  insist("cpg_join", [&] { return cpg_join(member->handle, &group); });
}

// False if Corosync takes no more for now.
bool send_due(Member* member) {
  for (int i = 0; i < kBurst; ++i) {
    const std::string_view message = member->sender.due(now_ns());
    if (message.empty()) return true;
    const iovec part{.iov_base = const_cast<char*>(message.data()), .iov_len = message.size()};
    const cs_error_t error = cpg_mcast_joined(member->handle, CPG_TYPE_AGREED, &part, 1);
    if (error == CS_ERR_TRY_AGAIN) return false;
    if (error != CS_OK) give_up(fmt::format("cpg_mcast_joined: error {}", static_cast<int>(error)));
    member->sender.sent();
  }
  return true;
}

// Begins the runs of whole lines. False at the end of the input.
bool read_commands(Member* member, std::string* input) {
  char buffer[256];
  const ssize_t count = ::read(STDIN_FILENO, buffer, sizeof(buffer));
  if (count <= 0) return count < 0 && errno == EINTR;
  input->append(buffer, static_cast<size_t>(count));
  for (size_t end = input->find('\n'); end != std::string::npos; end = input->find('\n')) {
    const auto begun = member->sender.begin(input->substr(0, end), now_ns());
    if (!begun) give_up(begun.error().message);
    input->erase(0, end + 1);
  }
  return true;
}

void work(Member* member) {
  std::string input;
  int messages = -1;
  cpg_fd_get(member->handle, &messages);
  for (;;) {
    const bool is_taking = send_due(member);
    const bool has_more = !member->sender.due(now_ns()).empty();
    pollfd ready[] = {{.fd = messages, .events = POLLIN, .revents = 0},
                      {.fd = STDIN_FILENO, .events = POLLIN, .revents = 0}};
    const int wait_ms = !has_more ? -1 : is_taking ? 0 : kPauseMs;
    if (poll(ready, 2, wait_ms) < 0 && errno != EINTR) give_up("poll fails");
    if (ready[0].revents != 0) {
      const cs_error_t error = cpg_dispatch(member->handle, CS_DISPATCH_ALL);
      if (error != CS_OK && error != CS_ERR_TRY_AGAIN)
        give_up(fmt::format("cpg_dispatch: error {}; has the daemon ended?", static_cast<int>(error)));
    }
    if (ready[1].revents != 0 && !read_commands(member, &input)) return;
  }
}

}  // namespace

int main(int argc, char** argv) {
  const uint64_t name = argc == 2 ? std::strtoul(argv[1], nullptr, 10) : 0;
  if (name == 0) give_up("usage: conclave_corosync_load NUMBER");
  Member member(static_cast<uint32_t>(name));
  join(&member);
  work(&member);
  cpg_finalize(member.handle);
  return 0;
}
