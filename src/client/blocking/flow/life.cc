#include "client/blocking/flow/life.h"

#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <mutex>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "client/blocking/flow/replay.h"
#include "client/flow/history.h"
#include "client/flow/seat.h"

namespace conclave::flow {
namespace {

std::string this_process() {
  char host[256] = {};
  (void)gethostname(host, sizeof(host) - 1);
  return fmt::format("{}, pid {}", host, getpid());
}

// Host names cannot tell: containers and cloned machines may share one.
std::string this_network() {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  std::error_code error;
  const std::filesystem::path space = std::filesystem::read_symlink("/proc/thread-self/ns/net", error);
  return boot.empty() || error ? "" : fmt::format("{} {}", boot, space.string());
}

// Most programs install no log, and a flow that has stalled gives no other sign.
void print_unless_logged(const std::string& why) {
  if (log::enabled(log::Level::warning)) return;
  (void)std::fputs(fmt::format("conclave flow: cannot deliver messages: {}\n", why).c_str(), stderr);
}

}  // namespace

// The side of the client's loop. It tells the other one by tasks, until the Life lets go of it.
class Life::Session final : public blocking::Tenant {
 public:
  Session(Life& life, Seat::Taker taker) : life_(life), loop_(life.world_->loop()), taker_(std::move(taker)) {}

  void begin(chubby::LockService& service) {
    if (service.session_state() == chubby::SessionState::expired) service.restart();
    seat_ =
        std::make_unique<Seat>(service, taker_,
                               Seat::Hear{.taken =
                                              [this](Result<uint64_t> life) {
                                                tell([life = std::move(life)](Lifecycle& one) { one.on_taken(life); });
                                              },
                                          .lost = [this] { tell([](Lifecycle& one) { one.on_lost(); }); },
                                          .record =
                                              [this](const chubby::Outcome<chubby::Contents>& there) {
                                                tell([there](Lifecycle& one) { one.on_record(there); });
                                              }});
    seat_->take();
  }
  // Nothing is told afterwards.
  void end() { seat_.reset(); }
  Seat* seat() const { return seat_.get(); }
  template <class Tell>
  void tell(Tell tell) {
    loop_.post([&life = life_, tell = std::move(tell)]() mutable { tell(*life.lifecycle_); });
  }

 private:
  void on_session(chubby::SessionEvent event) override {
    if (event != chubby::SessionEvent::expired || seat_ == nullptr) return;
    tell([](Lifecycle& one) { one.on_expired(); });
  }
  void on_end() override {
    if (seat_ == nullptr) return;
    seat_.reset();
    tell([](Lifecycle& one) { one.fail_with({ErrorKind::closed, "the flow's Conclave client was destroyed"}); });
  }

  Life& life_;
  os::Loop& loop_;
  const Seat::Taker taker_;
  std::unique_ptr<Seat> seat_;
};

// What the outside calls, from any thread, perhaps when all is over.
class Life::Waker {
 public:
  explicit Waker(Life& life) : life_(&life) {}
  void wake() {
    const std::lock_guard lock(mutex_);
    if (life_ == nullptr) return;
    life_->world_->loop().post([&life = *life_] { life.lifecycle_->wake(); });
  }
  void end() {
    const std::lock_guard lock(mutex_);
    life_ = nullptr;
  }

