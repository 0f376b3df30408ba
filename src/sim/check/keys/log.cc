// The checker's side of the log, of leases and of the replicas' states.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iterator>
#include <ranges>
#include <utility>

#include "sim/check/keys/checker.h"
#include "sim/check/keys/effect.h"

namespace conclave::sim::check::etcd {

void Checker::committed(Zxid zxid, Fact fact, Instant now) {
  take(entries_.emplace_back(zxid, std::move(fact), now));
}

void Checker::take(const Entry& entry) {
  std::visit([&](const auto& fact) { take(fact, entry); }, entry.fact);
  log_.revision_and_mark[entry.zxid] = {model().revision(), model().mark()};
}

void Checker::take(const Changed& fact, const Entry& entry) {
  if (fact.revision != model().revision() + 1) {
    return complain_(fmt::format("in the log revision {} follows {} (K1)", fact.revision, model().revision()));
  }
  for (const keys::Operation& operation : fact.writes.success) {
    const auto* const put = std::get_if<keys::PutRequest>(&operation.request);
    if (put == nullptr) continue;
    if (!put->ignore_value && (!log_.values.insert(put->value).second || refused_values_.contains(put->value))) {
      complain_(
          fmt::format("revision {} has a put of {} that was done before, or refused (K1)", fact.revision, put->key));
    }
    if (put->lease != 0 && !is_alive(put->lease)) {
      complain_(
          fmt::format("revision {} gives {} to lease {}, which is gone (K6)", fact.revision, put->key, put->lease));
    }
  }
  Effect effect = effect_of(fact.writes, model(), model().revision());
  if (effect.versions.empty()) complain_(fmt::format("revision {} changes nothing (K1)", fact.revision));
  log_.model.add(fact.revision, std::move(effect.versions), entry.at);
}

void Checker::take(const Compacted& fact, const Entry& entry) {
  const auto made = model().revisions().find(fact.revision);
  if (fact.revision <= model().mark() || made == model().revisions().end()) {
    return complain_(fmt::format("the log compacts to {} at revision {}, after a compaction to {} (K5)", fact.revision,
                                 model().revision(), model().mark()));
  }
  const Duration age = entry.at - made->second.made_at;
  if (!wanted_marks_.contains(fact.revision) && age < at_least(options_.history_age_min)) {
    complain_(fmt::format("the master compacts to {}, which is {} ms old (K5)", fact.revision, age.ms()));
  }
  if (!fact.is_automatic) log_.requested_marks[model().revision()] = fact.revision;
  log_.model.compact(fact.revision);
}

void Checker::take(const Granted& fact, const Entry& entry) {
  if (!log_.leases.try_emplace(fact.lease, Lease{.ttl = fact.ttl, .granted = entry.zxid}).second) {
    complain_(fmt::format("lease {} is granted twice (K6)", fact.lease));
  }
}

void Checker::take(const Ended& fact, const Entry& entry) {
  if (!is_alive(fact.lease)) return complain_(fmt::format("lease {} ends, and is not there (K6)", fact.lease));
  Lease& lease = log_.leases.at(fact.lease);
  lease.ended = entry.zxid;
  lease.ended_at = entry.at;
  check_promise(fact.lease);
  const int64_t before = model().revision();
  std::vector<KeyValue> deletions;
  for (const auto& [key, kv] : model().at(before)) {
    if (kv.lease == fact.lease) deletions.push_back({.key = key, .mod_revision = before + 1});
  }
  if (fact.revision != before + (deletions.empty() ? 0 : 1)) {
    complain_(fmt::format("lease {} with {} keys ends in revision {}, after {} (K6)", fact.lease, deletions.size(),
                          fact.revision, before));
  }
  if (fact.revision > before) log_.model.add(fact.revision, std::move(deletions), entry.at);
}

void Checker::take(const Imported& fact, const Entry& entry) {
  const bool continues = fact.revision == model().revision() && fact.revision == log_.import_revision;
  if (!continues && (fact.revision <= model().revision() || !model().at(model().revision()).empty())) {
    return complain_(fmt::format("the log imports revision {} into the keys of revision {} (K7)", fact.revision,
                                 model().revision()));
  }
  std::vector<KeyValue> added;
  for (const KeyValue& kv : fact.kvs) {
    if (log_.imported_by.emplace(kv.key, entry.zxid).second) added.push_back(kv);
  }
  log_.import_revision = fact.revision;
  log_.requested_marks[fact.revision - 1] = fact.revision + 1;
  log_.model.compact(fact.revision + 1);
  log_.model.add(fact.revision, std::move(added), entry.at);
}

void Checker::take(const Continued& fact, const Entry& entry) {
  if (fact.revision != model().revision() + 1) {
    return complain_(fmt::format("in the log revision {} follows {} (K1)", fact.revision, model().revision()));
  }
  log_.requested_marks[fact.revision - 1] = fact.revision;
  log_.model.compact(fact.revision);
  log_.model.add(fact.revision, {}, entry.at);
}

void Checker::take(const UsersChanged& fact, const Entry& /*entry*/) {
  using enum keys::UsersChange::Kind;
  if (fact.kind == enable || fact.kind == disable) log_.authenticates = fact.kind == enable;
  if (fact.kind == grant_permission || fact.kind == revoke_permission) {
    log_.guest_has_permission = fact.kind == grant_permission;
  }
  log_.guest_may.emplace_back(model().revision(), !log_.authenticates || log_.guest_has_permission);
}

void Checker::served_guest(int64_t first, int64_t last) {
  int64_t until = INT64_MAX;
  for (const auto& [from, may] : log_.guest_may | std::views::reverse) {
    if (may && from <= last && until >= first) return;
    until = from;
  }
  complain_(fmt::format("the guest is served at revision {}, when it had no permission (K8)", first));
}

void Checker::restored(Zxid saved, Zxid zxid, int64_t revision, Instant now) {
  const int64_t former = model().revision();
  std::erase_if(entries_, [saved](const Entry& entry) { return entry.zxid > saved; });
  log_ = {};
  gone_since_.clear();
  for (const Entry& entry : entries_) take(entry);
  if (revision == 0) {  // to its clients it is a new store
    seen_revision_ = 1;
    seen_mark_ = -1;
    return answered_revisions_.clear();
  }
  if (revision <= former) {
    return complain_(fmt::format("the restored cell goes on at revision {}; it had come to {} (K7)", revision, former));
  }
  log_.requested_marks[revision - 1] = revision;
  log_.model.compact(revision);
  log_.model.add(revision, {}, now);
  log_.revision_and_mark[zxid] = {revision, revision};
}

void Checker::check_state(ReplicaId replica, const Held& held) {
  const auto [revision, mark] = std::prev(log_.revision_and_mark.upper_bound(held.zxid))->second;
  std::vector<KeyValue> kvs;
  std::map<int64_t, std::vector<Bytes>> leases;
  for (const auto& [id, lease] : log_.leases) {
    if (lease.granted <= held.zxid && (!lease.ended || *lease.ended > held.zxid)) leases[id];
  }
  for (auto& [key, kv] : model().at(revision)) {
    if (revision == log_.import_revision && log_.imported_by.at(key) > held.zxid) continue;
    if (kv.lease != 0) leases[kv.lease].push_back(key);
    kvs.push_back(std::move(kv));
  }
  const auto differs = [&](std::string_view what, const auto& has, const auto& wanted, std::string_view rule) {
    complain_(fmt::format("at zxid {:#x} replica {} has {} {}, and the log gives {} ({})", held.zxid.value,
                          replica.value, what, has, wanted, rule));
  };
  if (held.revision != revision) return differs("revision", held.revision, revision, "K7");
  if (held.mark != mark) return differs("compacted to", held.mark, mark, "K5");
  if (held.kvs != kvs) return differs("the keys", text_of(held.kvs), text_of(kvs), "K7");
  if (held.leases != leases) differs("the leases", held.leases, leases, "K6");
}

// --- leases

Duration Checker::at_least(Duration time) const {
  return time - time * options_.drift_ppm / 1'000'000;
}

bool Checker::is_alive(int64_t lease) const {
  const auto found = log_.leases.find(lease);
  return found != log_.leases.end() && !found->second.ended;
}

bool Checker::has_leases() const {
  return std::ranges::any_of(log_.leases, [](const auto& one) { return !one.second.ended; });
}

void Checker::check_promise(int64_t lease) {
  const auto promised = promised_until_.find(lease);
  if (is_alive(lease) || revoked_.contains(lease) || promised == promised_until_.end()) return;
  if (const Duration early = promised->second - log_.leases.at(lease).ended_at; early > Duration()) {
    complain_(
        fmt::format("lease {} expires {} ms before the time that its client was promised (K6)", lease, early.ms()));
  }
}

void Checker::kept_alive(const Asked& asked, int64_t lease, Duration ttl) {
  const auto found = log_.leases.find(lease);
  if (found == log_.leases.end() || found->second.ttl != ttl) {
    return complain_(fmt::format("the log has no lease {} of {} ms, as a client was told (K6)", lease, ttl.ms()));
  }
  if (const auto gone = gone_since_.find(lease); gone != gone_since_.end() && gone->second < asked.at) {
    return complain_(fmt::format("lease {} is kept alive after a client was told that it is gone (K6)", lease));
  }
  promised_until_[lease] = std::max(promised_until_[lease], asked.at + at_least(ttl));
  check_promise(lease);
}

void Checker::told_gone(int64_t lease, Instant now) {
  if (is_alive(lease))
    complain_(fmt::format("a client is told that lease {} is gone, which has not ended (K6)", lease));
  gone_since_.try_emplace(lease, now);
}

void Checker::check_overdue(Instant calm_since, Instant now) {
  constexpr Duration kSoon = Duration::seconds(2);
  for (const auto& [id, lease] : log_.leases) {
    if (lease.ended || now - calm_since <= lease.ttl + kSoon) continue;
    complain_(fmt::format("lease {} of {} ms is there {} ms after the last keep-alive (K6)", id, lease.ttl.ms(),
                          (now - calm_since).ms()));
  }
}

}  // namespace conclave::sim::check::etcd
