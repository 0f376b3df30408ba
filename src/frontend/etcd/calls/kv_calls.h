// Range, put, delete, transaction, compaction and import. Loop thread only.
#pragma once

#include "frontend/etcd/calls/long_answers.h"
#include "frontend/etcd/core/cell.h"
#include "state/keys/read/reader.h"

namespace conclave::frontend::etcd {

class KvCalls {
 public:
  KvCalls(Cell& cell, LongAnswers& long_answers) : cell_(cell), long_answers_(long_answers) {}

  // `bytes`: about the size of the request.
  void range(const CallPtr& call, keys::RangeRequest request, size_t bytes);
  void put(const CallPtr& call, keys::PutRequest request, size_t bytes);
  void delete_range(const CallPtr& call, keys::DeleteRequest request, size_t bytes);
  void txn(const CallPtr& call, keys::TxnRequest request, size_t bytes);
  void compact(const CallPtr& call, const api::RevisionRequest& request);
  void import_keys(const CallPtr& call, keys::ImportRequest request);

 private:
  void read_key(const CallPtr& call, keys::RangeRequest&& request, size_t bytes);
  void read(const CallPtr& call, keys::TxnRequest txn, size_t bytes);
  void answer_read(const CallPtr& call, keys::TxnRequest txn, size_t bytes, const keys::Verdict& verdict);
  void write(CallPtr call, keys::Request request);
  std::expected<keys::Response, keys::Code> respond(const Call& call, const keys::TxnRequest& txn,
                                                    const keys::Verdict& verdict, bool is_pinned);
  void reply(const CallPtr& call, keys::Response&& response, keys::TxnRequest&& txn, size_t bytes,
             const keys::Verdict& verdict);
  void stream_range(const CallPtr& call, keys::Response&& response, keys::TxnRequest&& txn, size_t bytes);
  void record(const Call& call, const keys::TxnRequest& txn, const Cell::Answer& answer) const;

  Cell& cell_;
  LongAnswers& long_answers_;
};

}  // namespace conclave::frontend::etcd
