#include "sim/rollout/seed.h"

#include <memory>

#include "client/rollout/answers.h"
#include "sim/rollout/process.h"
#include "wire/http/server.h"

namespace conclave::sim::rollout {
namespace {

constexpr uint16_t kTrackerPort = 6969;

}  // namespace

struct Seed::Running {
  explicit Running(Seed& seed)
      : process(seed.record_, seed.host_, seed.name_, [](std::string_view, std::string_view) {}),
        server(*http::Server::listen(process.executor(), process.network(), World::address(seed.host(), kTrackerPort),
                                     [&seed](const http::Request& request) { return seed.answer(request); })) {
    process.outlive_sessions([this, &seed] { join(seed.name_); });
    join(seed.name_);
  }

  void join(const std::string& name) {
    const std::string seeds = fmt::format("{}/{}", kDirectory, shipped::kSeedsName);
    process.service().open(seeds, {.creation = chubby::Creation::if_missing, .directory = true},
                           [this, path = seeds + "/" + name](const chubby::Outcome<chubby::Opened>& /*directory*/) {
                             process.service().open(path, {.creation = chubby::Creation::if_missing, .ephemeral = true},
                                                    [](const chubby::Outcome<chubby::Opened>& /*file*/) {});
                           });
  }

  Process process;
  std::unique_ptr<http::Server> server;
};

Seed::Seed(Record& record, sim::Host& host)
    : record_(record),
      host_(host),
      name_(env::to_string(World::address(host.id().value, kTrackerPort))),
      url_(fmt::format("http://{}/announce", name_)),
      tracker_(record.random.u64()) {
  host_.boot([this](const env::World& /*env*/) { return std::make_shared<Running>(*this); });
}

void Seed::add(const std::string& version, const std::string& id) {
  ids_[version] = id;
  contents_.insert(id);
  tracker_.allow(contents_);
  announce_at_ = {};
  step();
}

void Seed::crash(Instant until) {
  host_.crash(Crash::power_cut);
  restart_at_ = until;
  tracker_ = tracker::Tracker(record_.random.u64());
  tracker_.allow(contents_);
  heard_.clear();
  announce_at_ = {};
}

void Seed::step() {
  if (!host_.running() && record_.now() >= restart_at_) host_.restart();
  if (!host_.running() || record_.now() < announce_at_) return;
  announce_at_ = record_.now() + tracker::kInterval;
  for (const std::string& content : contents_) {
    announce({.info_hash = content, .endpoint = std::to_string(host()), .site = "0", .complete = true});
  }
}

http::Response Seed::answer(const http::Request& request) {
  const std::string& id = ids_.at(request.path.substr(shipped::kVersionsPath.size()));
  const tracker::Counts counts = tracker_.count(record_.now(), id);
  return {.body = shipped::write_seed_status(
              {.info_hash = id, .held = true, .complete = counts.complete, .fetching = counts.fetching})};
}

tracker::Answer Seed::announce(const tracker::Announce& announce) {
  const auto answer = tracker_.announce(record_.now(), announce);
  if (!answer) {
    record_.violate("peers", fmt::format("{} refuses {}: {}", name_, announce.endpoint, answer.error().message));
    return {};
  }
  heard_[announce.info_hash].erase(announce.endpoint);
  if (announce.stopped) return *answer;
  check_answer(announce, *answer);
  heard_[announce.info_hash][announce.endpoint] = {.announce = announce, .at = record_.now()};
  return *answer;
}

void Seed::check_answer(const tracker::Announce& announce, const tracker::Answer& answer) {
  const std::set<tracker::Endpoint> given(answer.peers.begin(), answer.peers.end());
  size_t of_use = 0, given_of_use = 0, far = 0, given_far = 0;
  for (const auto& [endpoint, heard] : heard_[announce.info_hash]) {
    if (record_.now() - heard.at >= tracker::kSilenceMax || (announce.complete && heard.announce.complete)) continue;
    const bool is_far = heard.announce.site != announce.site;
    ++of_use;
    far += is_far ? 1 : 0;
    given_of_use += given.count(endpoint);
    given_far += is_far ? given.count(endpoint) : 0;
  }
  const bool has_all_near = given_of_use - given_far == of_use - far;
  const size_t far_min = std::min(far, tracker::kOtherSitesMin);
  if (given_of_use != answer.peers.size() || given_of_use != std::min(of_use, tracker::kPeersMax) ||
      given_far < far_min || (given_far > far_min && !has_all_near)) {
    record_.violate("peers",
                    fmt::format("{} names {} peers to {}: {} of the {} that are of use, {} of the {} elsewhere", name_,
                                answer.peers.size(), announce.endpoint, given_of_use, of_use, given_far, far));
  }
}

}  // namespace conclave::sim::rollout
