// A question to the page that has passed its guards (page/guards.h), and answers in JSON.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "server/http/http_server.h"
#include "state/txn/acl.h"

namespace conclave::server {

// Who sent a request from this machine, once the cell admits it.
struct Viewer {
  std::string user;       // "sasl:alice"; empty: nobody has logged in
  state::Identities who;  // including the address
};

struct Question {
  const HttpRequest& http;
  std::string_view token;             // of a login; empty: nobody has logged in
  bool from_here = true;              // asked from this machine
  std::optional<Viewer> viewer = {};  // always set for routes of Access::reader and Access::user
};

HttpAnswer json_answer(const nlohmann::json& fields);
// `error`: a sentence with the cause and the way out.
HttpAnswer refusal(unsigned status, std::string_view error);

}  // namespace conclave::server
