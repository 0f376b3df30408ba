#include "server/page/registry.h"

#include <nlohmann/json.hpp>
#include <optional>

namespace conclave::server {
namespace {

using Json = nlohmann::json;

struct Heard {
  std::vector<registry::MemberRow> members;
  std::vector<registry::ServiceRow> services;
};

HttpAnswer machines(PageClient& page, const env::Clock& clock, const std::function<const registry::Agent*()>& agent) {
  const auto heard = page.ask_loop<std::optional<Heard>>([&clock, &agent](const auto& answer) {
    const registry::Agent* const member = agent();
    if (member == nullptr) return answer(std::nullopt);
    const Instant now = clock.now();
    answer(Heard{.members = member->roster().members(now), .services = member->roster().services(now)});
  });
  if (!heard) return heard.error();
  if (!*heard) return refusal(404, "the service registry is disabled on this replica: set registry.enabled");
  Json listed = Json::array();
  for (const registry::MemberRow& member : (*heard)->members) {
    Json services = Json::array();
    for (const registry::ServiceRow& row : (*heard)->services) {
      if (row.member_id != member.id) continue;
      services.push_back({{"name", row.service.name},
                          {"port", row.service.port},
                          {"well", row.healthy()},
                          {"why", row.service.reason}});
    }
    listed.push_back({{"name", member.name},
                      {"address", member.address},
                      {"state", registry::to_string(member.life)},
                      {"heard_ms", member.heard.ms()},
                      {"services", std::move(services)}});
  }
  return json_answer(listed);
}

}  // namespace

Paths registry_paths(PageClient& client, const env::Clock& clock, std::function<const registry::Agent*()> agent) {
  return {{"GET", "/v1/registry", Access::reader,
           [&client, &clock, agent = std::move(agent)](const Question&) { return machines(client, clock, agent); }}};
}

}  // namespace conclave::server
