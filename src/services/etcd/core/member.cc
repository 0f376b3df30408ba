#include "services/etcd/core/member.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <openssl/evp.h>

#include "base/printing/printable.h"
#include "services/etcd/core/json_fields.h"
#include "wire/bolt/layout.h"

namespace conclave::takeover {
namespace {

std::vector<std::string> texts_of(const nlohmann::json& list) {
  std::vector<std::string> texts;
  for (const nlohmann::json& item : list) texts.push_back(text_of(item));
  return texts;
}

uint64_t id_by_hash(const std::string& text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  EVP_Digest(text.data(), text.size(), hash.data(), nullptr, EVP_sha1(), nullptr);
  uint64_t id = 0;
  for (size_t i = 0; i < sizeof(id); ++i) id = id << 8 | hash[i];
  return id;
}

}  // namespace

std::string Member::title() const {
  return fmt::format("{} ({:x}, {})", name.empty() ? "the unstarted member" : printable(name), id, peer().text());
}

const Member* find(const Members& members, uint64_t id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

nlohmann::json to_json(const Member& member) {
  nlohmann::json json{{"id", member.id}, {"peerURLs", member.peer_urls}};
  if (!member.name.empty()) json["name"] = member.name;
  if (!member.client_urls.empty()) json["clientURLs"] = member.client_urls;
  if (member.is_learner) json["isLearner"] = true;
  if (member.replica != 0) json["replica"] = member.replica;
  if (member.disk != 0) json["disk"] = member.disk;
  if (member.has_joined) json["hasJoined"] = true;
  return json;
}

nlohmann::json to_json(const Members& members) {
  auto list = nlohmann::json::array();
  for (const Member& member : members) list.push_back(to_json(member));
  return list;
}

std::optional<Member> member_from(const nlohmann::json& json) {
  Member member{.id = number_of(field(json, "id")),
                .name = text_of(field(json, "name")),
                .peer_urls = texts_of(field(json, "peerURLs")),
                .client_urls = texts_of(field(json, "clientURLs")),
                .is_learner = field(json, "isLearner") == true,
                .replica = static_cast<uint8_t>(number_of(field(json, "replica"))),
                .disk = number_of(field(json, "disk")),
                .has_joined = field(json, "hasJoined") == true};
  if (member.id == 0 || !api::choose_peer_url(member.peer_urls)) return std::nullopt;
  return member;
}

std::optional<Members> members_from(const nlohmann::json& json) {
  Members members;
  for (const nlohmann::json& item : json) {
    auto member = member_from(item);
    if (!member || (!members.empty() && members.back().id >= member->id)) return std::nullopt;
    members.push_back(*std::move(member));
  }
  return members.size() <= UINT8_MAX ? std::optional(members) : std::nullopt;
}

Members initial_members(const std::map<std::string, std::vector<std::string>>& peer_urls, const std::string& token) {
  Members members;
  for (auto [name, urls] : peer_urls) {
    std::ranges::sort(urls);
    members.push_back(
        {.id = id_by_hash(fmt::format("{}{}", fmt::join(urls, ""), token)), .name = name, .peer_urls = urls});
  }
  std::ranges::sort(members, {}, &Member::id);
  return members;
}

uint64_t initial_cluster_id(const Members& members) {
  std::string ids;
  for (const Member& member : members) ids += bolt::number_key(static_cast<int64_t>(member.id));
  return id_by_hash(ids);
}

}  // namespace conclave::takeover
