#include "frontend/etcd/calls/kv_calls.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/overloaded.h"
#include "base/plant.h"
#include "base/probe.h"
#include "state/keys/rules.h"

namespace conclave::frontend::etcd {
namespace {

using audit::Operation;

template <class Request>
keys::TxnRequest alone(Request request) {
  keys::TxnRequest txn;
  txn.success.push_back({std::move(request)});
  return txn;
}

// Calls `visit` for the operations that have run, by the branches of a verdict.
template <class Visit>
void for_each_step(const keys::TxnRequest& txn, BytesView* branches, const Visit& visit) {
  const bool succeeded = branches->starts_with('\1');
  branches->remove_prefix(std::min<size_t>(1, branches->size()));
  for (const keys::Operation& operation : succeeded ? txn.success : txn.failure) {
    const auto* const nested = std::get_if<keys::TxnRequest>(&operation.request);
    nested != nullptr ? for_each_step(*nested, branches, visit) : static_cast<void>(visit(operation));
  }
}

// Calls `use` with the response in the form that the method of the call has.
template <class Use>
void with_message(const Call& call, const keys::Header& header, keys::TxnResponse& response, const Use& use) {
  const auto complete = [&](auto& message) {
    message.header = header;
    use(message);
  };
  if (call.method() == api::Method::txn) return complete(response);
  std::visit(Overloaded{complete, [](std::monostate&) {}}, response.responses.front().response);
}

// Returns about how many keys the master has to look at for the ranges that a transaction compares or deletes.
size_t keys_searched_by(const keys::TxnRequest& txn, const keys::Keyspace& keyspace) {
  constexpr size_t kRangesMax = 16;  // counting more would take long itself
  constexpr size_t kKeysPerRange = 200;
  size_t ranges = 0, keys = 0;
  const auto add = [&](keys::Span span) {
    if (span.is_one_key()) return;
    keys += ++ranges > kRangesMax ? Cell::kSearchedKeysMax : kKeysPerRange + keyspace.extent(span);
  };
  const auto add_compares = [&](const keys::TxnRequest& one) {
    for (const keys::Compare& compare : one.compare) add(span_of(compare));
  };
  add_compares(txn);
  keys::all_operations(txn, [&](const keys::Operation& operation) {
    std::visit(Overloaded{add_compares, [&](const keys::DeleteRequest& deletion) { add(span_of(deletion)); },
                          [](const auto&) {}},
               operation.request);
    return true;
  });
  return keys;
}

// Most reads ask for the current value of one key.
bool is_plain_get(const Call& call, const keys::RangeRequest& range) {
  const bool filters =
      (range.min_mod_revision | range.max_mod_revision | range.min_create_revision | range.max_create_revision) != 0;
  const bool sorts = range.sort_order != keys::SortOrder::none || range.sort_target != keys::SortTarget::key;
  return call.method() == api::Method::range && call.start().format == api::Format::protobuf && !range.key.empty() &&
         range.range_end.empty() && range.revision == 0 && !range.keys_only && !range.count_only && !filters && !sorts;
}

std::string note_of_changes(const keys::Verdict& verdict) {
  return verdict.changed ? fmt::format("; the changes were committed in revision {}", verdict.revision) : "";
}

}  // namespace

void KvCalls::range(const CallPtr& call, keys::RangeRequest request, size_t bytes) {
  request.revision = std::max<int64_t>(request.revision, 0);
  // This is the probe of `etcdctl endpoint health`.
  if (request.key == "health" && request.range_end.empty() && !request.serializable) {
    if (const api::Status why = cell_.why_unhealthy(); !why.ok()) return call->finish(why);
  }
  if (!is_plain_get(*call, request) || cell_.records()) return txn(call, alone(std::move(request)), bytes);
  if (request.serializable || CONCLAVE_PLANT(range_without_barrier)) return read_key(call, std::move(request), bytes);
  cell_.after_sync(call, bytes, [this, call, bytes, range = std::move(request)]() mutable {
    read_key(call, std::move(range), bytes);
  });
}

// Encodes the response straight from the keyspace. Refusals and long values are left to read().
void KvCalls::read_key(const CallPtr& call, keys::RangeRequest&& request, size_t bytes) {
  constexpr size_t kFieldsBytes = 100, kResponseBytesMax = 4 << 10;
  const keys::Keyspace& keyspace = cell_.keyspace();
  const keys::Version* const version = keyspace.find(request.key, {.revision = keyspace.revision()});
  const size_t size = kFieldsBytes + request.key.size() + (version == nullptr ? 0 : version->value_size());
  const bool is_permitted = keyspace.users().admit(call->caller()) == keys::Code::ok &&
                            keyspace.users().permits(call->caller(), keys::Access::read, span_of(request));
  if (!is_permitted || size > kResponseBytesMax || !call->is_open())
    return read(call, alone(std::move(request)), bytes);

  api::KeyResponse response{.header = cell_.header()};
  Bytes buffer;
  cell_.context().executor.jobs().within_turn([&](Budget& budget) {
    if (version != nullptr)
      response = {response.header, keyspace.entry_of(*version, &buffer, budget, keys::Need::cached_value), 1};
    budget.spend(cost::kItem + size * cost::kByte);
    return true;
  });
  Bytes message;
  message.reserve(size);
  api::write_protobuf(response, &message);
  call->reply_encoded(std::move(message));
}

void KvCalls::put(const CallPtr& call, keys::PutRequest request, size_t bytes) {
  txn(call, alone(std::move(request)), bytes);
}

void KvCalls::delete_range(const CallPtr& call, keys::DeleteRequest request, size_t bytes) {
  txn(call, alone(std::move(request)), bytes);
}

void KvCalls::txn(const CallPtr& call, keys::TxnRequest request, size_t bytes) {
  const Limits& limits = cell_.settings().limits;
  const keys::Code form = keys::check_form(request, limits.txn_operations_max);
  if (form != keys::Code::ok) return call->finish(form);
  if (!keys::only_reads(request)) {
    if (bytes > limits.request_sizes.write) return call->finish(api::Trouble::too_large);
    if (!long_answers_.has_room_for(*call)) return call->finish(api::Trouble::too_many_requests);
    return write(call, {call->caller(), std::move(request)});
  }
  if (keys::is_serializable(request) || CONCLAVE_PLANT(range_without_barrier)) {
    return read(call, std::move(request), bytes);
  }
  cell_.after_sync(call, bytes,
                   [this, call, bytes, txn = std::move(request)]() mutable { read(call, std::move(txn), bytes); });
}

void KvCalls::read(const CallPtr& call, keys::TxnRequest txn, size_t bytes) {
  keys::ReadJudge judge(cell_.keyspace());
  const auto verdict = cell_.context().executor.jobs().within_turn(
      [&](Budget& budget) { return judge.judge(txn, call->caller(), budget); });
  if (verdict) return answer_read(call, std::move(txn), bytes, *verdict);
  CONCLAVE_PROBE("etcd.compared-in-slices");
  keys::Pin pin = judge.pin();
  long_answers_.work(call, "etcd compare", std::move(pin), 2 * bytes,
                     [this, call, txn = std::move(txn), bytes, judge = std::move(judge)](Budget& budget) mutable {
                       const auto late = judge.judge(txn, call->caller(), budget);
                       if (late) answer_read(call, std::move(txn), bytes, *late);
                       return late.has_value();
                     });
}

void KvCalls::answer_read(const CallPtr& call, keys::TxnRequest txn, size_t bytes, const keys::Verdict& verdict) {
  if (cell_.records()) record(*call, txn, verdict);
  if (verdict.code != keys::Code::ok) return call->finish(verdict.code);
  auto response = respond(*call, txn, verdict, /*is_pinned=*/true);
  response ? reply(call, *std::move(response), std::move(txn), bytes, verdict) : call->finish(response.error());
}

void KvCalls::write(CallPtr call, keys::Request request) {
  call->count_as_proposal();
  Bytes encoded = encode(request);
  cell_.keyspace().prefetch(keys::first_key_of_request(encoded));  // A master evaluates it at the end of this turn.
  const size_t bytes = encoded.size();
  const size_t searched = keys_searched_by(std::get<keys::TxnRequest>(request.body), cell_.keyspace());
  auto done = [this, call, request = std::move(request), bytes](Cell::Answer answer) mutable {
    auto& txn = std::get<keys::TxnRequest>(request.body);
    if (cell_.records()) record(*call, txn, answer);
    if (!answer || answer->code != keys::Code::ok) return call->finish(status_of(answer));
    if (!call->is_open()) return;
    auto response = respond(*call, txn, *answer, /*is_pinned=*/false);
    if (response) return reply(call, *std::move(response), std::move(txn), bytes, *answer);
    if (response.error() == keys::Code::compacted && !answer->changed) {  // the verdict came late, and did nothing
      CONCLAVE_PROBE("etcd.verdict-compacted");
      return write(std::move(call), std::move(request));
    }
    api::Status status = api::status_of(response.error());
    status.text += note_of_changes(*answer);
    call->finish(status);
  };
  if (searched == 0) return cell_.ask(std::move(encoded), std::move(done));
  cell_.ask_in_turn(std::move(call), searched, std::move(encoded), std::move(done));
}

std::expected<keys::Response, keys::Code> KvCalls::respond(const Call& call, const keys::TxnRequest& txn,
                                                           const keys::Verdict& verdict, bool is_pinned) {
  const size_t copied_bytes_max = call.is_blocked() ? 4 << 10 : 64 << 10;
  return cell_.context().executor.jobs().within_turn([&](Budget& budget) {
    return keys::respond(cell_.keyspace(), txn, verdict, copied_bytes_max, budget, is_pinned);
  });
}

void KvCalls::reply(const CallPtr& call, keys::Response&& response, keys::TxnRequest&& txn, size_t bytes,
                    const keys::Verdict& verdict) {
  const keys::Header header = cell_.header(verdict.revision);
  if (call->method() == api::Method::range_stream)
    return stream_range(call, std::move(response), std::move(txn), bytes);
  if (response.selections.empty()) {
    return with_message(*call, header, response.message, [&](const auto& message) { call->reply(message); });
  }
  constexpr size_t kOperationBytes = 600;  // with its response and its selection
  keys::all_operations(txn, [&](const keys::Operation&) { return (bytes += kOperationBytes) != 0; });
  const auto kept = std::make_shared<std::pair<keys::TxnRequest, keys::Response>>(std::move(txn), std::move(response));
  std::optional<LongMessage> streamed;
  with_message(*call, header, kept->second.message, [&](const auto& message) { streamed.emplace(*call, &message); });
  LongAnswer answer{.name = "etcd range",
                    .pin = std::move(kept->second.pin),
                    .bytes = bytes,
                    .prepare = [kept](Budget& budget) { return kept->second.prepare(budget); },
                    .message = std::move(streamed),
                    .note = note_of_changes(verdict)};
  for (const auto& selection : kept->second.selections) {
    answer.scratch_bytes += selection->scratch_bytes();
    answer.message->fill(std::visit([](const void* field) { return field; }, selection->field()),
                         [&selection = *selection](Budget& budget, LongMessage& message) {
                           return selection.read(message.need(), budget,
                                                 [&](const keys::Entry& entry) { message.add(entry, budget); });
                         });
  }
  long_answers_.send(call, std::move(answer));
}

// Only the last message has the header, `more` and `count`.
void KvCalls::stream_range(const CallPtr& call, keys::Response&& response, keys::TxnRequest&& txn, size_t bytes) {
  const auto kept = std::make_shared<std::pair<keys::TxnRequest, keys::Response>>(std::move(txn), std::move(response));
  keys::Response& own = kept->second;
  auto& last = std::get<keys::RangeResponse>(own.message.responses.front().response);
  last.header = cell_.header(own.message.header.revision);
  if (own.selections.empty()) {
    return call->reply(api::RangeStreamResponse{{last.header, std::move(last.kvs), last.more, last.count}});
  }
  keys::Selection& selection = *own.selections.front();
  const auto send_next = [call, &last, &selection](Budget& budget) {
    api::RangeStreamResponse chunk;
    const bool is_last = selection.read(keys::Need::value, budget, [&](const keys::Entry& entry) {
      chunk.range_response.kvs.push_back(entry.copy());
      budget.spend(cost::kItem + 2 * (entry.key.size() + entry.value.size()) * cost::kByte);
    });
    if (is_last) chunk.range_response = {last.header, std::move(chunk.range_response.kvs), last.more, last.count};
    if (is_last || !chunk.range_response.kvs.empty()) call->send(chunk);
    return is_last;
  };
  long_answers_.send(call, {.name = "etcd range stream",
                            .pin = std::move(own.pin),
                            .bytes = bytes,
                            .scratch_bytes = selection.scratch_bytes(),
                            .prepare = [kept](Budget& budget) { return kept->second.prepare(budget); },
                            .send_next = send_next});
}

// Without a course, since it was refused or is in doubt, all that the transaction might have done is recorded.
void KvCalls::record(const Call& call, const keys::TxnRequest& txn, const Cell::Answer& answer) const {
  const api::Status status = status_of(answer);
  const Overloaded record_request{
      [&](const keys::PutRequest& put) { cell_.record_keys(call, Operation::put_key, {put.key, {}}, status); },
      [&](const keys::DeleteRequest& deletion) {
        cell_.record_keys(call, Operation::delete_keys, {deletion.key, deletion.range_end}, status);
      },
      [&](const keys::RangeRequest& range) {
        cell_.record_keys(call, Operation::get_keys, {range.key, range.range_end}, status);
      },
      [](const auto&) {}};
  const auto record_operation = [&](const keys::Operation& operation) {
    std::visit(record_request, operation.request);
    return true;
  };
  if (!status.ok()) return static_cast<void>(keys::all_operations(txn, record_operation));
  BytesView branches = answer->branches;
  for_each_step(txn, &branches, record_operation);
}

void KvCalls::compact(const CallPtr& call, const api::RevisionRequest& request) {
  call->count_as_proposal();
  cell_.ask(encode(keys::Request{call->caller(), keys::CompactRequest{request.revision}}),
            [this, call, revision = request.revision](const Cell::Answer& answer) {
              const bool is_done =
                  answer && answer->code == keys::Code::compacted && cell_.compactions().adopt(revision);
              const api::Status status = is_done ? api::Status() : status_of(answer);
              cell_.record(*call, Operation::compact_keys, {}, status);
              status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
            });
}

void KvCalls::import_keys(const CallPtr& call, keys::ImportRequest request) {
  call->count_as_proposal();
  cell_.ask(encode(keys::Request{call->caller(), std::move(request)}), [this, call](const Cell::Answer& answer) {
    const api::Status status = status_of(answer);
    cell_.record(*call, Operation::import_keys, {}, status);
    status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
  });
}

}  // namespace conclave::frontend::etcd
