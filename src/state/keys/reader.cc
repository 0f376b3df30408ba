#include "state/keys/reader.h"

#include <algorithm>
#include <compare>
#include <utility>
#include <vector>

#include "state/keys/course.h"
#include "state/keys/rules.h"

namespace conclave::keys {
namespace {

constexpr size_t kBytesOfALook = 128;  // to compare so many takes the time of looking at a key

class AppliedView final : public View {
 public:
  explicit AppliedView(const Keyspace& keyspace) : keyspace_(keyspace) {}
  int64_t revision() const override { return keyspace_.revision(); }
  int64_t compacted() const override { return keyspace_.compacted(); }
  size_t for_each(Span span, Visit visit) const override {
    return keyspace_.for_each(span, {}, [&](const Version& version) { return visit(version.entry()); });
  }

 private:
  const Keyspace& keyspace_;
};

bool passes_filters(const Version& version, const RangeRequest& range) {
  const auto within = [](int64_t value, int64_t min, int64_t max) {
    return value >= min && (max == 0 || value <= max);
  };
  return within(version.mod_revision, range.min_mod_revision, range.max_mod_revision) &&
         within(version.create_revision, range.min_create_revision, range.max_create_revision);
}

std::strong_ordering order_by(SortTarget target, const Version& a, const Version& b) {
  switch (target) {
    case SortTarget::key:
      return a.key->name() <=> b.key->name();
    case SortTarget::version:
      return a.version <=> b.version;
    case SortTarget::create:
      return a.create_revision <=> b.create_revision;
    case SortTarget::mod:
      return a.mod_revision <=> b.mod_revision;
    case SortTarget::value:
      return a.value() <=> b.value();
  }
  std::unreachable();
}

// The first `count` of them come in order; those that are equal, by key.
void sort_first(size_t count, const RangeRequest& range, std::vector<const Version*>* versions) {
  const bool descends = range.sort_order == SortOrder::descend;
  const auto before = [&](const Version* a, const Version* b) {
    const std::strong_ordering order = order_by(range.sort_target, *a, *b);
    return std::is_eq(order) ? a->key->name() < b->key->name() : std::is_lt(order) != descends;
  };
  std::ranges::partial_sort(*versions, versions->begin() + static_cast<ptrdiff_t>(count), before);
}

class Responder {
 public:
  Responder(const Keyspace& keyspace, const Verdict& verdict, size_t bytes_max)
      : keyspace_(keyspace),
        verdict_(verdict),
        branches_(verdict.branches),
        revision_(verdict.changed ? verdict.revision - 1 : verdict.revision),
        bytes_left_(bytes_max),
        effort_(keyspace) {}

  Code code() const { return code_; }

  std::monostate operator()(std::monostate none) { return none; }

  TxnResponse operator()(const TxnRequest& txn) {
    TxnResponse response;
    if (branches_.empty()) code_ = Code::malformed;
    if (code_ != Code::ok) return response;
    response.succeeded = branches_.front() != 0;
    branches_.remove_prefix(1);
    for (const Operation& operation : response.succeeded ? txn.success : txn.failure) {
      if (code_ != Code::ok) break;
      std::visit([&](const auto& request) { response.responses.push_back({(*this)(request)}); }, operation.request);
    }
    return response;
  }

  RangeResponse operator()(const RangeRequest& range) {
    RangeResponse response{.header = {.revision = revision_}};
    if (range.revision > 0 && range.revision < keyspace_.compacted()) code_ = Code::compacted;
    if (code_ != Code::ok) return response;
    const bool sorts = range.sort_target != SortTarget::key || range.sort_order == SortOrder::descend;
    const size_t limit = range.limit > 0 ? static_cast<size_t>(range.limit) : SIZE_MAX;
    const Span span = span_of(range);
    const Moment moment = range.revision > 0 ? Moment{.revision = range.revision} : now();
    const auto has_enough = [&](size_t found) { return range.count_only || (!sorts && found > limit); };
    std::vector<const Version*> found;
    size_t counted = 0;
    size_t looked_at = keyspace_.for_each(span, moment, [&](const Version& version) {
      ++counted;
      if (!range.count_only && passes_filters(version, range)) found.push_back(&version);
      return !has_enough(found.size());
    });
    if (counted > 0 && has_enough(found.size()) && !span.is_one_key())
      counted = keyspace_.count(span, moment, &looked_at);
    if (range.sort_target == SortTarget::value) {
      for (const Version* const version : found) looked_at += version->value_size / kBytesOfALook;
    }
    if (!effort_.spend(looked_at)) code_ = Code::too_much_work;
    if (code_ != Code::ok) return response;
    response.count = static_cast<int64_t>(counted);
    response.more = found.size() > limit;
    const size_t count = std::min(found.size(), limit);
    if (sorts) sort_first(count, range, &found);
    found.resize(count);
    copy(found, !range.keys_only, &response.kvs);
    return response;
  }

