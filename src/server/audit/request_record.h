// What a request changes, kept until it is known what became of it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replica/replica_port.h"
#include "security/audit/log.h"
#include "state/txn/request.h"

namespace conclave::server {

class RequestRecord {
 public:
  RequestRecord(const state::Request& request, const audit::Log& log);

  // Nothing of it is wanted.
  bool empty() const { return parts_.empty() && !decides_; }
  // Adds what there is to say, each part of a transaction by itself.
  void finish(const replica::Reply& reply, audit::Log& log);

  struct Change {
    std::optional<audit::Operation> operation;  // nothing: it is not recorded
    std::string node;
    std::string_view node_type;
    std::optional<state::Acl> acl;
  };

 private:
  void add_promised(const replica::Reply& reply, audit::Log& log) const;
  void add(audit::Operation operation, Change part, const replica::Reply& reply, audit::Log& log) const;

  SessionId session_;
  state::Identities who_;
  std::vector<Change> parts_;
  bool multi_ = false;
  bool promises_ = false;   // its parts are done when that is decided
  bool decides_ = false;    // its parts are told by the outcome
  bool may_exist_ = false;  // a node that is there already is as good as a new one
};

}  // namespace conclave::server
