#include "measure/keys_load/capacity.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "measure/keys_load/pods.h"

namespace conclave::measure::keys_load {
namespace {

constexpr size_t kBatchKeys = 100, kBatchBytes = 512'000, kPageKeys = 500;
constexpr Duration kPatience = Duration::seconds(120);  // without progress

class Capacity {
 public:
  Capacity(os::World& world, const Options& options)
      : world_(world), options_(options), pods_(options.value_bytes), links_(options.connections) {}

  void run() {
    const Instant began = world_.env().clock.now();
    const bench::CpuSample cpu = bench::sample_cpu(options_.pids);
    guard_against_silence(0);
    for (size_t link = 0; link < links_.size(); ++link) connect(link);
    world_.run();
    fmt::print(R"({{"elapsed_s": {:.3f}, "servers_cpu_s": {:.3f}, "failed": {}, "revision": {}}})"
               "\n",
               static_cast<double>((world_.env().clock.now() - began).us) / 1e6,
               bench::cpu_between(cpu, bench::sample_cpu(options_.pids)).servers_s, failed_, revision_);
  }

 private:
  // Keys sort in the order of their numbers.
  static Bytes name_of(size_t pod) { return fmt::format("/registry/pods/namespace-{:07}/pod-{:010}", pod / 100, pod); }

  template <class Response, class Request, class Take>
  void call(size_t link, api::Method method, const Request& request, const Take& take,
            Link::OnFailure failed = nullptr) {
    const auto on_answer = [this, take](BytesView bytes) {
      const auto response = api::decode<Response>(api::Format::protobuf, bytes);
      if (!response) give_up(response.error().message);
      revision_ = std::max(revision_, response->header.revision);
      take(*response);
    };
    links_[link]->call(method, api::encode(api::Format::protobuf, request), on_answer, std::move(failed));
  }
  void check(const keys::KeyValue& found, size_t pod, uint64_t version) {
    if (found.key != name_of(pod) || found.value != pods_.value(pod, version)) {
      give_up(fmt::format("a wrong value: {} at revision {} is not version {} of pod {}", found.key, found.mod_revision,
                          version, pod));
    }
  }
  void count_done(size_t pods) {
    done_ += pods;
    if (done_ == options_.keys - options_.first) world_.stop();
  }
  void guard_against_silence(size_t done_before) {
    world_.loop().schedule(kPatience, [this, done_before] {
      if (done_ == done_before) give_up(fmt::format("no progress after {} pods and {} failed writes", done_, failed_));
      guard_against_silence(done_);
    });
  }

  void connect(size_t link) {
    world_.network().connect(options_.servers[link % options_.servers.size()], kPatience, [this, link](auto stream) {
      if (!stream) give_up(stream.error().message);
      links_[link] = make_link(api::Format::protobuf, world_.loop(), *std::move(stream));
      if (options_.workload == Workload::watch_pods) return watch(link);
      for (size_t n = 0; n < options_.outstanding; ++n) issue(link);
    });
  }

  void issue(size_t link) {
    const bool is_list = options_.workload == Workload::list_pods;
    const size_t count = is_list ? kPageKeys : std::min(kBatchKeys, kBatchBytes / options_.value_bytes);
    const size_t first = std::exchange(next_, std::min(next_ + count, options_.keys));
    if (first < next_) is_list ? list(link, first, next_) : write(link, first, next_, false);
  }

  // A failed transaction may have had its effect, so the comparison keeps its repetition from adding another version.
  void write(size_t link, size_t first, size_t end, bool is_repeated) {
    keys::TxnRequest request;
    request.compare.push_back({.target = keys::CompareTarget::version,
                               .key = name_of(first),
                               .version = static_cast<int64_t>(options_.version)});
    for (size_t pod = first; pod < end; ++pod) {
      request.success.push_back({keys::PutRequest{.key = name_of(pod), .value = pods_.value(pod, options_.version)}});
    }
    const auto take = [=, this](const keys::TxnResponse& response) {
      if (!response.succeeded && !is_repeated) give_up(name_of(first) + " does not have the previous version");
      issue(link);
      count_done(end - first);
    };
    call<keys::TxnResponse>(link, api::Method::txn, request, take, [=, this](const std::string& why) {
      if (failed_++ == 0) fmt::print(stderr, "conclave_keys_load: a write failed: {}\n", why);
      world_.loop().schedule(Duration::millis(100), [=, this] { write(link, first, end, true); });
    });
  }

  void list(size_t link, size_t first, size_t end) {
    const keys::RangeRequest request{.key = name_of(first), .range_end = name_of(end), .revision = options_.revision};
    call<keys::RangeResponse>(link, api::Method::range, request, [=, this](const keys::RangeResponse& page) {
      if (page.kvs.size() != end - first)
        give_up(fmt::format("a page has {} of {} pods", page.kvs.size(), end - first));
      issue(link);
      for (size_t pod = first; pod < end; ++pod) check(page.kvs[pod - first], pod, options_.version);
      count_done(end - first);
    });
  }

  void watch(size_t link) {
    const api::WatchCreate create{.key = name_of(options_.first),
                                  .range_end = name_of(options_.keys),
                                  .start_revision = options_.revision,
                                  .prev_kv = true};
    watched_.resize(options_.keys);
    const auto take = [this](const api::WatchResponse& response) {
      if (response.canceled) give_up("the watch is canceled, or its revision compacted: " + response.cancel_reason);
      for (const api::Event& event : response.events) on_event(event);
      count_done(response.events.size());
    };
    call<api::WatchResponse>(link, api::Method::watch, api::WatchRequest{create}, take);
  }

  void on_event(const api::Event& event) {
    const BytesView key = event.kv.key;
    const auto pod = parse_number<size_t>(key.substr(key.rfind('-') + 1), options_.first, options_.keys - 1);
    const bool is_in_order = std::exchange(event_revision_, event.kv.mod_revision) <= event.kv.mod_revision;
    if (!pod || watched_[*pod] || !is_in_order || !event.prev_kv) give_up("a wrong event of " + event.kv.key);
    watched_[*pod] = true;
    check(event.kv, *pod, options_.version);
    check(*event.prev_kv, *pod, options_.version - 1);
  }

  os::World& world_;
  const Options& options_;
  Pods pods_;
  std::vector<std::unique_ptr<Link>> links_;
  std::vector<bool> watched_;  // whether each pod has had its event
  size_t next_ = options_.first, done_ = 0, failed_ = 0;
  int64_t revision_ = 0, event_revision_ = 0;
};

}  // namespace

void run_capacity(os::World& world, const Options& options) {
  Capacity(world, options).run();
}

}  // namespace conclave::measure::keys_load