  PutResponse operator()(const PutRequest& put) {
    PutResponse response{.header = {.revision = revision_ = verdict_.revision}};
    const Version* const before = put.prev_kv ? keyspace_.find(put.key, now()) : nullptr;
    if (before != nullptr && has_room_for(*before, true)) response.prev_kv = before->entry().copy();
    ++writes_;
    return response;
  }

  DeleteResponse operator()(const DeleteRequest& deletion) {
    DeleteResponse response;
    uint64_t position = keyspace_.first_change_after(now());
    ++writes_;
    const uint64_t end = keyspace_.first_change_after(now());
    response.deleted = static_cast<int64_t>(end - position);
    std::vector<const Version*> found;
    for (; deletion.prev_kv && position < end; ++position) found.push_back(keyspace_.change(position).previous);
    copy(found, true, &response.prev_kvs);
    if (response.deleted > 0) revision_ = verdict_.revision;
    response.header.revision = revision_;
    return response;
  }

 private:
  Moment now() const { return verdict_.changed ? Moment{verdict_.revision, writes_} : Moment{verdict_.revision}; }

  bool has_room_for(const Version& version, bool with_value) {
    const size_t bytes = sizeof(KeyValue) + version.key->size + (with_value ? version.value_size : 0);
    if (bytes > bytes_left_) code_ = Code::answer_too_large;
    bytes_left_ -= std::min(bytes, bytes_left_);
    return code_ == Code::ok;
  }

  void copy(const std::vector<const Version*>& versions, bool with_values, std::vector<KeyValue>* out) {
    if (!std::ranges::all_of(versions, [&](const Version* one) { return has_room_for(*one, with_values); })) return;
    out->reserve(versions.size());
    for (const Version* const version : versions) {
      Entry entry = version->entry();
      if (!with_values) entry.value = {};
      out->push_back(entry.copy());
    }
  }

  const Keyspace& keyspace_;
  const Verdict& verdict_;
  BytesView branches_;  // that are still to come
  int64_t revision_;    // the new one from the first write on that changes something
  uint32_t writes_ = 0;
  size_t bytes_left_;
  Effort effort_;
  Code code_ = Code::ok;
};

}  // namespace

Verdict judge_read(const Keyspace& keyspace, const TxnRequest& txn, const Caller& caller) {
  if (const Code code = keyspace.users().admit(caller); code != Code::ok) return {.code = code};
  if (!is_permitted(txn, keyspace.users(), caller)) return {.code = Code::permission_denied};
  Effort effort(keyspace);
  auto course = decide(txn, AppliedView(keyspace), effort);
  if (!course) return {.code = course.error()};
  if (course->unreadable != Code::ok) return {.code = course->unreadable};
  return {.revision = keyspace.revision(), .branches = std::move(course->branches)};
}

std::expected<TxnResponse, Code> respond(const Keyspace& keyspace, const TxnRequest& txn, const Verdict& verdict,
                                         size_t bytes_max) {
  if (verdict.revision < std::min(keyspace.compacted(), keyspace.revision())) return std::unexpected(Code::compacted);
  Responder responder(keyspace, verdict, bytes_max);
  TxnResponse response = responder(txn);
  if (responder.code() != Code::ok) return std::unexpected(responder.code());
  response.header.revision = verdict.revision;
  return response;
}

}  // namespace conclave::keys
