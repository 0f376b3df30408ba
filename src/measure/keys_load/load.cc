#include "measure/keys_load/load.h"

#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/random.h"
#include "measure/keys_load/lane.h"
#include "measure/keys_load/pods.h"

namespace conclave::measure::keys_load {
namespace {

constexpr size_t kConnectsAtOnce = 64;
constexpr size_t kFillBatch = 100;
constexpr Duration kPatience = Duration::seconds(30);  // without any answer

void require(const Result<>& checked) {
  if (!checked) give_up(checked.error().message);
}

class Load {
 public:
  Load(os::World& world, const Options& options)
      : world_(world),
        options_(options),
        base_(fmt::format("/{:x}/", world.env().clock.wall_ms())),
        links_(options.connections + options.watchers),
        watched_(options.watchers),
        seen_(options.connections) {
    value_.resize(options.value_bytes);
    if (options.has_pods) pods_.emplace(options.value_bytes);
    const size_t count = options.connections * options.outstanding;
    callers_.reserve(count);
    for (size_t i = 0; i < count; ++i) {
      callers_.emplace_back(Lane(static_cast<uint32_t>(i % options.connections), keys_of_lane(i, count)));
    }
  }

  Figures run() {
    guard_against_silence(0);
    step(Phase::connect, [this] {
      for (size_t i = 0; i < kConnectsAtOnce; ++i) connect_next();
    });
    const bool is_fill = options_.workload == Workload::fill;
    if (!is_fill && watched_.empty()) step(Phase::prepare, [this] { issue_all(); });
    step(Phase::warm_up, [&] {
      began_ = now();
      if (is_fill) {
        begin_measuring();
      } else {
        world_.loop().schedule(options_.warm_up, [this] { begin_measuring(); });
        world_.loop().schedule(options_.warm_up + options_.measured, [this] { end_measuring(); });
      }
      issue_all();
    });
    std::ranges::sort(revisions_);
    if (std::ranges::adjacent_find(revisions_) != revisions_.end()) give_up("two puts have the same revision");
    return figures_;
  }

 private:
  enum class Phase : uint8_t { connect, prepare, warm_up, measure, drain };
  // One operation at a time.
  struct Caller {
    explicit Caller(Lane own) : lane(std::move(own)) {}
    Lane lane;
    size_t prepared = 0;
    Instant began;
    size_t awaited = 0;  // the answer, and events
    int64_t event_revision = 0;
  };

  Instant now() { return world_.env().clock.now(); }
  bool is_own_watch() const { return options_.workload == Workload::watch_own; }
  std::string prefix_of(size_t watcher) const { return fmt::format("{}{:07}/", base_, is_own_watch() ? watcher : 0); }

  // With watchers of their own prefix, key i is that of watcher i.
  std::vector<Lane::Key> keys_of_lane(size_t lane, size_t lanes) const {
    if (options_.workload == Workload::fill) return {};
    if (options_.workload == Workload::watch_one) return {{.name = prefix_of(0) + "k"}};
    std::vector<Lane::Key> own;
    for (size_t key = lane; key < std::max(is_own_watch() ? options_.watchers : options_.keys, lanes); key += lanes) {
      own.push_back({.name = fmt::format("{}{:07}/k", base_, key)});
    }
    return own;
  }

  template <class Begin>
  void step(Phase phase, const Begin& begin) {
    phase_ = phase;
    begin();
    world_.run();
  }
  void count_down() {
    ++answers_;
    if (--under_way_ > 0 || phase_ == Phase::warm_up) return;
    if (phase_ != Phase::measure) return world_.stop();
    if (options_.workload == Workload::fill) end_measuring();
  }
  void guard_against_silence(uint64_t answers_before) {
    world_.loop().schedule(kPatience, [this, answers_before] {
      if (answers_ == answers_before) give_up(fmt::format("no answer for 30 s; {} are missing", under_way_));
      guard_against_silence(answers_);
    });
  }
  void begin_measuring() {
    phase_ = Phase::measure;
    cpu_before_ = bench::sample_cpu(options_.pids);
    measuring_since_ = now();
  }
  void end_measuring() {
    phase_ = Phase::drain;
    figures_.elapsed = now() - measuring_since_;
    figures_.cpu = bench::cpu_between(cpu_before_, bench::sample_cpu(options_.pids));
    if (under_way_ == 0) world_.stop();
  }

