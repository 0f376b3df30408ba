// What a transaction has to answer, and to write, when it runs on a revision of the model. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/check/keys/model.h"

namespace conclave::sim::check::etcd {

struct Effect {
  keys::TxnResponse response;       // without headers
  std::vector<KeyValue> versions;   // of the next revision; none: it changes nothing
  bool key_not_found = false;       // a put keeps the value or lease of a key that is absent: it is refused
  int64_t oldest_read = INT64_MAX;  // of the revisions that its ranges name
  int64_t newest_read = 0;
};

Effect effect_of(const keys::TxnRequest& txn, const Model& model, int64_t revision);

// Everything but the headers.
std::string text_of(const keys::TxnResponse& response);
// "+-": the compares of the outer transaction held, and those of the one nested in it did not.
std::string branches_of(const keys::TxnResponse& response);
// It tells of a put, or of a deleted key.
bool has_changed(const keys::TxnResponse& response);
// Its ranges, puts and deletions: those of all branches.
std::vector<const keys::Operation*> operations_of(const keys::TxnRequest& txn);

}  // namespace conclave::sim::check::etcd
