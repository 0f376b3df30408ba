// What the laboratory answers over HTTP: the page, and /v1/ as src/page/lab/api.ts has it. On the thread of the HTTP
// server, which never waits for a run.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/page/paths.h"
#include "sim/lab/runs.h"
#include "sim/lab/stories.h"

namespace conclave::cli::lab {

class Answers {
 public:
  using ListStories = std::function<std::vector<Story>()>;
  // `names` of this machine by which it may be called, beside localhost and addresses. `console`: where that of a cell
  // is; empty: the page names the usual address.
  Answers(ListStories stories, std::vector<std::string> names, std::string console, Runs::Simulate simulate);

  server::HttpAnswer operator()(const server::HttpRequest& request) const;

 private:
  server::HttpAnswer about() const;
  server::HttpAnswer list() const;
  server::HttpAnswer begin(const server::HttpRequest& request);
  server::HttpAnswer find(const server::HttpRequest& request) const;

  const ListStories stories_;
  const std::vector<std::string> names_;
  const std::string console_;
  const server::Paths paths_;
  Runs runs_;
};

}  // namespace conclave::cli::lab