  template <class Response, class Request, class Take>
  void call(size_t link, api::Method method, const Request& request, Take take) {
    links_[link]->call(
        method, api::encode(options_.format, request),
        [this, take](BytesView bytes) {
          const auto response = api::decode<Response>(options_.format, bytes);
          if (!response) give_up(response.error().message);
          take(*response);
        },
        nullptr);
  }

  // --- connections and watchers

  void connect_next() {
    if (connected_ == links_.size()) return;
    const size_t link = connected_++;
    ++under_way_;
    world_.network().connect(options_.servers[link % options_.servers.size()], kPatience, [this, link](auto stream) {
      if (!stream) give_up(stream.error().message);
      links_[link] = make_link(options_.format, world_.loop(), *std::move(stream));
      if (link >= options_.connections) return watch(link - options_.connections);
      connect_next();
      count_down();
    });
  }

  void watch(size_t watcher) {
    api::WatchCreate create;
    create.key = prefix_of(watcher) + (is_own_watch() ? "" : "k");
    if (is_own_watch()) (create.range_end = create.key).back()++;
    const auto take = [this, watcher](const api::WatchResponse& response) {
      if (response.canceled) give_up("a watch is cancelled: " + response.cancel_reason);
      for (const api::Event& event : response.events) on_event(watcher, event.kv);
      if (!response.created) return;
      connect_next();
      count_down();
    };
    call<api::WatchResponse>(options_.connections + watcher, api::Method::watch, api::WatchRequest{create}, take);
  }

  void on_event(size_t watcher, const keys::KeyValue& changed) {
    Caller& caller = callers_[watcher % callers_.size()];
    const bool is_new = std::exchange(watched_[watcher], changed.mod_revision) < changed.mod_revision;
    const bool is_awaited = caller.awaited > 0 && changed.key == caller.lane.key().name &&
                            changed.key.starts_with(prefix_of(watcher)) && changed.value.size() == value_.size();
    const int64_t other = std::exchange(caller.event_revision, changed.mod_revision);
    if (!is_new || !is_awaited || (other != 0 && other != changed.mod_revision)) {
      give_up(fmt::format("watcher {} got {} at revision {}", watcher, changed.key, changed.mod_revision));
    }
    on_part_done(caller);
  }

  // --- operations

  void issue_all() {
    for (Caller& caller : callers_) issue(caller);
  }

  void issue(Caller& caller) {
    if (options_.rate == 0 || phase_ == Phase::prepare) return issue_now(caller);
    const Instant due = began_ + Duration::micros(static_cast<int64_t>(paced_++ * 1'000'000 / options_.rate));
    if (due <= now()) return issue_now(caller);
    world_.loop().schedule(due - now(), [this, &caller] { issue_now(caller); });
  }

  void issue_now(Caller& caller) {
    const bool is_fill = options_.workload == Workload::fill;
    const bool is_preparing = phase_ == Phase::prepare;
    const size_t keys = caller.lane.keys().size();
    if (phase_ == Phase::drain || (is_fill && filled_ == options_.keys) || (is_preparing && caller.prepared == keys)) {
      return;
    }
    ++under_way_;
    caller.began = now();
    caller.awaited = 1;
    if (is_preparing) return put(caller, caller.prepared++);
    if (is_fill) return fill(caller);
    const auto key = static_cast<size_t>(random_.below(keys));
    if (options_.workload == Workload::create) caller.lane.keys()[key].name = fmt::format("{}{:07}", base_, filled_++);
    const bool is_read = options_.workload == Workload::read || options_.workload == Workload::serializable_read;
    if (is_read || (options_.workload == Workload::mixed && random_.below(3) > 0)) return read(caller, key);
    caller.awaited += is_own_watch() ? 1 : options_.watchers;
    caller.event_revision = 0;
    put(caller, key);
  }