 private:
  std::mutex mutex_;
  Life* life_;  // guarded by mutex_
};

Life::Life(const blocking::Client& client, std::string flow, Name name, Process& process, const Options& options)
    : core_(client.core()), flow_(std::move(flow)), name_(std::move(name)), process_(process), options_(options) {}

// The session first: it tells the loop. The worker of the disk may still write; the world waits for it.
Life::~Life() {
  if (waker_ != nullptr) waker_->end();
  if (session_ != nullptr) {
    core_->run([this] { session_->end(); });
  }
  lifecycle_.reset();
}

Result<uint64_t> Life::open(const std::string& network) {
  auto world = os::World::create({.data_directory = options_.directory});
  if (!world) return std::unexpected(world.error());
  world_ = *std::move(world);
  waker_ = std::make_shared<Waker>(*this);
  lifecycle_ = std::make_unique<Lifecycle>(Lifecycle::Parts{.world = world_->env(),
                                                            .cell = *this,
                                                            .program = process_,
                                                            .outside = options_.outside,
                                                            .wake = [waker = waker_] { waker->wake(); },
                                                            .ended =
                                                                [this](Result<End> how) {
                                                                  end_ = std::move(how);
                                                                  world_->stop();
                                                                },
                                                            .undeliverable = print_unless_logged},
                                           Lifecycle::Settings{.flow = flow_,
                                                               .config = {.name = name_,
                                                                          .keep = options_.keep,
                                                                          .checkpoint_every = options_.checkpoint_every,
                                                                          .log_bytes_max = options_.log_bytes_max},
                                                               .address = options_.address,
                                                               .network = network});
  return lifecycle_->open();
}

Result<Life::End> Life::take_checkpoint() {
  std::error_code error;
  if (options_.keep != Keep::log ||
      !std::filesystem::exists(std::filesystem::path(options_.directory) / kJournalDirectory, error)) {
    return fail(ErrorKind::not_found,
                fmt::format("cannot take a checkpoint: {} has no journal; only a flow in `log` mode writes a journal",
                            options_.directory));
  }
  if (const auto place = open({}); !place) return std::unexpected(place.error());
  world_->loop().post([this] { lifecycle_->stop(); });
  world_->run();
  return *std::move(end_);
}

Result<Life::End> Life::run() {
  const std::string network = this_network();
  const auto place = open(network);
  if (!place) return std::unexpected(place.error());
  if (auto left = write_command(world_->env().files, this_command()); !left) return std::unexpected(left.error());

  const auto stop = [this] { lifecycle_->stop(); };
  if (!options_.stop_signals.empty()) world_->on_signal(options_.stop_signals, [stop](int) { stop(); });
  const std::stop_callback stopping(options_.stop, [this, stop] { world_->loop().post(stop); });
  log::debug("flow", "begins", {{"process", name_}});
  session_ = std::make_shared<Session>(
      *this, Seat::Taker{.flow = flow_, .name = name_, .place = *place, .where = this_process(), .network = network});
  const bool has_client = core_->run([this] {
    if (core_->service() == nullptr) return;
    core_->add(session_);
    session_->begin(*core_->service());
  });
  if (!has_client) return fail(ErrorKind::closed, "the flow's Conclave client was destroyed");
  world_->run();
  return *std::move(end_);
}

// --- on the client's loop

void Life::read() {
  core_->post([session = session_] {
    if (session->seat() != nullptr) session->seat()->read();
  });
}

void Life::write(Bytes record, uint64_t over) {
  core_->post([session = session_, record = std::move(record), over]() mutable {
    if (session->seat() != nullptr) session->seat()->write(std::move(record), over);
  });
}

void Life::check(std::string sequencer, std::move_only_function<void(bool)> done) {
  core_->post([session = session_, sequencer = std::move(sequencer), done = std::move(done)]() mutable {
    if (session->seat() == nullptr) return;
    session->seat()->check(sequencer, [session = session.get(), done = std::move(done)](bool is_valid) mutable {
      session->tell([done = std::move(done), is_valid](Lifecycle&) mutable { done(is_valid); });
    });
  });
}

void Life::network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) {
  core_->post([session = session_, name = std::move(name), life, done = std::move(done)]() mutable {
    if (session->seat() == nullptr) return;
    auto answer = [session = session.get(), done = std::move(done)](std::string network) mutable {
      session->tell([done = std::move(done), network = std::move(network)](Lifecycle&) mutable { done(network); });
    };
    session->seat()->network_of(name, life, std::move(answer));
  });
}

}  // namespace conclave::flow
