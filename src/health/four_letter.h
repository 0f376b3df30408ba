// Reads the answers to the four-letter words `mntr`, `srvr` and `cell`. A current replica adds its typed status to the
// last one. For ZooKeeper and older releases, the status is made from their text, which no other file interprets. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "health/report.h"

namespace conclave::health {

struct Answers {
  Result<std::string> mntr;
  std::string srvr = {};
  std::string cell = {};
  bool tls = false;
};

// Returns the request for the typed status. Each element of `auth` is "scheme:credentials".
std::string status_request(const std::vector<std::string>& auth = {});
// Returns what to ask after `mntr` and `srvr`, or nothing if the server would not understand it. The credentials are
// sent only to a server that needs them.
std::optional<std::string> next_request(const Answers& answers, const std::vector<std::string>& auth);

ReplicaReport read_report(const env::Address& address, const Answers& answers);
// Reads the answer to status_request() alone.
admin::ReplicaStatus read_status(std::string_view cell);

// Returns whether this answer to `ruok` comes from a port for ZooKeeper's clients.
bool answers_ruok(std::string_view answer);

}  // namespace conclave::health
