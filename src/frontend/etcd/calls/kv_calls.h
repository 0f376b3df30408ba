// Range, put, delete, transaction, compaction and import. Loop thread only.
#pragma once

#include "frontend/etcd/core/cell.h"

namespace conclave::frontend::etcd {

class KvCalls {
 public:
  explicit KvCalls(Cell& cell) : cell_(cell) {}

  // `bytes`: about the size of the request.
  void range(const CallPtr& call, keys::RangeRequest request, size_t bytes);
  void put(const CallPtr& call, keys::PutRequest request, size_t bytes);
  void delete_range(const CallPtr& call, keys::DeleteRequest request, size_t bytes);
  void txn(const CallPtr& call, keys::TxnRequest request, size_t bytes);
  void compact(const CallPtr& call, const api::RevisionRequest& request);
  void import_keys(const CallPtr& call, keys::ImportRequest request);

 private:
  void read(Call& call, const keys::TxnRequest& txn);
  void write(CallPtr call, keys::Request request);
  // Errors: as keys::respond has them, in the words for the client.
  std::expected<keys::TxnResponse, api::Status> respond(const keys::TxnRequest& txn, const keys::Verdict& verdict);
  // The response in the form that the method of the call has.
  void reply(Call& call, keys::TxnResponse response) const;
  void record(const Call& call, const keys::TxnRequest& txn, const Cell::Answer& answer) const;

  Cell& cell_;
};

}  // namespace conclave::frontend::etcd
