// The keyspace as a plain list of versions for each key. It never forgets one, whatever is compacted. Of the product it
// takes the structs of the messages, and no code. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "state/keys/operations.h"

namespace conclave::sim::check::etcd {

using keys::KeyValue;
using State = std::map<Bytes, KeyValue>;

// `first` and `end` as in a request.
bool in_range(const Bytes& key, const Bytes& first, const Bytes& end);
// Equal for equal ones, and short.
std::string text_of(const KeyValue& kv);
std::string text_of(const std::vector<KeyValue>& kvs);

class Model {
 public:
  struct Revision {
    std::vector<KeyValue> versions;  // in the order of the writes; a deletion has the version 0
    int64_t mark = -1;               // compacted when it was made: a replica that has it knows at least this one
    Instant made_at;
  };

  int64_t revision() const { return revisions_.rbegin()->first; }
  int64_t mark() const { return mark_; }
  const std::map<int64_t, Revision>& revisions() const { return revisions_; }
  State at(int64_t revision) const;
  std::optional<KeyValue> at(int64_t revision, const Bytes& key) const;

  // REQUIRES: it is higher than revision(), or that of an import which these keys continue.
  void add(int64_t revision, std::vector<KeyValue> versions, Instant now);
  void compact(int64_t revision) { mark_ = revision; }

 private:
  std::map<Bytes, std::vector<KeyValue>> versions_;
  std::map<int64_t, Revision> revisions_ = {{1, {}}};
  int64_t mark_ = -1;
};

}  // namespace conclave::sim::check::etcd
