#include "frontend/etcd/calls/kv_calls.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/overloaded.h"
#include "base/plant.h"
#include "base/probe.h"
#include "state/keys/reader.h"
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

}  // namespace

void KvCalls::range(const CallPtr& call, keys::RangeRequest request, size_t bytes) {
  request.revision = std::max<int64_t>(request.revision, 0);
  txn(call, alone(std::move(request)), bytes);
}

void KvCalls::put(const CallPtr& call, keys::PutRequest request, size_t bytes) {
  txn(call, alone(std::move(request)), bytes);
}

void KvCalls::delete_range(const CallPtr& call, keys::DeleteRequest request, size_t bytes) {
  txn(call, alone(std::move(request)), bytes);
}

void KvCalls::txn(const CallPtr& call, keys::TxnRequest request, size_t bytes) {
  if (const keys::Code code = keys::check_form(request); code != keys::Code::ok) return call->finish(code);
  if (!keys::only_reads(request)) {
    if (bytes > api::kWriteBytesMax) return call->finish(api::Trouble::too_large);
    return write(call, {call->caller(), std::move(request)});
  }
  if (keys::is_serializable(request) || CONCLAVE_PLANT(range_without_barrier)) return read(*call, request);
  cell_.after_sync(call, bytes, [this, raw = call.get(), txn = std::move(request)] { read(*raw, txn); });
}

void KvCalls::read(Call& call, const keys::TxnRequest& txn) {
  const keys::Verdict verdict = keys::judge_read(cell_.keyspace(), txn, call.caller());
  if (cell_.records()) record(call, txn, verdict);
  if (verdict.code != keys::Code::ok) return call.finish(verdict.code);
  auto response = respond(txn, verdict);
  response ? reply(call, *std::move(response)) : call.finish(response.error());
}

void KvCalls::write(CallPtr call, keys::Request request) {
  Bytes encoded = encode(request);
  cell_.ask(std::move(encoded),
            [this, call = std::move(call), request = std::move(request)](Cell::Answer answer) mutable {
              const auto& txn = std::get<keys::TxnRequest>(request.body);
              if (cell_.records()) record(*call, txn, answer);
              if (!answer || answer->code != keys::Code::ok) return call->finish(status_of(answer));
              if (!call->is_open()) return;
              auto response = respond(txn, *answer);
              if (response) return reply(*call, *std::move(response));
              if (response.error() == api::status_of(keys::Code::compacted) &&
                  !answer->changed) {  // the verdict came late, and did nothing
                CONCLAVE_PROBE("etcd.verdict-compacted");
                return write(std::move(call), std::move(request));
              }
              api::Status status = response.error();
              if (answer->changed)
                status.text += fmt::format("; the changes are made, in revision {}", answer->revision);
              call->finish(status);
            });
}

std::expected<keys::TxnResponse, api::Status> KvCalls::respond(const keys::TxnRequest& txn,
                                                               const keys::Verdict& verdict) {
  constexpr size_t kShortBytes = 4096;
  const bool is_flooded = cell_.is_flooded();
  auto response = keys::respond(cell_.keyspace(), txn, verdict,
                                is_flooded ? kShortBytes : cell_.settings().limits.answer_bytes_max);
  if (response) return *std::move(response);
  const bool must_wait = is_flooded && response.error() == keys::Code::answer_too_large;
  return std::unexpected(must_wait ? status_of(api::Trouble::too_many_requests) : api::status_of(response.error()));
}

void KvCalls::reply(Call& call, keys::TxnResponse response) const {
  const keys::Header header = cell_.header(response.header.revision);
  const auto send = [&](auto& message) {
    message.header = header;
    call.reply(message);
  };
  if (call.method() == api::Method::txn) return send(response);
  std::visit(Overloaded{send, [](std::monostate&) {}}, response.responses.front().response);
}

// Without a course, since it was refused or is in doubt, all that the transaction might have done is recorded.
void KvCalls::record(const Call& call, const keys::TxnRequest& txn, const Cell::Answer& answer) const {
  const api::Status status = status_of(answer);
  const Overloaded record_request{
      [&](const keys::PutRequest& put) { cell_.record(call, Operation::put_key, put.key, status); },
      [&](const keys::DeleteRequest& deletion) { cell_.record(call, Operation::delete_keys, deletion.key, status); },
      [&](const keys::RangeRequest& range) { cell_.record(call, Operation::get_keys, range.key, status); },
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
  cell_.ask(encode(keys::Request{call->caller(), keys::CompactRequest{request.revision}}),
            [this, call](const Cell::Answer& answer) {
              const api::Status status = status_of(answer);
              cell_.record(*call, Operation::compact_keys, {}, status);
              status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
            });
}

void KvCalls::import_keys(const CallPtr& call, keys::ImportRequest request) {
  cell_.ask(encode(keys::Request{call->caller(), std::move(request)}), [this, call](const Cell::Answer& answer) {
    const api::Status status = status_of(answer);
    cell_.record(*call, Operation::import_keys, {}, status);
    status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
  });
}

}  // namespace conclave::frontend::etcd
