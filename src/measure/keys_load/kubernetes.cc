#include "measure/keys_load/kubernetes.h"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <fmt/format.h>
#include <utility>

#include "base/random.h"
#include "measure/keys_load/pods.h"

namespace conclave::measure::keys_load {
namespace {

constexpr size_t kLeaseBytes = 400;
constexpr uint64_t kUpdatesPerObjectUpdate = 20;
constexpr size_t kFillBatch = 100, kFillsAtOnce = 8;
constexpr int64_t kPageKeys = 500;
constexpr Duration kCompactionInterval = Duration::seconds(300);
constexpr Duration kPatience = Duration::seconds(120);  // without any response or event

// Keys are numbered: first the node leases, which have prefix 0, and then the objects.
class Cluster {
 public:
  Cluster(os::World& world, const Options& options)
      : world_(world), options_(options), revisions_(options.nodes + options.keys), watched_(options.watchers) {}

  void run() {
    guard_against_silence(0);
    links_.resize(options_.connections + options_.watchers + 1);
    for (size_t link = 0; link < links_.size(); ++link) connect(link);
    world_.run();

    begin_phase();
    for (size_t n = 0; n < kFillsAtOnce; ++n) fill(n % options_.connections);
    world_.run();
    for (size_t prefix = 0; prefix < options_.watchers; ++prefix) watch(prefix);
    world_.run();
    end_phase("fill");

    update_for(options_.warm_up);
    end_phase("leases");

    is_mixed_ = true;
    compact_later(revision_);
    ++under_way_;
    world_.loop().schedule(options_.measured * 2 / 5, [this] {
      relist_began_ = now();
      list({}, 0);
    });
    update_for(options_.measured);
    end_phase("mixed");
  }

 private:
  struct Phase {
    Instant began;
    uint64_t updates = 0, failed = 0, compactions = 0;
    bench::Histogram latency_ns = {};
    Duration longest;
    Duration relist;  // 0: the list was so slow that its revision was compacted
  };
  struct Listing {
    size_t prefix = 0;
    Bytes next_key = {};  // empty: the first page
    int64_t revision = 0;
    int64_t left = 0;
  };

  Instant now() { return world_.env().clock.now(); }
  static Bytes prefix_of(size_t prefix) { return fmt::format("/registry/resource{:02}/", prefix); }
  static Bytes end_of(size_t prefix) { return fmt::format("/registry/resource{:02}0", prefix); }
  Bytes name_of(size_t key) const {
    if (key < options_.nodes) return fmt::format("{}kube-node-lease/node-{:07}", prefix_of(0), key);
    return fmt::format("{}namespace-{:04}/object-{:08}", prefix_of(1 + key % (options_.watchers - 1)), key % 997, key);
  }
  // Returns the next value of the key. A value that is not a pod is one third random.
  Bytes value_of(size_t key) {
    if (key >= options_.nodes && options_.has_pods) return pods_.value(key, versions_[key - options_.nodes]++);
    Bytes value(key < options_.nodes ? kLeaseBytes : options_.value_bytes, 'x');
    for (size_t at = 0; at + sizeof(uint64_t) <= value.size() / 3; at += sizeof(uint64_t)) {
      const uint64_t word = random_.u64();
      std::memcpy(value.data() + at, &word, sizeof(word));
    }
    return value;
  }

  template <class Response, class Request, class Take>
  void call(size_t link, api::Method method, const Request& request, const Take& take,
            Link::OnFailure failed = nullptr) {
    const auto on_answer = [this, take](BytesView bytes) {
      const auto response = api::decode<Response>(api::Format::protobuf, bytes);
      if (!response) give_up(response.error().message);
      ++responses_;
      revision_ = std::max(revision_, response->header.revision);
      const uint64_t before = std::exchange(term_, std::max(term_, response->header.raft_term));
      if (before != 0 && before != term_) ++elections_;
      take(*response);
    };
    links_[link]->call(method, api::encode(api::Format::protobuf, request), on_answer, std::move(failed));
  }
  void count_down() {
    --under_way_;
    stop_if_idle();
  }
  void stop_if_idle() {
    if (under_way_ == 0 && events_ >= acknowledged_) world_.stop();
  }
  void guard_against_silence(uint64_t responses_before) {
    world_.loop().schedule(kPatience, [this, responses_before] {
      if (responses_ == responses_before) {
        give_up(
            fmt::format("{} calls get no response; {} events came for {} updates", under_way_, events_, acknowledged_));
      }
      guard_against_silence(responses_);
    });
  }

