// An entry of the audit log as a line: in ZooKeeper's form, or in JSON, which says more. Whatever a client writes into
// its names, it stays in its field. Of what gives access nothing is shown. Pure, but for the machine's time zone.
#pragma once

#include <cstdint>
#include <string>

#include "security/audit/record.h"

namespace conclave::server {

struct AuditEntry {
  audit::Record record;
  int64_t time_ms = 0;   // wall clock
  uint64_t dropped = 0;  // so many entries are missing here, and `record` says nothing
};

enum class AuditForm : uint8_t {
  text,
  fields,  // text without the time, for a log that has it
  json,
};

struct AuditWriter {
  std::string user;  // that the server runs as
  int64_t replica = 0;
};

// Without a newline, anywhere.
std::string entry_text(const AuditEntry& entry, AuditForm form, const AuditWriter& writer);

}  // namespace conclave::server
