// The checker's side of answers to transactions and compactions, and of watches.
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "sim/check/keys/checker.h"
#include "sim/check/keys/effect.h"

namespace conclave::sim::check::etcd {
namespace {

template <class Request>
std::vector<const Request*> all_in(const keys::TxnRequest& txn) {
  std::vector<const Request*> all;
  for (const keys::Operation* const operation : operations_of(txn)) {
    if (const auto* const request = std::get_if<Request>(&operation->request)) all.push_back(request);
  }
  return all;
}

bool may_be_stale(const keys::TxnRequest& txn) {
  const auto serializable =
      std::ranges::count(all_in<keys::RangeRequest>(txn), true, &keys::RangeRequest::serializable);
  return serializable > 0 && serializable == std::ssize(operations_of(txn));
}

// In any of its branches.
bool writes_a_put_key_again(const keys::TxnRequest& txn) {
  const auto puts = all_in<keys::PutRequest>(txn);
  const auto deletions = all_in<keys::DeleteRequest>(txn);
  return std::ranges::any_of(puts, [&](const keys::PutRequest* put) {
    const auto deletes_it = [&](const auto* deletion) {
      return in_range(put->key, deletion->key, deletion->range_end);
    };
    return std::ranges::count(puts, put->key, &keys::PutRequest::key) > 1 || std::ranges::any_of(deletions, deletes_it);
  });
}

std::string name_of(const Watched& watch) {
  const Bytes& end = watch.range.range_end;
  return fmt::format("the watch of {}{}{} from {}", watch.range.key, end.empty() ? "" : "..", end.c_str(), watch.next);
}

}  // namespace

bool Checker::see(int64_t revision) {
  if (!model().revisions().contains(revision)) {
    complain_(fmt::format("a client is told of revision {}; the log is at {} (K1)", revision, model().revision()));
    return false;
  }
  seen_revision_ = std::max(seen_revision_, revision);
  return true;
}

void Checker::answered(const Asked& asked, const keys::TxnRequest& txn, const keys::TxnResponse& response) {
  const int64_t revision = response.header.revision;
  if (!see(revision)) return;
  const bool changed = has_changed(response), is_fresh = !may_be_stale(txn);
  const int64_t base = changed ? revision - 1 : revision;
  if (is_fresh && base < asked.revision) {
    return complain_(fmt::format("{} at revision {}, which was asked for when {} had been seen ({})",
                                 changed ? "a change" : "a linearizable answer", revision, asked.revision,
                                 changed ? "K1" : "K2"));
  }
  if (revision == log_.import_revision) return;  // it may have only some parts of the import
  const Effect effect = effect_of(txn, model(), base);
  if (branches_of(response) != branches_of(effect.response)) {
    return complain_(fmt::format("a transaction on revision {} takes the branches {} instead of {} (K3)", base,
                                 branches_of(response), branches_of(effect.response)));
  }
  const Model::Revision& made = model().revisions().at(revision);
  if (const int64_t mark = std::max(made.mark, is_fresh ? asked.mark : -1); effect.oldest_read < mark) {
    return complain_(fmt::format("revision {} is read after a compaction to {} (K5)", effect.oldest_read, mark));
  }
  if (effect.key_not_found || effect.newest_read > base) {
    return complain_(fmt::format("a transaction on revision {} names a key or revision that is not there (K2)", base));
  }
  if (text_of(response) != text_of(effect.response)) {
    return complain_(fmt::format("an answer at revision {} is {} instead of {} (K2)", revision, text_of(response),
                                 text_of(effect.response)));
  }
  if (changed && (effect.versions != made.versions || !answered_revisions_.insert(revision).second)) {
    complain_(fmt::format("a client is told that it has written {} in revision {}, which is another one's: {} (K1)",
                          text_of(effect.versions), revision, text_of(made.versions)));
  }
}

bool Checker::has_reason(const Asked& asked, const keys::TxnRequest& txn, Refusal why) const {
  const auto ranges = all_in<keys::RangeRequest>(txn);
  switch (why) {
    case Refusal::compacted:
      return std::ranges::any_of(ranges,
                                 [&](const auto* one) { return one->revision > 0 && one->revision < model().mark(); });
    case Refusal::future:
      return std::ranges::any_of(
          ranges, [&](const auto* one) { return one->revision > (may_be_stale(txn) ? 1 : asked.revision); });
    case Refusal::key_not_found:
      return std::any_of(model().revisions().lower_bound(asked.revision), model().revisions().end(),
                         [&](const auto& one) { return effect_of(txn, model(), one.first).key_not_found; });
    case Refusal::lease_not_found:
      return std::ranges::any_of(all_in<keys::PutRequest>(txn),
                                 [&](const auto* put) { return put->lease != 0 && !is_alive(put->lease); });
    case Refusal::duplicate_key:
      return writes_a_put_key_again(txn);
    case Refusal::unavailable:
      break;
  }
  return true;
}

void Checker::refused(const Asked& asked, const keys::TxnRequest& txn, Refusal why) {
  constexpr std::array kWords = {"",
                                 "\"compacted\" (K5)",
                                 "\"future revision\" (K2)",
                                 "\"key not found\" (K2)",
                                 "\"lease not found\" (K6)",
                                 "\"duplicate key\" (K2)"};
  if (!has_reason(asked, txn, why)) {
    complain_(fmt::format("nothing in revisions {} to {} is a reason for {}", asked.revision, model().revision(),
                          kWords.at(std::to_underlying(why))));
  }
  for (const keys::PutRequest* const put : all_in<keys::PutRequest>(txn)) {
    if (put->ignore_value) continue;
    refused_values_.insert(put->value);
    if (log_.values.contains(put->value)) complain_(fmt::format("a put of {} is refused, and was done (K1)", put->key));
  }
}

void Checker::compaction_answered(const Asked& asked, int64_t revision, std::optional<Refusal> refusal) {
  if (refusal == Refusal::unavailable) return;
  const bool is_done = revision <= model().mark();
  const bool is_right = !refusal                     ? is_done && revision > std::min(asked.mark, asked.requested_mark)
                        : refusal == Refusal::future ? revision > asked.revision
                                                     : is_done && refusal == Refusal::compacted;
  if (!is_right) {
    return complain_(fmt::format("a compaction to {} is {}; the mark was {} at least, and is {} (K5)", revision,
                                 refusal ? "refused" : "acknowledged", asked.mark, model().mark()));
  }
  if (refusal != Refusal::future) seen_mark_ = std::max(seen_mark_, revision);
}

// --- watches

std::vector<KeyValue> Checker::due(const Watched& watch, int64_t through) const {
  using wire::etcd::WatchFilter;
  std::vector<KeyValue> events;
  const auto& revisions = model().revisions();
  for (auto one = revisions.lower_bound(watch.next); one != revisions.end() && one->first <= through; ++one) {
    for (const KeyValue& kv : one->second.versions) {
      const WatchFilter filter = kv.version == 0 ? WatchFilter::no_delete : WatchFilter::no_put;
      const bool is_filtered = std::ranges::count(watch.range.filters, filter) > 0;
      if (!is_filtered && in_range(kv.key, watch.range.key, watch.range.range_end)) events.push_back(kv);
    }
  }
  return events;
}

void Checker::created(Watched& watch, int64_t revision) {
  if (!see(revision)) return;
  if (watch.next == 0) watch.next = revision + 1;
  const int64_t mark = model().revisions().at(revision).mark;
  const bool may_skip =
      watch.range.range_end.empty() && watch.next >= requested_mark(revision) && due(watch, mark - 1).empty();
  watch.is_compacted = watch.next < mark && !may_skip;
}

void Checker::notified(Watched& watch, int64_t revision, const std::vector<wire::etcd::Event>& events) {
  if (!see(revision)) return;
  if (watch.is_compacted) return complain_(fmt::format("{} goes on below the mark (K5)", name_of(watch)));
  std::vector<KeyValue> got;
  for (const wire::etcd::Event& event : events) {
    got.push_back(event.kv);
    const auto before = watch.range.prev_kv ? model().at(event.kv.mod_revision - 1, event.kv.key) : std::nullopt;
    const bool may_lack_it = !event.prev_kv && event.kv.mod_revision <= model().mark();
    const bool is_deletion = event.type == wire::etcd::EventType::deletion;
    if ((event.prev_kv != before && !may_lack_it) || is_deletion != (event.kv.version == 0)) {
      complain_(fmt::format("{} gets {} with a wrong type or prev_kv (K4)", name_of(watch), text_of(event.kv)));
    }
  }
  if (const std::vector<KeyValue> wanted = due(watch, revision); got != wanted || revision < watch.next - 1) {
    return complain_(fmt::format("{} is told that {} is all up to revision {}; the log has {} (K4)", name_of(watch),
                                 text_of(got), revision, text_of(wanted)));
  }
  watch.next = revision + 1;
}

void Checker::canceled(const Watched& watch, int64_t compact_revision) {
  if (watch.next < compact_revision && compact_revision <= model().mark()) return;
  complain_(fmt::format("{} is canceled for a compaction to {}; the mark is {} (K5)", name_of(watch), compact_revision,
                        model().mark()));
}

}  // namespace conclave::sim::check::etcd
