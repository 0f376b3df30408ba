#include "admin/etcd/leases.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

namespace conclave::cli::etcd_import {
namespace {

constexpr Duration kTick = Duration::millis(100);
constexpr Duration kRenewalPatience = Duration::seconds(1);  // half of the shortest TTL
constexpr size_t kRenewalsAtOnce = 5'000;

Duration renewal_interval(int64_t ttl_seconds) {
  return Duration::seconds(ttl_seconds) / 4;
}

// Each answer of a stream is a line, and so is the error that ends it.
size_t count_results(BytesView body) {
  constexpr BytesView kResult = R"({"result":)";
  size_t count = 0;
  for (size_t at = body.find(kResult); at != BytesView::npos; at = body.find(kResult, at + 1)) ++count;
  return count;
}

}  // namespace

Outcome<std::set<int64_t>> list_leases(Store& store) {
  const auto listed = store.ask<api::LeasesResponse>(api::Method::lease_list, api::Empty());
  if (!listed) return std::unexpected(listed.error());
  std::set<int64_t> ids;
  for (const api::LeaseId& lease : listed->leases) ids.insert(lease.id);
  return ids;
}

Leases::~Leases() {
  source_.env().executor.cancel(timer_);
}

std::map<int64_t, int64_t> Leases::copies() const {
  std::map<int64_t, int64_t> copies = ttls_;
  std::erase_if(copies, [](const auto& lease) { return lease.second == 0; });
  return copies;
}

Outcome<> Leases::copy(const std::set<int64_t>& ids) {
  std::vector<api::TimeToLiveRequest> unknown;
  for (const int64_t id : ids) {
    if (!ttls_.contains(id)) unknown.push_back({.id = id});
  }
  for (std::span rest(unknown); !rest.empty();) {
    const size_t count = std::min(rest.size(), Store::kCallsAtOnce);
    if (auto copied = copy_some(rest.first(count)); !copied) return copied;
    rest = rest.subspan(count);
  }
  return {};
}

Outcome<> Leases::copy_some(std::span<const api::TimeToLiveRequest> asked) {
  const auto answers = source_.ask_each<api::TimeToLiveResponse>(api::Method::lease_time_to_live, asked);
  std::vector<api::LeaseGrantRequest> grants;
  for (size_t i = 0; i < asked.size(); ++i) {
    if (!answers[i]) return std::unexpected(answers[i].error());
    const int64_t ttl = std::clamp<int64_t>(answers[i]->granted_ttl, 0, keys::kTtlSecondsMax);
    ttls_[asked[i].id] = ttl;
    if (ttl > 0) grants.push_back({.ttl = ttl, .id = asked[i].id});
  }
  return cell_ == nullptr ? Outcome<>() : grant(grants);
}

// A lease that exists is left from an earlier attempt, with any TTL, and has no keys yet.
Outcome<> Leases::grant(std::span<const api::LeaseGrantRequest> grants) {
  const Instant now = cell_->env().clock.now();
  for (const api::LeaseGrantRequest& lease : grants) due_.emplace(now + renewal_interval(lease.ttl), lease.id);
  if (timer_ == 0) renew_due();
  auto answers = cell_->ask_each<api::LeaseResponse>(api::Method::lease_grant, grants);
  for (size_t i = 0; i < grants.size(); ++i) {
    while (!answers[i] && answers[i].error().status == api::status_of(keys::Code::lease_exists)) {
      if (auto ended = end_in_cell(grants[i].id); !ended) return ended;
      answers[i] = cell_->ask<api::LeaseResponse>(api::Method::lease_grant, grants[i]);
    }
    if (!answers[i]) return std::unexpected(answers[i].error());
  }
  return {};
}

Outcome<> Leases::revoke(int64_t id) {
  ttls_[id] = 0;
  return end_in_cell(id);
}

Outcome<> Leases::end_in_cell(int64_t id) {
  const auto ended = cell_->ask<api::HeaderResponse>(api::Method::lease_revoke, api::LeaseId{id});
  if (ended || ended.error().status == api::status_of(keys::Code::lease_not_found)) return {};
  return std::unexpected(ended.error());
}

void Leases::renew_due() {
  const env::World world = cell_->env();
  timer_ = world.executor.schedule(kTick, [this] { renew_due(); });
  if (renewal_ != nullptr) return;
  const Instant now = world.clock.now();
  std::vector<std::pair<Instant, int64_t>> sent;
  Bytes body;
  for (const auto& lease : due_) {
    if (lease.first > now || sent.size() == kRenewalsAtOnce) break;
    sent.push_back(lease);
    api::write_json(api::LeaseId{lease.second}, &body);
  }
  if (sent.empty()) return;
  renewal_ = cell_->send(api::Method::lease_keep_alive, std::move(body), turn_, kRenewalPatience,
                         [this, now, sent = std::move(sent)](const Result<http::Response>& response) {
                           renewal_.reset();
                           if (!response || count_results(response->body) != sent.size()) return void(++turn_);
                           for (const auto& lease : sent) {
                             due_.erase(lease);
                             const int64_t ttl = ttls_.at(lease.second);
                             if (ttl > 0) due_.emplace(now + renewal_interval(ttl), lease.second);
                           }
                         });
}

Outcome<> Leases::renew_and_check() {
  const std::map<int64_t, int64_t> leases = copies();
  const Instant began = cell_->env().clock.now();
  renewal_.reset();
  due_.clear();
  for (const auto& [id, ttl] : leases) due_.emplace(began, id);
  const auto all_renewed = [&] { return due_.empty() || due_.begin()->first > began; };
  if (auto renewed = cell_->wait_until(all_renewed, "the leases could not be renewed"); !renewed) return renewed;

  const auto living = list_leases(*cell_);
  if (!living) return std::unexpected(living.error());
  for (const auto& [id, ttl] : leases) {
    if (living->contains(id)) continue;
    return end_with(Exit::failed, fmt::format("lease {:x} (TTL {} s) expired in the cell during the import", id, ttl));
  }
  return {};
}

}  // namespace conclave::cli::etcd_import
