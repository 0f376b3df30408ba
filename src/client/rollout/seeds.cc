#include "client/rollout/seeds.h"

#include <fmt/format.h>

#include "client/rollout/core/target.h"
#include "client/rollout/nodes.h"
#include "env/address.h"

namespace conclave::rollout {
namespace {

constexpr Duration kSeedPatience = Duration::seconds(2);
constexpr size_t kStatusBytesMax = 16 << 10;

Result<SeedStatus> status_of(const Result<http::Response>& response) {
  if (!response) return std::unexpected(response.error());
  if (response->status == 404) return fail(ErrorKind::not_found, "the seed server does not have this version");
  auto status = read_seed_status(response->body);
  if (!status)
    return fail(ErrorKind::corrupt, "the server at this address is not a conclave-swarm seed (download server)");
  return *std::move(status);
}

}  // namespace

Seeds::Seeds(Context& context, std::string_view directory, std::function<void()> changed)
    : context_(context), directory_(context, node_in(directory, kSeedsName), std::move(changed)) {}

std::vector<env::Address> Seeds::listed(bool with_copies) const {
  std::vector<env::Address> addresses;
  if (!directory_.value()) return addresses;
  for (const chubby::DirectoryEntry& entry : *directory_.value()) {
    if (!entry.stat.ephemeral && !with_copies) continue;
    // The name becomes a part of URLs.
    if (entry.name.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyzABCDEF.:[]-") != std::string::npos) continue;
    if (auto address = env::parse_address(entry.name)) addresses.push_back(*std::move(address));
  }
  return addresses;
}

std::vector<std::string> tracker_urls(const std::vector<env::Address>& seeds) {
  std::vector<std::string> urls;
  urls.reserve(seeds.size());
  for (const env::Address& address : seeds) {
    urls.push_back(fmt::format("http://{}/announce", env::to_string(address)));
  }
  return urls;
}

void Seeds::ask(const std::string& version, std::function<void(const Statuses&)> done) {
  calls_.clear();
  statuses_.clear();
  // From a task of its own, since it may ask again, which destroys the calls.
  const auto finish = [this, done = std::move(done)] {
    context_.executor().post(alive_.guard([done, statuses = statuses_] { done(statuses); }));
  };
  std::vector<env::Address> seeds = addresses();
  if (seeds.empty()) return finish();
  const auto left = std::make_shared<size_t>(seeds.size());
  for (const env::Address& seed : seeds) {
    http::Question question{.server = seed,
                            .target = fmt::format("{}{}", kVersionsPath, version),
                            .patience = kSeedPatience,
                            .bytes_max = kStatusBytesMax};
    calls_.push_back(std::make_unique<http::Call>(context_.executor(), context_.network(), std::move(question),
                                                  [this, seed, left, finish](const Result<http::Response>& response) {
                                                    statuses_.emplace(env::to_string(seed), status_of(response));
                                                    if (--*left == 0) finish();
                                                  }));
  }
}

}  // namespace conclave::rollout
