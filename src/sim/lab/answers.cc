#include "sim/lab/answers.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/codec/text.h"
#include "base/version/version.h"
#include "server/page/guards.h"
#include "wire/http/own_host.h"

namespace conclave::cli::lab {
namespace {

using server::Access;
using server::HttpAnswer;
using server::HttpRequest;
using server::json_answer;
using server::Question;
using server::refusal;

constexpr unsigned kAccepted = 202;
constexpr unsigned kBadRequest = 400;
constexpr unsigned kForbidden = 403;
constexpr unsigned kNotFound = 404;
constexpr unsigned kNotProcessable = 422;
constexpr unsigned kUnavailable = 503;

HttpAnswer with_status(unsigned status, HttpAnswer answer) {
  answer.status = status;
  return answer;
}

}  // namespace

// Whom it listens to was decided when it was started: other machines may ask for everything.
Answers::Answers(ListStories stories, std::vector<std::string> names, std::string console, Runs::Simulate simulate)
    : stories_(std::move(stories)),
      names_(std::move(names)),
      console_(std::move(console)),
      paths_{{"GET", "/v1/page", Access::anybody, [this](const Question&) { return about(); }},
             {"GET", "/v1/runs", Access::anybody, [this](const Question&) { return list(); }},
             {"POST", "/v1/run", Access::anybody, [this](const Question& question) { return begin(question.http); }},
             {"GET", "/v1/run", Access::anybody, [this](const Question& question) { return find(question.http); }}},
      runs_(std::move(simulate)) {}

HttpAnswer Answers::operator()(const HttpRequest& request) const {
  const std::string_view host = request.header("Host"), origin = request.header("Origin");
  if (!http::is_own_host(host, names_)) {
    return refusal(kForbidden,
                   "Open the laboratory by the address of this machine, or as localhost: another name may "
                   "lead here from elsewhere.");
  }
  // A proxy may change the scheme and the host, but browsers say whether the page is of the origin that they ask.
  const bool is_own_page =
      origin == fmt::format("http://{}", host) || request.header("Sec-Fetch-Site") == "same-origin";
  if (request.method == "POST" && !origin.empty() && !is_own_page) {
    return refusal(kForbidden, "Pages of others begin no runs here.");
  }
  if (request.path == "/" && request.method == "GET") return server::page_file(request);
  return server::not_kept(server::answer_guarded(request, {}, paths_));
}

HttpAnswer Answers::about() const {
  return json_answer({{"uses", {"lab"}},
                      {"cell", ""},
                      {"engine", ""},
                      {"build", build_name()},
                      {"self", ""},
                      {"user", ""},
                      {"figures_only", false},
                      {"elsewhere", console_}});
}

HttpAnswer Answers::list() const {
  nlohmann::json all = nlohmann::json::array();
  for (const Story& each : stories_()) {
    all.push_back({{"id", each.id},
                   {"group", each.group},
                   {"title", each.title},
                   {"question", each.question},
                   {"script", each.script},
                   {"engines", each.engines}});
  }
  return json_answer(all);
}

HttpAnswer Answers::begin(const HttpRequest& request) {
  auto job = parse_job(request.body);
  if (!job) return refusal(kBadRequest, job.error().message);
  const auto run = runs_.begin(*std::move(job));
  if (!run) return refusal(kUnavailable, "Too many runs wait already: try again in a few seconds.");
  return with_status(kAccepted, json_answer({{"run", *run}}));
}

HttpAnswer Answers::find(const HttpRequest& request) const {
  const auto run = parse_number<uint64_t>(request.query("run"));
  if (!run) return refusal(kBadRequest, "Which run? Ask for /v1/run?run=N, with the number that POST /v1/run gave.");
  const Runs::Found found = runs_.find(*run);
  if (!found.known) return refusal(kNotFound, "This run is not kept any more: begin it again.");
  if (found.outcome == nullptr) return with_status(kAccepted, json_answer(nlohmann::json::object()));
  const Outcome& outcome = *found.outcome;
  if (!outcome.recording.empty()) return {.type = "application/x-ndjson", .body = outcome.recording};
  const nlohmann::json line = outcome.line ? nlohmann::json(*outcome.line) : nlohmann::json();
  return with_status(kNotProcessable, json_answer({{"error", outcome.error}, {"line", line}}));
}

}  // namespace conclave::cli::lab
