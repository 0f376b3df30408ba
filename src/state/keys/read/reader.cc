#include "state/keys/read/reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "state/keys/read/range.h"
#include "state/keys/rules.h"

namespace conclave::keys {
namespace {

class AppliedView final : public View {
 public:
  AppliedView(const Keyspace& keyspace, int64_t revision) : keyspace_(keyspace), revision_(revision) {}
  const Keyspace& keyspace() const override { return keyspace_; }
  int64_t revision() const override { return revision_; }
  int64_t compacted() const override { return keyspace_.compacted(); }
  std::optional<bool> any_of(Span span, Searches::Progress at, Test test) const override {
    return keyspace_.any_of(span, {.revision = revision_}, at.next_key, at.budget, at.looked_at,
                            [&](const Version& version) { return test(Seen::of(version)); });
  }

 private:
  const Keyspace& keyspace_;
  const int64_t revision_;
};

class Responder {
 public:
  Responder(const Keyspace& keyspace, const Verdict& verdict, size_t bytes_max, Budget& budget, Response* out)
      : keyspace_(keyspace),
        verdict_(verdict),
        branches_(verdict.branches),
        revision_(verdict.changed ? verdict.revision - 1 : verdict.revision),
        bytes_max_(bytes_max),
        budget_(budget),
        out_(*out) {}

  Code code() const { return code_; }

  void fill(const TxnRequest& txn, TxnResponse& response) {
    if (branches_.empty()) code_ = Code::malformed;
    if (code_ != Code::ok) return;
    response.succeeded = branches_.front() != 0;
    branches_.remove_prefix(1);
    const std::vector<Operation>& operations = response.succeeded ? txn.success : txn.failure;
    response.responses.resize(operations.size());
    for (size_t i = 0; i < operations.size() && code_ == Code::ok; ++i) {
      std::visit([&](const auto& request) { this->answer(request, response.responses[i]); }, operations[i].request);
    }
  }

 private:
  void answer(std::monostate, OperationResponse&) {}
  void answer(const TxnRequest& txn, OperationResponse& place) { fill(txn, place.response.emplace<TxnResponse>()); }

  void answer(const RangeRequest& request, OperationResponse& place) {
    auto& response = place.response.emplace<RangeResponse>();
    response.header.revision = revision_;
    if (request.revision > 0 && request.revision < keyspace_.compacted()) code_ = Code::compacted;
    if (code_ != Code::ok) return;
    Range range(keyspace_, request, request.revision > 0 ? Moment{.revision = request.revision} : now(), &response);
    Range::Versions versions;
    size_t looked_at = 0;
    const bool is_complete = range.prepare(budget_, &looked_at, &versions);
    if (!out_.effort.spend(looked_at)) code_ = Code::too_much_work;
    if (is_complete && copy(versions, !request.keys_only, &response.kvs)) return;
    out_.selections.push_back(std::make_unique<Range>(std::move(range)));
  }

  void answer(const PutRequest& put, OperationResponse& place) {
    auto& response = place.response.emplace<PutResponse>();
    response.header.revision = revision_ = verdict_.revision;
    const Version* const before = put.prev_kv ? keyspace_.find(put.key, now()) : nullptr;
    if (before != nullptr && take_room(bytes_of(*before, true))) {
      response.prev_kv = keyspace_.copy_of(*before, budget_);
    } else if (before != nullptr) {
      const uint64_t position = keyspace_.first_change_after(now());
      out_.selections.push_back(std::make_unique<Replaced>(keyspace_, position, position + 1, &response.prev_kv));
    }
    ++writes_;
  }

  void answer(const DeleteRequest& deletion, OperationResponse& place) {
    auto& response = place.response.emplace<DeleteResponse>();
    const uint64_t begin = keyspace_.first_change_after(now());
    ++writes_;
    const uint64_t end = keyspace_.first_change_after(now());
    response.deleted = static_cast<int64_t>(end - begin);
    if (response.deleted > 0) revision_ = verdict_.revision;
    response.header.revision = revision_;
    if (!deletion.prev_kv) return;
    Range::Versions versions;
    for (uint64_t position = begin; position < end && !budget_.is_spent(); ++position, budget_.spend(cost::kStep)) {
      versions.push_back(keyspace_.change(position).previous);
    }
    if (versions.size() == end - begin && copy(versions, true, &response.prev_kvs)) return;
    out_.selections.push_back(std::make_unique<Replaced>(keyspace_, begin, end, &response.prev_kvs));
  }