  void begin_phase() { phase_ = {.began = now(), .longest = {}, .relist = {}}; }
  void end_phase(std::string_view name) {
    if (events_ > acknowledged_ + in_doubt_) give_up("there are more events than updates");
    fmt::print(R"({{"phase": "{}", "elapsed_s": {:.3f}, "updates": {}, "failed": {}, "elections": {}, "p50_us": {}, )"
               R"("p99_us": {}, "longest_us": {}, "compactions": {}, "relist_s": {:.3f}}})"
               "\n",
               name, static_cast<double>((now() - phase_.began).us) / 1e6, phase_.updates, phase_.failed,
               std::exchange(elections_, 0), phase_.latency_ns.quantile(500) / 1'000,
               phase_.latency_ns.quantile(990) / 1'000, phase_.longest.us, phase_.compactions,
               static_cast<double>(phase_.relist.us) / 1e6);
    static_cast<void>(std::fflush(stdout));
  }

  void connect(size_t link) {
    ++under_way_;
    world_.network().connect(options_.servers[link % options_.servers.size()], kPatience, [this, link](auto stream) {
      if (!stream) give_up(stream.error().message);
      links_[link] = make_link(api::Format::protobuf, world_.loop(), *std::move(stream));
      count_down();
    });
  }

  void fill(size_t link) {
    const size_t first = std::exchange(filled_, std::min(filled_ + kFillBatch, revisions_.size()));
    if (first == filled_) return;
    keys::TxnRequest request;
    for (size_t key = first; key < filled_; ++key) {
      request.success.push_back({keys::PutRequest{.key = name_of(key), .value = value_of(key)}});
    }
    ++under_way_;
    call<keys::TxnResponse>(link, api::Method::txn, request, [this, link, first, end = filled_](const auto& response) {
      for (size_t key = first; key < end; ++key) revisions_[key] = response.header.revision;
      fill(link);
      count_down();
    });
  }

  void watch(size_t prefix) {
    const api::WatchCreate create{
        .key = prefix_of(prefix), .range_end = end_of(prefix), .start_revision = revision_ + 1, .prev_kv = true};
    ++under_way_;
    call<api::WatchResponse>(options_.connections + prefix, api::Method::watch, api::WatchRequest{create},
                             [this, prefix, name = create.key](const api::WatchResponse& response) {
                               if (response.canceled)
                                 give_up(fmt::format("the watch of {} is canceled: {}", name, response.cancel_reason));
                               for (const api::Event& event : response.events) {
                                 const bool is_new =
                                     std::exchange(watched_[prefix], event.kv.mod_revision) < event.kv.mod_revision;
                                 if (!is_new || !event.kv.key.starts_with(name) || !event.prev_kv)
                                   give_up("a wrong event of " + event.kv.key);
                               }
                               events_ += response.events.size();
                               response.created ? count_down() : stop_if_idle();
                             });
  }

  void update_for(Duration time) {
    begin_phase();
    is_updating_ = true;
    paced_ = 0;
    world_.loop().schedule(time, [this] { is_updating_ = false; });
    for (size_t lane = 0; lane < options_.connections * options_.outstanding; ++lane) {
      ++under_way_;
      update_in_turn(lane);
    }
    world_.run();
  }

  void update_in_turn(size_t lane) {
    if (!is_updating_) return count_down();
    if (options_.rate == 0) return update(lane);
    const Instant due = phase_.began + Duration::micros(static_cast<int64_t>(paced_++ * 1'000'000 / options_.rate));
    world_.loop().schedule(std::max(due - now(), Duration{0}), [this, lane] { update(lane); });
  }

  // As the API server does it. Each lane has keys of its own, so only a failed call can cause a conflict.
  void update(size_t lane) {
    const size_t lanes = options_.connections * options_.outstanding;
    const bool is_object = is_mixed_ && random_.below(kUpdatesPerObjectUpdate) == 0;
    const size_t place = lanes * random_.below((is_object ? options_.keys : options_.nodes) / lanes) + lane;
    const size_t key = is_object ? options_.nodes + place : place;
    const Bytes name = name_of(key);
    keys::TxnRequest request;
    request.compare.push_back({.target = keys::CompareTarget::mod, .key = name, .mod_revision = revisions_[key]});
    request.success.push_back({keys::PutRequest{.key = name, .value = value_of(key)}});
    request.failure.push_back({keys::RangeRequest{.key = name}});
    const auto take = [this, lane, key, began = now()](const keys::TxnResponse& response) {
      response.succeeded ? note_update(key, response.header.revision, now() - began) : note_conflict(key, response);
      update_in_turn(lane);
    };
    call<keys::TxnResponse>(lane % options_.connections, api::Method::txn, request, take,
                            [this, lane](const std::string& why) {
                              if (phase_.failed++ == 0)
                                fmt::print(stderr, "conclave_keys_load: an update failed: {}\n", why);
                              ++in_doubt_;
                              world_.loop().schedule(Duration::millis(100), [this, lane] { update_in_turn(lane); });
                            });
  }

