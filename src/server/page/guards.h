// Who may see the page and ask under /v1/, and how. Pure.
//
//   G1  A request names this server by an address, as localhost, or by one of `http.hosts`: a web page can make a
//       browser ask for a name of its own that leads here (DNS rebinding).
//   G2  There is no cookie: a login is shown by the header X-Conclave-Token, or by Authorization with the scheme
//       Bearer. No other web page can send these. Other schemes are left to a proxy.
//   G3  Only a POST of application/json changes anything. A web page of another origin would have to ask for leave to
//       send that, and gets none.
//   G4  Without TLS, other machines see figures alone: what clients have stored, and passwords, would travel in the
//       clear. A request that one of `http.proxies` forwards is never from this machine.
//   G5  Every route states its Access (paths.h), which is checked here before the route runs.
//   G6  Over TLS, to this server or to one of those proxies, nothing is shown without a login whose password the server
//       has verified. G1 is not needed there.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/page/paths.h"

namespace conclave::server {

struct PageDoor {
  std::vector<std::string> hosts;  // http.hosts
  std::string address;             // where it listens, for the way in from elsewhere
  int64_t port = 0;
  std::vector<std::string> proxies = {};  // http.proxies
};

// G1. Nothing: the request may go on.
std::optional<HttpAnswer> refuse_host(const HttpRequest& request, const PageDoor& door);
// Returns who has this token, or no token, at this address; or why the cell does not admit them.
using Identify = std::function<std::expected<Viewer, HttpAnswer>(std::string_view token, const env::Address& from)>;
// G2 to G6, and whether there is such a path; else its answer. Without `identify` nobody is a reader.
HttpAnswer answer_guarded(const HttpRequest& request, const PageDoor& door, const Paths& paths,
                          const Identify& identify = nullptr);

// Does the request come from this machine?
bool is_from_here(const HttpRequest& request);

}  // namespace conclave::server
