// What the shell prints, and access control lists as text. Pure.
#pragma once

#include <string>
#include <string_view>

#include "admin/session/access.h"
#include "base/result.h"
#include "client/zookeeper/types.h"

namespace conclave::cli {

// The fields of a stat, one a line, under ZooKeeper's names.
std::string stat_text(const client::Stat& stat);

// "scheme:id:permissions", separated by commas; permissions are letters of "cdrwa", an id may hold colons.
Result<client::Acl> parse_acl(std::string_view text);
// One entry a line, in the same form.
std::string acl_text(const client::Acl& acl);

// What an error means for the operation on this node, in words.
std::string error_text(client::ErrorCode code, std::string_view path);

std::string event_text(const client::WatchEvent& event);

// A few lines.
std::string session_text(const SessionFacts& session);

// The same as JSON, for programs.
std::string stat_json(const client::Stat& stat);
std::string acl_json(const client::Acl& acl);
std::string event_json(const client::WatchEvent& event);
std::string session_json(const SessionFacts& session);

}  // namespace conclave::cli
