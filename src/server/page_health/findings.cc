#include "server/page_health/findings.h"

#include <utility>

#include "frontend/zookeeper/four_letter/four_letter_words.h"
#include "server/past/json_member.h"

namespace conclave::server {

nlohmann::ordered_json Findings::tell() const {
  const ReplicaWords own = sources_.own();
  return {{"mntr", own.mntr}, {"cell", own.cell}};
}

std::optional<Findings::Seen> Findings::look() {
  constexpr Duration kWordsLast = Duration::seconds(10), kAnswerTime = Duration::millis(500);
  const Instant now = clock_.now();
  if (!asked_at_ || now - *asked_at_ > kWordsLast / 2) asking_since_ = now;
  asked_at_ = now;
  std::erase_if(heard_, [&](const auto& one) { return now - one.second.at > kWordsLast; });
  const replica::Status status = replica_.status();
  Seen seen{.replicas = {}, .has_master = status.master != ReplicaId()};
  for (const replica::PeerStatus& peer : status.peers) {
    const bool is_self = peer.id == status.self;
    if (!is_self) {
      told_.ask(peer.id, kQuestion, [this](ReplicaId from, const nlohmann::ordered_json& json) {
        heard_[from] = {{{}, member_or(json, "mntr", std::string()), member_or(json, "cell", std::string())},
                        clock_.now()};
      });
    }
    const auto heard = heard_.find(peer.id);
    const bool has_answered = heard != heard_.end() && !heard->second.words.mntr.empty();
    if (!is_self && peer.connected && !has_answered) continue;  // an older release, or a replica that hangs
    ReplicaWords words = is_self ? sources_.own() : peer.connected ? heard->second.words : ReplicaWords();
    words.address = {peer.client_address.host.empty() ? peer.peer_address.host : peer.client_address.host,
                     peer.client_address.port == 0 ? peer.peer_address.port : peer.client_address.port};
    seen.replicas.push_back(std::move(words));
  }
  if (status.peers.size() > 1 && now - asking_since_ < kAnswerTime) return std::nullopt;
  return seen;
}

HttpAnswer Findings::answer(PageClient& page, const Question& question) {
  const auto seen = page.ask_loop<std::optional<Seen>>([this, &page, who = question.viewer->who](const auto& reply) {
    if (page.permissions(who).is_super() || frontend::zookeeper::word_allowed("mntr", page.clients().settings())) {
      return reply(look());
    }
    reply(std::unexpected(refusal(403, "log in as a super user, or add mntr to clients.four_letter_words")));
  });
  if (!seen) return seen.error();
  if (!*seen) return json_answer({{"findings", nullptr}});
  auto findings = nlohmann::json::array();
  for (const DoctorFinding& one : sources_.diagnose((*seen)->replicas, (*seen)->has_master)) {
    findings.push_back({{"check", one.check},
                        {"severity", one.is_critical ? "critical" : "warning"},
                        {"problem", one.problem},
                        {"fix", one.fix}});
  }
  return json_answer({{"findings", std::move(findings)}});
}

}  // namespace conclave::server
