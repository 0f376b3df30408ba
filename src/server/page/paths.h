// What there is under /v1/: a table of paths and the functions that answer them. A group of paths is a file with its
// rows; part.cc puts them together. src/page/console/api.ts has the fields of all answers.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/page_client/question.h"

namespace conclave::server {

// Who may use a route. answer_guarded (guards.h) enforces it. A verified login over TLS counts as this machine.
enum class Access : uint8_t {
  anybody,  // other machines too: metrics, and no names unless Question::viewer is set
  local,    // this machine, before any login
  reader,   // this machine, with a login if the cell requires one (login.schemes)
  user,     // this machine, with a login
};

struct Path {
  // On the thread of HTTP. It waits for the loop by OnDemand or Asking, which end in time.
  using Answer = std::function<HttpAnswer(const Question&)>;

  // No route can be added without stating its access.
  Path(std::string_view its_method, std::string_view its_path, Access its_access, Answer its_answer)
      : method(its_method), path(its_path), access(its_access), answer(std::move(its_answer)) {}

  std::string_view method;  // GET, or POST, which brings JSON
  std::string_view path;
  Access access;
  Answer answer;
};
using Paths = std::vector<Path>;

// The table itself, for GET /v1/routes.
HttpAnswer routes_answer(const Paths& paths);
// With the headers of everything under /v1/: no browser keeps it.
HttpAnswer not_kept(HttpAnswer answer);
// The page itself, packed for whoever takes gzip.
HttpAnswer page_file(const HttpRequest& request);

}  // namespace conclave::server
