// A question to the page that has passed its guards (page/guards.h), and answers in JSON.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "server/http/http_server.h"
#include "state/txn/acl.h"

namespace conclave::server {

// Who sent a request, once the cell admits it.
struct Viewer {
  std::string user;          // "sasl:alice"; empty: nobody has logged in
  state::Identities who;     // including the address
  bool is_verified = false;  // the server has checked a password; anybody can make a digest login
};

struct Question {
  const HttpRequest& http;
  std::string_view token;             // of a login; empty: nobody has logged in
  bool from_here = true;              // asked from this machine
  bool is_remote = false;             // asked over TLS, directly or through a proxy, so a verified login is needed
  env::Address from = http.from;      // the browser, also behind a proxy
  std::optional<Viewer> viewer = {};  // always set for routes of Access::reader and Access::user
};

HttpAnswer json_answer(const nlohmann::json& fields);
// `error`: a sentence with the cause and the way out.
HttpAnswer refusal(unsigned status, std::string_view error);

}  // namespace conclave::server
