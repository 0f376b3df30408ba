// What a roll-out and a tracker read: the file `current`, a list of stages, reports, and announces. What is accepted
// survives writing and reading, names no path, and gets an answer that keeps K1.
#include <array>
#include <map>
#include <set>
#include <string>

#include "client/rollout/core/controller.h"
#include "client/rollout/core/report.h"
#include "client/rollout/core/target.h"
#include "input.h"
#include "services/swarm/tracker/protocol.h"

namespace conclave::fuzz {
namespace {

void read_target(BytesView text) {
  if (const auto stages = rollout::parse_stages(text)) {
    require(!stages->empty() && stages->back() <= rollout::kEveryMachine, "stages are percentages");
  }
  if (const auto report = rollout::parse_report(text)) {
    require(rollout::parse_report(to_string(*report)) == *report, "a report survives writing");
  }
  const auto target = rollout::parse_target(text);
  if (!target) return;
  require(rollout::parse_target(to_string(*target)) == *target, "a target survives writing");
  const std::string& version = version_for(*target, "machine");
  require(!version.contains('/') && !version.starts_with('.'), "a version is no path");
}

void announce_some(Input& in) {
  constexpr std::array kNames = {"info_hash", "port", "left", "event", "numwant", "site"};
  constexpr std::array kValues = {"", "0", "1", "65535", "65536", "-1", "stopped", "completed", "Site"};
  constexpr std::array kAddresses = {"abcd", "abce", "abxd", "sixteen of bytes", "neither"};
  const Bytes info_hash(tracker::kInfoHashBytes, 'h');
  tracker::Tracker tracker(1);
  tracker.allow({info_hash});
  Instant now;
  while (!in.empty()) {
    std::map<std::string, std::string> query = {
        {"info_hash", info_hash}, {"port", std::to_string(in.byte())}, {"left", in.flag() ? "0" : "1"}};
    for (size_t changes = in.below(3); changes > 0; --changes) {
      const char* const name = kNames[in.below(kNames.size())];
      query[name] = in.flag() ? kValues[in.below(kValues.size())] : in.bytes();
    }
    now = now + Duration::seconds(in.byte() / 8);
    const auto announce = tracker::read_announce(query, kAddresses[in.below(kAddresses.size())]);
    if (!announce) continue;
    require(announce->endpoint.size() == 6 || announce->endpoint.size() == 18, "an endpoint has its size");
    const auto answer = tracker.announce(now, *announce);
    if (!answer) continue;
    const std::set<Bytes> peers(answer->peers.begin(), answer->peers.end());
    require(peers.size() == answer->peers.size() && peers.size() <= std::min(tracker::kPeersMax, announce->wanted) &&
                !peers.contains(announce->endpoint),
            "K1");
    require(write_answer(*answer).ends_with('e'), "an answer is whole");
  }
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  conclave::fuzz::Input in(data, size);
  if (in.flag()) {
    conclave::fuzz::read_target(in.take_rest());
  } else {
    conclave::fuzz::announce_some(in);
  }
  return 0;
}
