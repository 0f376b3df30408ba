#include "sim/rollout/seed.h"

namespace conclave::sim::rollout {

void Seed::add(const std::string& content) {
  contents_.insert(content);
  tracker_.allow(contents_);
  announce_at_ = 0;
}

void Seed::crash(int64_t until) {
  down_until_ = until;
  tracker_ = tracker::Tracker(record_.random.u64());
  tracker_.allow(contents_);
  heard_.clear();
  announce_at_ = 0;
}

void Seed::step() {
  if (!is_up() || record_.second < announce_at_) return;
  announce_at_ = record_.second + tracker::kInterval.ms() / 1000;
  for (const std::string& content : contents_) {
    announce({.info_hash = content, .endpoint = name_, .site = "0", .complete = true});
  }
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
