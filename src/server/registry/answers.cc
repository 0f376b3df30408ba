#include "server/registry/answers.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string_view>

#include "base/codec/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "registry/zone.h"

namespace conclave::server {
namespace {

using gossip::Life;
using registry::EventRow;
using registry::MemberRow;
using registry::ServiceRow;

constexpr std::string_view kServices = "/v1/services";
constexpr char kJson[] = "application/json";
constexpr char kPaths[] =
    "GET /v1/members, /v1/services, /v1/services/NAME, /v1/events?run=RUN&after=NUMBER&wait_ms=MS, /v1/agent, "
    "/v1/zone?known=HASH&wait_ms=MS; ?text: as a table\nPUT /v1/services/NAME[/ID]/pass, "
    "/v1/services/NAME[/ID]/fail?reason=TEXT, /v1/members/NAME/forget\nConsul's calls for service discovery: "
    "/v1/agent/, /v1/catalog/, /v1/health/\n";
constexpr uint64_t kWaitMsMax = 60'000;

// --- JSON

std::string list(const std::vector<std::string>& items) {
  return fmt::format("[{}]", fmt::join(items, ","));
}

std::string json_or_null(const std::string& text) {
  return text.empty() ? "null" : json_string(text);
}

std::string to_json(const MemberRow& row) {
  std::vector<std::string> tags;
  tags.reserve(row.tags.size());
  for (const auto& [key, value] : row.tags) tags.push_back(fmt::format("{}:{}", json_string(key), json_string(value)));
  return fmt::format(
      R"({{"name":{},"id":"{:016x}","address":{},"state":"{}","tags":{{{}}},"since_ms":{},"heard_ms":{}}})",
      json_string(row.name), row.id.value, json_string(row.address), registry::to_string(row.life),
      fmt::join(tags, ","), row.since.ms(), row.heard.ms());
}

std::string to_json(const ServiceRow& row) {
  std::vector<std::string> tags;
  tags.reserve(row.service.tags.size());
  for (const std::string& tag : row.service.tags) tags.push_back(json_string(tag));
  std::vector<std::string> meta;
  meta.reserve(row.service.meta.size());
  for (const auto& [key, value] : row.service.meta) meta.push_back(json_string(key) + ":" + json_string(value));
  return fmt::format(
      R"({{"service":{},"member":{},"host":{},"port":{},"tags":{},"healthy":{},"passing":{},"reason":{},"state":"{}",)"
      R"("since_ms":{},"heard_ms":{},"service_id":{},"member_id":"{:016x}","meta":{{{}}}}})",
      json_string(row.service.name), json_string(row.member), json_string(row.address()), row.service.port, list(tags),
      row.healthy(), row.service.passing, json_string(row.service.reason), registry::to_string(row.life),
      row.since.ms(), row.heard.ms(), json_or_null(row.service.id), row.member_id.value, fmt::join(meta, ","));
}

std::string to_json(const EventRow& row) {
  return fmt::format(
      R"({{"number":{},"member":{},"service":{},"what":"{}","age_ms":{},"service_id":{},"member_id":"{:016x}"}})",
      row.number, json_string(row.member), json_or_null(row.service.name), row.what, row.age.ms(),
      json_or_null(row.service.id), row.member_id.value);
}

// --- tables

using Cells = std::vector<std::string>;

Cells header(const MemberRow* /*rows*/) {
  return {"MEMBER", "STATE", "ADDRESS", "SINCE", "HEARD", "TAGS"};
}
Cells to_cells(const MemberRow& row) {
  std::vector<std::string> tags;
  tags.reserve(row.tags.size());
  for (const auto& [key, value] : row.tags) tags.push_back(fmt::format("{}={}", key, value));
  return {row.name,
          std::string(registry::to_string(row.life)),
          row.address,
          age_text(row.since),
          age_text(row.heard),
          fmt::format("{}", fmt::join(tags, " "))};
}

Cells header(const ServiceRow* /*rows*/) {
  return {"SERVICE", "MEMBER", "ADDRESS", "HEALTH", "SINCE", "HEARD", "TAGS", "REASON"};
}
Cells to_cells(const ServiceRow& row) {
  const std::string health = row.life == Life::alive ? (row.service.passing ? "passing" : "failing")
                                                     : std::string(registry::to_string(row.life));
  return {row.service.key(),
          row.member,
          row.service.port == 0 ? row.address() : env::to_string({.host = row.address(), .port = row.service.port}),
          health,
          age_text(row.since),
          age_text(row.heard),
          fmt::format("{}", fmt::join(row.service.tags, " ")),
          row.service.reason};
}

Cells header(const EventRow* /*rows*/) {
  return {"NUMBER", "AGO", "MEMBER", "SERVICE", "WHAT"};
}
Cells to_cells(const EventRow& row) {
  return {std::to_string(row.number), age_text(row.age), row.member, row.service.key(), row.what};
}

template <class Row>
http::Response show(const http::Request& request, const Answering& from, std::string_view name,
                    const std::vector<Row>& rows) {
  const Duration silence = from.agent.roster().silence(from.clock.now());
  if (request.query.contains("text")) {
    std::vector<Cells> cells{header(rows.data())};
    for (const Row& row : rows) cells.push_back(to_cells(row));
    std::string text = columns_text(cells);
    if (from.agent.alone()) {
      const bool knew_others = from.agent.roster().members(from.clock.now()).size() > 1;
      text += fmt::format("\n{} is not in contact with any other member{}\n", from.agent.name(),
                          knew_others ? ": showing the members' last known state" : "");
      const uint64_t refused = from.agent.figures().refused;
      if (refused > 0)
        text += fmt::format("{} gossip datagrams were refused: check that all members use the same keys and group\n",
                            refused);
    }
    if (!from.agent.joined()) text += "The agent has not joined the registry yet, so this list may be incomplete\n";
    return {.body = printable_lines(text)};  // others have said what is in it
  }
  std::vector<std::string> items;
  items.reserve(rows.size());
  for (const Row& row : rows) items.push_back(to_json(row));
  return {.type = kJson,
          .body = fmt::format(R"({{"run":"{:016x}","joined":{},"agent":{},"silence_ms":{},"{}":{}}})"
                              "\n",
                              from.agent.run(), from.agent.joined(), json_string(from.agent.name()), silence.ms(), name,
                              list(items))};
}

http::Response about_the_agent(const Answering& from) {
  const registry::AgentFigures& figures = from.agent.figures();
  return {.type = kJson,
          .body = fmt::format(R"({{"name":{},"id":"{:016x}","address":{},"alone":{},"silence_ms":{},"sent":{},)"
                              R"("sent_bytes":{},"received":{},"refused":{},"run":"{:016x}","joined":{}}})"
                              "\n",
                              json_string(from.agent.name()), from.agent.id().value, json_string(from.agent.address()),
                              from.agent.alone(), from.agent.roster().silence(from.clock.now()).ms(), figures.sent,
                              figures.sent_bytes, figures.received, figures.refused, from.agent.run(),
                              from.agent.joined())};
}

// "web" of "/v1/services/web/pass", by what is before and behind it. Nothing: it is another path.
std::optional<std::string> between(std::string_view path, std::string_view before, std::string_view behind) {
  if (path.size() <= before.size() + behind.size() || !path.starts_with(before) || !path.ends_with(behind)) return {};
  path.remove_prefix(before.size());
  return std::string(path.substr(0, path.size() - behind.size()));
}

http::Response renew(const Answering& from, const std::string& service, const Result<>& health) {
  if (from.renew(service, health)) return {.type = kJson, .body = "{}\n"};
  return {.status = 404,
          .body = "the service is not registered on this machine, or has no TTL health check (ttl_ms)\n"};
}

http::Response forget(const Answering& from, const std::string& member) {
  const auto done = from.agent.forget(member);
  if (done) return {.type = kJson, .body = "{}\n"};
  const unsigned status = done.error().kind == ErrorKind::not_found ? 404 : 409;
  return {.status = status, .body = done.error().message + "\n"};
}

http::Response put(const Answering& from, const http::Request& request) {
  if (const auto service = between(request.path, "/v1/services/", "/pass")) return renew(from, *service, {});
  if (const auto service = between(request.path, "/v1/services/", "/fail")) {
    const auto reason = request.query.find("reason");
    return renew(from, *service,
                 fail(ErrorKind::unavailable,
                      reason == request.query.end() ? "the service reported a failure" : reason->second));
  }
  if (const auto member = between(request.path, "/v1/members/", "/forget")) return forget(from, *member);
  return {.status = 404, .body = kPaths};
}

// 0: it is not there. Nothing: it is no number.
std::optional<uint64_t> query_number(const http::Request& request, const std::string& name) {
  const auto text = request.query.find(name);
  if (text == request.query.end()) return 0;
  return parse_number<uint64_t>(text->second);
}

// Up to which event the client has heard; 0 if it last asked another run of the agent. Nothing: it is no number.
std::optional<uint64_t> heard_until(const Answering& from, const http::Request& request) {
  const auto after = query_number(request, "after");
  const auto run = request.query.find("run");
  const bool is_other = run != request.query.end() && run->second != fmt::format("{:016x}", from.agent.run());
  return after && is_other ? std::optional<uint64_t>(0) : after;
}

// A client that has heard of all events, or has the zone as it is, may wait for a change.
bool has_to_wait(const Answering& from, const http::Request& request) {
  const auto wait_ms = static_cast<int64_t>(std::min(query_number(request, "wait_ms").value_or(0), kWaitMsMax));
  if (request.waited >= Duration::millis(wait_ms)) return false;
  if (request.path == registry::kZonePath) {
    const auto known = request.query.find("known");
    return known != request.query.end() && known->second == from.agent.zone_mark();
  }
  const auto after = heard_until(from, request);
  return request.path == "/v1/events" && after && from.agent.roster().events(from.clock.now(), *after).empty();
}

http::Response answer_now(const Answering& from, const http::Request& request) {
  const std::string& path = request.path;
  if (request.method == "PUT") return put(from, request);
  if (request.method != "GET" && request.method != "HEAD") {
    return {.status = 405, .body = kPaths, .allow = "GET, HEAD, PUT"};
  }
  const registry::Roster& roster = from.agent.roster();
  const Instant now = from.clock.now();
  if (path == "/v1/members") return show(request, from, "members", roster.members(now));
  if (path == kServices) return show(request, from, "services", roster.services(now));
  if (path.starts_with(kServices) && path[kServices.size()] == '/') {
    const std::string_view name = std::string_view(path).substr(kServices.size() + 1);
    // "web/pass" is none: nobody is to believe that he has said so by GET.
    const auto good = registry::check_name(name, registry::kServiceNameMax);
    if (!good) return {.status = 404, .body = fmt::format("{}\n{}", good.error().message, kPaths)};
    const std::vector<ServiceRow> rows = roster.services(now, name);
    if (rows.empty() && (!from.agent.joined() || roster.cut_off())) {
      return {.status = 503, .body = "the agent is not in contact with the registry, and does not know this service\n"};
    }
    return show(request, from, "services", rows);
  }
  if (path == "/v1/events") {
    const auto after = heard_until(from, request);
    if (!after || !query_number(request, "wait_ms"))
      return {.status = 400, .body = "the query parameters after and wait_ms must be numbers\n"};
    return show(request, from, "events", roster.events(now, *after));
  }
  if (path == "/v1/agent") return about_the_agent(from);
  if (path == registry::kZonePath) {
    return {.status = from.agent.joined() ? 200 : registry::kZoneNotJoined,
            .type = registry::kZoneType,
            .body = from.agent.zone()};
  }
  return {.status = 404, .body = kPaths};
}

}  // namespace

std::string age_text(Duration age) {
  const int64_t seconds = age.ms() / 1000;
  if (seconds < 1) return fmt::format("{} ms", age.ms());
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 7'200) return fmt::format("{} min", seconds / 60);
  if (seconds < 172'800) return fmt::format("{} h", seconds / 3'600);
  return fmt::format("{} d", seconds / 86'400);
}

std::optional<http::Response> answer(const Answering& from, const http::Request& request) {
  if (has_to_wait(from, request)) return std::nullopt;
  return answer_now(from, request);
}

}  // namespace conclave::server
