#include "server/page_health/findings.h"

#include <utility>
#include <vector>

#include "base/server_number.h"
#include "frontend/zookeeper/four_letter/four_letter_words.h"
#include "health/findings.h"
#include "health/four_letter.h"
#include "server/past/json_member.h"

namespace conclave::server {
namespace {

constexpr const char* kStatusQuestion = "status";
constexpr const char* kWordsQuestion = "words";  // Release 0.2.0 asks and answers this one.
constexpr Duration kAnswerTimeMax = Duration::seconds(2);
constexpr Duration kStatusLasts = Duration::seconds(10);

}  // namespace

nlohmann::ordered_json Findings::tell(std::string_view question) const {
  if (question == kStatusQuestion) return {{kStatusQuestion, encode(own_())}};
  if (question == kWordsQuestion) return {{"mntr", word_("mntr")}, {"cell", word_("cell")}};
  return nullptr;
}

void Findings::hear(ReplicaId from, const nlohmann::ordered_json& json) {
  const auto text = [&](const char* name) { return member_or(json, name, std::string()); };
  if (auto status = wire::admin::decode_status(text(kStatusQuestion))) {
    heard_[from] = {*std::move(status), clock_.now(), clock_.wall_ms()};
  } else if (!text("mntr").empty()) {
    heard_[from] = {health::read_report({}, {.mntr = text("mntr"), .cell = text("cell")}).status, clock_.now()};
  }
}

health::CellReport Findings::look(const wire::admin::ReplicaStatus& own) {
  const Instant now = clock_.now();
  if (!asked_at_ || now - *asked_at_ > kStatusLasts / 2) asking_since_ = now;
  asked_at_ = now;
  // The status of a former master would look like that of a second one.
  std::erase_if(heard_, [&](const auto& one) {
    const wire::admin::ReplicaStatus& status = one.second.status;
    return now - one.second.at > kStatusLasts ||
           (status.role == wire::admin::Role::master && own.master && status.id != own.master);
  });
  health::CellReport cell;
  for (const wire::admin::Member& member : own.members) {
    const ReplicaId id = replica_id_of(member.id);
    const env::Address address{member.client.host.empty() ? member.peer.host : member.client.host,
                               member.client.port == 0 ? member.peer.port : member.client.port};
    if (member.id == own.id) {
      cell.replicas.push_back({.address = address, .status = own, .clock = {{0, 0}}});
    } else if (member.link != wire::admin::Link::up) {
      cell.replicas.push_back(
          {address, health::Reach::unreachable, "not reachable: it has no connection to this replica"});
    } else {
      told_.ask(id, (peers_.features(id) & env::kSendsVitals) != 0 ? kStatusQuestion : kWordsQuestion,
                [this](ReplicaId from, const nlohmann::ordered_json& json) { hear(from, json); });
      if (!heard_.contains(id)) continue;
      const Heard& heard = heard_.at(id);
      cell.replicas.push_back({.address = address, .status = heard.status});
      cell.replicas.back().compare_clocks(heard.at_ms - kAnswerTimeMax.ms(), heard.at_ms);
    }
  }
  cell.master_elsewhere = own.master && cell.leaders().empty();
  return cell;
}

HttpAnswer Findings::answer(PageClient& page, const Question& question) {
  using Seen = std::optional<health::CellReport>;  // It is empty until the others have had time to answer.
  const auto seen = page.ask_loop<Seen>([this, &page, who = question.viewer->who](const auto& reply) {
    if (!page.permissions(who).is_super() && !frontend::zookeeper::word_allowed("mntr", page.clients().settings())) {
      return reply(std::unexpected(refusal(403, "log in as a super user, or add mntr to clients.four_letter_words")));
    }
    const wire::admin::ReplicaStatus own = own_();
    health::CellReport cell = look(own);
    const bool is_early = own.members.size() > 1 && clock_.now() - asking_since_ < Duration::millis(500);
    reply(is_early ? Seen() : Seen(std::move(cell)));
  });
  if (!seen) return seen.error();
  if (!*seen) return json_answer({{"findings", nullptr}});
  auto findings = nlohmann::json::array();
  for (const health::Finding& one : diagnose(**seen, clock_.wall_ms() / 1000)) {
    findings.push_back(nlohmann::json::parse(json_of(one).str(), nullptr, /*allow_exceptions=*/false));
  }
  return json_answer({{"findings", std::move(findings)}});
}

}  // namespace conclave::server
