#include "admin/why/report.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/printing/printable.h"
#include "health/four_letter.h"
#include "os/log/log_line.h"
#include "server/past/json_member.h"
#include "settings/server_line.h"

namespace conclave::cli {
namespace {

using OrderedJson = nlohmann::ordered_json;
using server::member_or;

int degree_of(std::string_view knows) {
  return knows == "all" ? 2 : knows == "part" ? 1 : 0;
}

// Why a server does not tell.
std::string refusal(const Result<std::string>& past, const Result<std::string>& srvr, bool tls) {
  if (past && past->contains("is not in the whitelist")) {
    return "does not allow the four-letter command `past`: add past or mntr to clients.four_letter_words";
  }
  constexpr std::string_view kVersion = "Zookeeper version: ";
  if (srvr && srvr->starts_with(kVersion)) {
    const std::string version = srvr->substr(kVersion.size(), srvr->find_first_of(",\n") - kVersion.size());
    return !version.contains("conclave")
               ? fmt::format("is Apache ZooKeeper {}, which keeps no event history", version)
               : fmt::format("keeps no event history because it runs an older release, {}", version);
  }
  if (srvr && srvr->starts_with("This ZooKeeper instance")) {
    return "is not connected to a master, and keeps no event history because it runs an older release";
  }
  return health::read_report({}, {.mntr = srvr, .tls = tls}).problem();
}

// Sentences of the replicas about now, each once, with those who say it if they do not agree.
std::string states_text(const std::vector<PastAnswer>& answers) {
  std::map<std::string, std::string> by_sentence;
  for (const PastAnswer& answer : answers) {
    if (answer.state.empty()) continue;
    std::string& who = by_sentence[answer.state];
    who += (who.empty() ? "" : ", ") + answer.replica;
  }
  std::string out;
  for (const auto& [sentence, who] : by_sentence) {
    out += by_sentence.size() == 1 ? sentence + "\n"
                                   : fmt::format("Current state according to replica {}: {}\n", who, sentence);
  }
  return out;
}

int64_t known_since(const std::vector<PastAnswer>& answers) {
  int64_t since_ms = INT64_MAX;
  for (const PastAnswer& answer : answers) {
    if (answer.problem.empty()) since_ms = std::min(since_ms, answer.since_ms);
  }
  return since_ms;
}

}  // namespace

PastAnswer read_past(const env::Address& address, const Result<std::string>& past, const Result<std::string>& srvr,
                     bool tls) {
  PastAnswer answer;
  answer.address = address;
  const OrderedJson told = past ? OrderedJson::parse(*past, nullptr, /*allow_exceptions=*/false) : OrderedJson();
  if (!told.is_object() || !told.contains("events")) {
    answer.problem = refusal(past, srvr, tls);
    return answer;
  }
  answer.replica = member_or(told, "replica", std::string());
  answer.since_ms = member_or(told, "since_ms", int64_t{0});
  answer.state = member_or(told, "state", std::string());
  for (const OrderedJson& event : told["events"]) {
    answer.events.push_back({.at_ms = member_or(event, "at_ms", int64_t{0}),
                             .key = member_or(event, "key", std::string()),
                             .knows = degree_of(member_or(event, "knows", std::string())),
                             .text = member_or(event, "text", std::string()),
                             .cause = member_or(event, "cause", std::string())});
    if (event.contains("outage")) answer.events.back().outage = member_or(event, "outage", std::string());
  }
  if (const auto servers = told.find("servers"); servers != told.end()) {
    for (const OrderedJson& server : *servers) {
      if (!server.is_string()) continue;
      if (auto at = settings::parse_address(server.get<std::string>())) answer.servers.push_back(*std::move(at));
    }
  }
  return answer;
}

bool PastReport::answered() const {
  return std::ranges::any_of(answers, [](const PastAnswer& answer) { return answer.problem.empty(); });
}

bool PastReport::known() const {
  return std::ranges::any_of(answers,
                             [](const PastAnswer& answer) { return !answer.events.empty() || !answer.state.empty(); });
}

std::vector<PastEvent> PastReport::events() const {
  std::map<std::string_view, const PastEvent*> best;
  std::map<std::string_view, std::string> causes, outages;
  for (const PastAnswer& answer : answers) {
    for (const PastEvent& event : answer.events) {
      const PastEvent*& known = best[event.key];
      if (known == nullptr || event.knows > known->knows) known = &event;
      if (!event.cause.empty()) causes[event.key] = " " + event.cause;
      if (!event.outage.value_or("").empty()) outages[event.key] = *event.outage;
    }
  }
  std::vector<PastEvent> out;
  out.reserve(best.size());
  for (const auto& [key, event] : best)
    out.emplace_back(*event).text += (event->outage == "" ? outages[key] : "") + causes[key];
  std::ranges::stable_sort(out, {}, &PastEvent::at_ms);
  return out;
}

std::string past_text(const PastReport& report) {
  std::string out;
  for (const PastEvent& event : report.events())
    out += fmt::format("{}  {}\n", os::format_utc(event.at_ms), printable(event.text));
  out += states_text(report.answers);
  if (report.answered() && !report.known()) {
    out += fmt::format("No events are recorded for {}. The replicas' event history begins at {}.\n",
                       printable(report.subject), os::format_utc(known_since(report.answers)));
  }
  for (const PastAnswer& answer : report.answers) {
    if (!answer.problem.empty()) out += fmt::format("{}: {}\n", env::to_string(answer.address), answer.problem);
  }
  return out;
}

std::string past_json(const PastReport& report) {
  OrderedJson out{
      {"subject", report.subject}, {"known", report.known()}, {"since_ms", nullptr}, {"events", OrderedJson::array()}};
  if (report.answered()) out["since_ms"] = known_since(report.answers);
  for (const PastEvent& event : report.events()) {
    out["events"].push_back({{"at_ms", event.at_ms}, {"time", os::format_utc(event.at_ms)}, {"text", event.text}});
  }
  OrderedJson& replicas = out["replicas"] = OrderedJson::array();
  for (const PastAnswer& answer : report.answers) {
    replicas.push_back({{"address", env::to_string(answer.address)},
                        {"replica", answer.replica},
                        {"problem", answer.problem},
                        {"state", answer.state}});
  }
  return out.dump(-1, ' ', /*ensure_ascii=*/false, OrderedJson::error_handler_t::replace) + "\n";
}

}  // namespace conclave::cli
