#include "server/page/paths.h"

#include <array>
#include <nlohmann/json.hpp>

#include "page/page.h"

namespace conclave::server {

HttpAnswer routes_answer(const Paths& paths) {
  constexpr std::array<std::string_view, 4> kAccess = {"anybody", "local", "reader", "user"};
  nlohmann::json routes = nlohmann::json::array();
  for (const Path& one : paths) {
    routes.push_back(
        {{"method", one.method}, {"path", one.path}, {"access", kAccess.at(std::to_underlying(one.access))}});
  }
  return json_answer(routes);
}

HttpAnswer not_kept(HttpAnswer answer) {
  answer.headers.insert(
      answer.headers.end(),
      {{"X-Content-Type-Options", "nosniff"}, {"Referrer-Policy", "no-referrer"}, {"Cache-Control", "no-store"}});
  return answer;
}

HttpAnswer page_file(const HttpRequest& request) {
  HttpAnswer answer{.type = "text/html; charset=utf-8", .body = {}, .headers = page::headers()};
  answer.headers.emplace_back("Vary", "Accept-Encoding");
  if (request.header("Accept-Encoding").contains("gzip")) {
    answer.headers.emplace_back("Content-Encoding", "gzip");
    answer.body = page::packed();
  } else {
    answer.body = page::plain();
  }
  return answer;
}

}  // namespace conclave::server
