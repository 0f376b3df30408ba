#include "client/flow/driver.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "env/address.h"
#include "wire/seal/cipher.h"

namespace conclave::flow {
namespace {

constexpr Duration kAskAgain = Duration::millis(20);    // the outside, for something to post
constexpr Duration kReadAgain = Duration::millis(500);  // a record that the cell did not tell
constexpr Duration kWakeMax = Duration::seconds(60);
// In one turn. A slow program is not told all that there is before its results leave, or somebody may stop it.
constexpr int kPostsMax = 1'000;
constexpr Duration kPostsTime = Duration::millis(10);

}  // namespace

Driver::Driver(Parts parts, Config config)
    : parts_(std::move(parts)),
      executor_(parts_.world.executor),
      config_(std::move(config)),
      streams_(executor_, parts_.world.network, parts_.world.entropy, *this, parts_.disk.owner().flow, config_.name),
      reachability_(
          parts_.world, parts_.cell, config_, parts_.network,
          [this](const Name& peer) { return machine_->waits_for(peer); }, parts_.undeliverable,
          [this](Error error) { fail_with(std::move(error)); }) {
  config_.seed = parts_.world.entropy.u64();
  config_.key = parts_.world.entropy.bytes(wire::seal::kKeyBytes);
}

Driver::~Driver() {
  executor_.cancel(timer_);
}

Result<> Driver::begin(const std::string& address) {
  const auto local = env::parse_address(address);
  if (!local) return fail(ErrorKind::invalid_argument, "`" + address + "` is not HOST:PORT");
  const auto listens = streams_.listen(*local);
  if (!listens) return std::unexpected(listens.error());
  config_.address = env::to_string(*listens);
  if (auto recovered = recover(); !recovered) return recovered;
  parts_.cell.read();
  return {};
}

Result<> Driver::recover() {
  config_.place = parts_.disk.owner().place;
  config_.has_run = config_.keep != Keep::log && parts_.disk.has_run();
  machine_ = std::make_unique<Machine>(config_, parts_.program);
  parts_.disk.on_failure(alive_.guard([this](Error error) { fail_with(std::move(error)); }));
  if (config_.keep == Keep::log) {
    const auto recovered = parts_.disk.recover();
    if (!recovered) return std::unexpected(recovered.error());
    if (recovered->checkpoint) machine_->load(*recovered->checkpoint);
    for (const Input& input : recovered->inputs) {
      if (auto same = machine_->replay(input); !same) return same;
    }
    log::info("flow", "recovered the process state from disk",
              {{"inputs", machine_->state().position.value}, {"replayed", recovered->inputs.size()}});
  }
  return {};
}

void Driver::on_record(const chubby::Outcome<chubby::Contents>& there) {
  if (has_failed_) return;
  if (!there) {
    const chubby::CallError& error = there.error();
    const std::string why = error.message.empty() ? std::string(to_string(error.code)) : error.message;
    if (error.code == chubby::CallCode::permission_denied) {
      return fail_with({ErrorKind::invalid_argument, "the cell denied access to the flow record: " + why});
    }
    log::warning("flow", "cannot read the flow record from the cell", {{"why", why}});
    executor_.schedule(kReadAgain, alive_.guard([this] { parts_.cell.read(); }));
    return;
  }
  Record record;
  if (!there->contents.empty()) {
    auto parsed = parse_record(there->contents);
    if (!parsed) return fail_with({parsed.error().kind, parts_.disk.owner().flow + ": " + parsed.error().message});
    record = *std::move(parsed);
  }
  reachability_.follow(record);
  generation_ = there->stat.content_generation;
  streams_.follow(record);
  handle(Chosen{std::move(record)});
}

void Driver::stop(Task done) {
  stopped_ = std::move(done);
  handle(Stop{});
}

// --- turns

void Driver::step(Event event) {
  const int64_t wall_ms = parts_.world.clock.wall_ms();  // first: a pause between the two must not count as a step
  const int64_t monotonic_ms = now_ms();
  machine_->see_wall_clock(wall_ms - monotonic_ms);
  machine_->handle(monotonic_ms, std::move(event));
}

void Driver::handle(Event event) {
  if (has_failed_) return;
  step(std::move(event));
  turn_soon();
}

void Driver::turn_soon() {
  if (std::exchange(has_turn_, true)) return;
  executor_.post(alive_.guard([this] { turn(); }));
}

void Driver::turn() {
  has_turn_ = false;
  if (has_failed_) return;
  if (machine_->wake_ms() <= now_ms()) step(Tick{});
  const bool has_more_posts = take_posts();
  const auto alive = alive_.watch();
  carry_out(machine_->finish_turn());
  if (alive.expired() || has_failed_) return;
  if (const uint64_t settled = machine_->posts().settled; settled > settled_) {
    settled_ = settled;
    if (parts_.outside != nullptr) parts_.outside->settled(settled);
  }
  if (stopped_ && machine_->has_stopped()) return std::exchange(stopped_, nullptr)();
  set_timer(has_more_posts);
}

bool Driver::take_posts() {
  if (parts_.outside == nullptr) return false;
  const Instant begin = parts_.world.clock.now();
  for (int i = 0; i < kPostsMax && parts_.world.clock.now() - begin < kPostsTime; ++i) {
    if (!machine_->accepts() || parts_.disk.is_behind()) return false;
    const uint64_t number = machine_->posts().counted + 1;
    std::optional<Bytes> bytes = parts_.outside->post(number);
    if (!bytes) return false;
    step(Posted{.number = number, .bytes = Blob(*std::move(bytes))});
  }
  return true;
}

void Driver::carry_out(Output output) {
  if (output.failure) return fail_with(*std::move(output.failure));
  if (!output.log.empty()) {
    const Index last = output.log.back().position;
    parts_.disk.append(output.log, alive_.guard([this, last] { handle(Synced{last}); }));
  }
  for (const Checkpoint& checkpoint : output.save) {
    parts_.disk.save(checkpoint, alive_.guard([this, id = checkpoint.id] { handle(Saved{id}); }));
  }
  if (output.needed) parts_.disk.keep(*output.needed);
  if (output.load) {
    parts_.disk.load(*output.load,
                     alive_.guard([this](Checkpoint checkpoint) { handle(Loaded{std::move(checkpoint)}); }));
  }
  for (const Name& peer : output.disconnect) streams_.disconnect(peer);
  for (const Envelope& one : output.send) streams_.send(one.to, one.message);
  for (const Leaving& one : output.leave) {
    if (parts_.outside != nullptr) parts_.outside->take(one.number, one.bytes.view());
  }
  if (!output.leave.empty()) handle(Taken{output.leave.back().number});
  if (output.propose) {
    parts_.cell.write(to_text(*output.propose), generation_);
  } else if (output.read) {
    parts_.cell.read();
  }
}

void Driver::set_timer(bool has_more_posts) {
  if (has_more_posts) return turn_soon();
  executor_.cancel(timer_);
  const int64_t until_ms = machine_->wake_ms() - now_ms();
  const Duration latest = parts_.outside == nullptr ? kWakeMax : kAskAgain;
  timer_ = executor_.schedule(Duration::millis(std::clamp<int64_t>(until_ms, 0, latest.ms())), [this] {
    timer_ = 0;
    turn();
  });
}

void Driver::fail_with(Error error) {
  if (std::exchange(has_failed_, true)) return;
  executor_.cancel(std::exchange(timer_, 0));
  if (auto failed = std::exchange(parts_.failed, nullptr)) failed(std::move(error));
}

}  // namespace conclave::flow
