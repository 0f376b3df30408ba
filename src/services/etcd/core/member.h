// A member of an etcd cluster, and the JSON in which etcd stores it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "wire/etcd/url.h"

namespace conclave::takeover {

namespace api = wire::etcd;

struct Member {
  uint64_t id = 0;
  std::string name = {};
  std::vector<std::string> peer_urls = {};
  std::vector<std::string> client_urls = {};
  bool is_learner = false;
  // The others are known only in a cell.
  uint8_t replica = 0;
  uint64_t disk = 0;  // of a voter that founds the cell
  bool has_joined = false;

  // REQUIRES: it has valid peer URLs, as each member that was read has.
  api::Url peer() const { return api::choose_peer_url(peer_urls).value(); }
  // Returns a text such as "etcd1 (8e9e05c52164694d, http://10.0.0.1:2380)".
  std::string title() const;
  friend bool operator==(const Member&, const Member&) = default;
};
using Members = std::vector<Member>;  // sorted by ID

const Member* find(const Members& members, uint64_t id);

// The fields of a cell are left out while they are not set, so etcd can read the result.
nlohmann::json to_json(const Member& member);
nlohmann::json to_json(const Members& members);
std::optional<Member> member_from(const nlohmann::json& json);
std::optional<Members> members_from(const nlohmann::json& json);

// These two compute what etcd does for a new cluster. `peer_urls` is by name.
Members initial_members(const std::map<std::string, std::vector<std::string>>& peer_urls, const std::string& token);
uint64_t initial_cluster_id(const Members& members);

}  // namespace conclave::takeover