  Moment now() const { return verdict_.changed ? Moment{verdict_.revision, writes_} : Moment{verdict_.revision}; }

  static size_t bytes_of(const Version& version, bool with_value) {
    return sizeof(KeyValue) + version.key->size + (with_value ? version.value_size() : 0);
  }

  bool take_room(size_t bytes) {
    constexpr size_t kCheaperThanAJob = 8 << 10;
    const bool has_time = copied_ + bytes <= kCheaperThanAJob || std::cmp_less_equal(bytes, budget_.left());
    if (copied_ + bytes > bytes_max_ || !has_time) return false;
    copied_ += bytes;
    budget_.spend(bytes * cost::kByte);
    return true;
  }

  // Copies all of them, or returns false.
  bool copy(const Range::Versions& versions, bool with_values, std::vector<KeyValue>* out) {
    size_t bytes = 0;
    for (const Version* const version : versions) bytes += bytes_of(*version, with_values);
    if (bytes > 0 && !take_room(bytes)) return false;
    out->reserve(versions.size());
    const Need need = versions.size() == 1 ? Need::cached_value : Need::value;
    for (const Version* const version : versions) {
      out->push_back(with_values ? keyspace_.copy_of(*version, budget_, need) : version->fields().copy());
    }
    return true;
  }

  const Keyspace& keyspace_;
  const Verdict& verdict_;
  BytesView branches_;  // that are still to come
  int64_t revision_;    // the new one from the first write on that changes something
  uint32_t writes_ = 0;
  const size_t bytes_max_;
  size_t copied_ = 0;
  Budget& budget_;
  Response& out_;
  Code code_ = Code::ok;
};

}  // namespace

std::optional<Verdict> ReadJudge::judge(const TxnRequest& txn, const Caller& caller, Budget& budget) {
  if (const Code code = keyspace_.users().admit(caller); code != Code::ok) return Verdict{.code = code};
  if (!is_permitted(txn, keyspace_.users(), caller)) return Verdict{.code = Code::permission_denied};
  searches_.begin(budget);
  auto course = decide(txn, AppliedView(keyspace_, revision_), searches_);
  if (searches_.is_unfinished()) return std::nullopt;
  if (!course) return Verdict{.code = course.error()};
  if (course->unreadable != Code::ok) return Verdict{.code = course->unreadable};
  return Verdict{.revision = revision_, .branches = std::move(course->branches)};
}

std::expected<Response, Code> respond(const Keyspace& keyspace, const TxnRequest& txn, const Verdict& verdict,
                                      size_t bytes_max, Budget& budget, bool is_pinned) {
  if (!is_pinned && verdict.revision < std::min(keyspace.compacted(), keyspace.revision())) {
    return std::unexpected(Code::compacted);
  }
  Response response{.message = {.header = {.revision = verdict.revision}}, .effort = Effort(keyspace)};
  Responder responder(keyspace, verdict, bytes_max, budget, &response);
  responder.fill(txn, response.message);
  if (responder.code() != Code::ok) return std::unexpected(responder.code());
  if (response.selections.empty()) return response;
  uint64_t first_needed = UINT64_MAX;
  for (const auto& selection : response.selections) first_needed = std::min(first_needed, selection->first_needed());
  response.pin = keyspace.pin(first_needed);
  return response;
}

std::expected<bool, Code> Response::prepare(Budget& budget) {
  for (; prepared < selections.size(); ++prepared) {
    size_t looked_at = 0;
    const bool is_ready = selections[prepared]->prepare(budget, &looked_at);
    if (!effort.spend(looked_at)) return std::unexpected(Code::too_much_work);
    if (!is_ready) return false;
  }
  return true;
}

}  // namespace conclave::keys