  void note_update(size_t key, int64_t revision, Duration latency) {
    if (std::exchange(revisions_[key], revision) >= revision) give_up("a revision went back at " + name_of(key));
    ++acknowledged_;
    ++phase_.updates;
    phase_.latency_ns.record(static_cast<uint64_t>(latency.us) * 1'000);
    phase_.longest = std::max(phase_.longest, latency);
  }

  void note_conflict(size_t key, const keys::TxnResponse& response) {
    const auto& kvs = std::get<keys::RangeResponse>(response.responses.at(0).response).kvs;
    if (in_doubt_ == 0 || kvs.size() != 1 || kvs[0].mod_revision <= revisions_[key]) {
      give_up("an update was lost at " + name_of(key));
    }
    revisions_[key] = kvs[0].mod_revision;
  }

  // The API server compacts to the revision that it saw one interval earlier.
  void compact_later(int64_t revision) {
    world_.loop().schedule(kCompactionInterval, [this, revision] {
      if (!is_updating_) return;
      ++under_way_;
      compact(revision);
      compact_later(revision_);
    });
  }

  // An overloaded store refuses some calls. An attempt that has failed may also have had its effect.
  void compact(int64_t revision) {
    const auto done = [this](const auto& /*response*/) {
      ++phase_.compactions;
      count_down();
    };
    call<api::HeaderResponse>(links_.size() - 1, api::Method::compact, api::RevisionRequest{revision}, done,
                              [this, revision, done](const std::string& why) {
                                if (why.ends_with("has been compacted")) return done(why);
                                retry("a compaction", why, [this, revision] { compact(revision); });
                              });
  }

  void retry(std::string_view what, const std::string& why, Task again) {
    fmt::print(stderr, "conclave_keys_load: repeating {} that failed: {}\n", what, why);
    world_.loop().schedule(Duration::seconds(1), std::move(again));
  }

  // One prefix after the other, with all pages of a prefix at the revision of its first page.
  void list(const Listing& at, size_t listed) {
    if (at.prefix == options_.watchers) {
      if (listed != revisions_.size()) give_up(fmt::format("the list has {} of {} keys", listed, revisions_.size()));
      phase_.relist = now() - relist_began_;
      return count_down();
    }
    const keys::RangeRequest request{.key = at.next_key.empty() ? prefix_of(at.prefix) : at.next_key,
                                     .range_end = end_of(at.prefix),
                                     .limit = kPageKeys,
                                     .revision = at.revision};
    const auto take = [this, at, listed](const keys::RangeResponse& page) {
      if (at.revision != 0 && page.count != at.left) give_up("a wrong count after " + at.next_key);
      if (!page.more) return list({.prefix = at.prefix + 1}, listed + page.kvs.size());
      list({at.prefix, page.kvs.back().key + '\0', at.revision != 0 ? at.revision : page.header.revision,
            page.count - kPageKeys},
           listed + page.kvs.size());
    };
    call<keys::RangeResponse>(links_.size() - 1, api::Method::range, request, take,
                              [this, at, listed](const std::string& why) {
                                if (why.ends_with("has been compacted")) return count_down();  // relist stays 0
                                retry("a page of the list", why, [this, at, listed] { list(at, listed); });
                              });
  }

  os::World& world_;
  const Options& options_;
  Random random_{1};
  Pods pods_{options_.value_bytes};
  std::vector<uint32_t> versions_ = std::vector<uint32_t>(options_.keys);  // the next one of each object
  std::vector<std::unique_ptr<Link>> links_;  // for updates, for each watch, and one for lists and compactions
  std::vector<int64_t> revisions_;            // of each key
  std::vector<int64_t> watched_;              // the revision of the last event of each prefix
  Phase phase_;
  bool is_updating_ = false, is_mixed_ = false;
  size_t under_way_ = 0, filled_ = 0;
  uint64_t responses_ = 0, paced_ = 0, acknowledged_ = 0, in_doubt_ = 0, events_ = 0, term_ = 0, elections_ = 0;
  int64_t revision_ = 0;
  Instant relist_began_;
};

}  // namespace

void run_kubernetes(os::World& world, const Options& options) {
  Cluster(world, options).run();
}

}  // namespace conclave::measure::keys_load