  void on_part_done(Caller& caller) {
    if (--caller.awaited > 0) return;
    if (!watched_.empty() && caller.event_revision != caller.lane.key().revision) {
      give_up("an event has another revision than its put");
    }
    if (phase_ == Phase::measure) {
      ++figures_.operations;
      figures_.latency_ns.record(static_cast<uint64_t>((now() - caller.began).us) * 1'000);
    }
    issue(caller);
    count_down();
  }

  keys::PutRequest put_request(std::string key) {
    ++stamp_;
    if (pods_) {
      value_ = pods_->value(std::hash<BytesView>{}(BytesView(key).substr(base_.size())), 2 * stamp_);
    } else {  // Every value is new, so that it compresses neither with a dictionary nor against another version.
      for (size_t at = 0; at < value_.size(); at += sizeof(uint64_t)) {
        const uint64_t word = random_.u64();
        std::memcpy(value_.data() + at, &word, std::min(sizeof word, value_.size() - at));
      }
    }
    std::memcpy(value_.data(), &stamp_, sizeof stamp_);
    return {.key = std::move(key), .value = value_};
  }

  void put(Caller& caller, size_t key) {
    const size_t link = caller.lane.connection();
    const keys::PutRequest request = put_request(caller.lane.keys()[key].name);
    caller.lane.begin_put(key, stamp_, seen_[link]);
    call<keys::PutResponse>(link, api::Method::put, request, [this, &caller](const keys::PutResponse& response) {
      int64_t& seen = seen_[caller.lane.connection()];
      seen = std::max(seen, response.header.revision);
      require(caller.lane.check_put(response.header.revision));
      revisions_.push_back(response.header.revision);
      on_part_done(caller);
    });
  }

  void read(Caller& caller, size_t key) {
    caller.lane.begin_read(key);
    keys::RangeRequest request;
    request.key = caller.lane.key().name;
    request.serializable = options_.workload != Workload::read;
    const auto take = [this, &caller](const keys::RangeResponse& response) {
      if (response.kvs.size() != 1)
        give_up(fmt::format("{} values of {}", response.kvs.size(), caller.lane.key().name));
      require(caller.lane.check_read(response.kvs[0].mod_revision, response.kvs[0].value, value_.size()));
      on_part_done(caller);
    };
    call<keys::RangeResponse>(caller.lane.connection(), api::Method::range, request, take);
  }

  void fill(Caller& caller) {
    keys::TxnRequest request;
    while (request.success.size() < kFillBatch && filled_ < options_.keys) {
      request.success.push_back({put_request(fmt::format("{}{:07}", base_, filled_++))});
    }
    call<keys::TxnResponse>(caller.lane.connection(), api::Method::txn, request,
                            [this, &caller](const keys::TxnResponse& response) {
                              if (!response.succeeded) give_up("a transaction without compares has not succeeded");
                              on_part_done(caller);
                            });
  }

  os::World& world_;
  const Options& options_;
  const std::string base_;  // of the keys of this run
  Random random_{1};
  Bytes value_;
  std::optional<Pods> pods_;
  std::vector<std::unique_ptr<Link>> links_;  // of callers, then of watchers
  std::vector<int64_t> watched_;              // the revision of each watcher's last event
  std::vector<int64_t> seen_;                 // the highest revision answered on each link of callers
  std::vector<int64_t> revisions_;            // of all puts
  std::vector<Caller> callers_;
  Phase phase_ = Phase::connect;
  size_t connected_ = 0, under_way_ = 0, filled_ = 0;
  uint64_t answers_ = 0, paced_ = 0, stamp_ = 0;
  Instant began_, measuring_since_;
  bench::CpuSample cpu_before_;
  Figures figures_;
};

}  // namespace

Figures run_load(os::World& world, const Options& options) {
  return Load(world, options).run();
}

}  // namespace conclave::measure::keys_load
