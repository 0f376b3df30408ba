// What the replicas of a cell tell of its past, put together: each event once, from the replica that knows best. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

struct PastEvent {
  int64_t at_ms = 0;
  std::string key;  // the same at every replica
  int knows = 0;    // how much its replica knows of the reason
  std::string text;
  std::string cause;                       // a further sentence that only one replica knows
  std::optional<std::string> outage = {};  // the end of `text`, or empty if unknown; older releases do not say
};

// One replica's answer to the four-letter word past.
struct PastAnswer {
  env::Address address;
  std::string problem;   // empty: it tells
  std::string replica;   // its number
  int64_t since_ms = 0;  // what happened before may be missing
  std::string state;     // a sentence about now; empty: it knows nothing of it
  std::vector<PastEvent> events;
  std::vector<env::Address> servers;  // of the cell, for clients
};

// `srvr`: the answer to that word, which every server gives: who is there, if it does not know past. `tls`: they were
// asked for within TLS.
PastAnswer read_past(const env::Address& address, const Result<std::string>& past, const Result<std::string>& srvr,
                     bool tls = false);

struct PastReport {
  std::string subject;  // "the master", "session 0x1000a3"
  std::vector<PastAnswer> answers;

  bool answered() const;
  bool known() const;                     // anything, now or before
  std::vector<PastEvent> events() const;  // by time
};

std::string past_text(const PastReport& report);
std::string past_json(const PastReport& report);

}  // namespace conclave::cli
