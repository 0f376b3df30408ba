#include "server/page/tree.h"

#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/codec/base64.h"
#include "server/page/rights.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kChildrenMax = 200;  // at a time

// What is known of a node. Nothing: it is gone, or this reader may not know.
struct Row {
  client::Outcome<client::Stat> stat;
  std::optional<client::NodeAcl> acl;
  std::string lock;  // in words; empty: nobody holds it
};

template <class T>
std::optional<T> known(client::Outcome<T> outcome) {
  return outcome ? std::optional(*std::move(outcome)) : std::nullopt;
}

std::string lock_text(const state::Service& state, std::string_view path) {
  const state::Lock* const lock = state.lock(path);
  if (lock == nullptr || lock->places().empty()) return {};
  return fmt::format("locked, generation {:#x}", lock->generation().value);
}

std::string child_path(std::string_view parent, std::string_view name) {
  return fmt::format("{}/{}", parent == "/" ? "" : parent, name);
}

// What lists show of each. Asks all at once: replies come in the order of the requests, so the last one ends it.
void look_at(const PageClient& page, client::Client& client, const std::vector<std::string>& paths,
             Asking::Answer<std::vector<Row>> answer) {
  const auto rows = std::make_shared<std::vector<Row>>(paths.size());
  for (size_t i = 0; i < paths.size(); ++i) {
    Row& row = (*rows)[i];
    row.lock = lock_text(page.replica().state(), paths[i]);
    client.exists(paths[i], {}, [rows, &row](auto stat) { row.stat = std::move(stat); });
    client.get_acl(paths[i], [rows, &row](auto acl) { row.acl = known(std::move(acl)); });
  }
  client.exists("/", {}, [rows, answer = std::move(answer)](const auto&) { answer(std::move(*rows)); });
}

std::string path_of(const Question& question) {
  const std::string_view path = question.http.query("path");
  return std::string(path.empty() ? "/" : path);
}

HttpAnswer nodes(PageClient& page, const Question& question) {
  const std::string path = path_of(question);
  auto listed =
      page.children(question, path, question.http.query("prefix"), question.http.query("after"), kChildrenMax + 1);
  if (!listed) return listed.error();
  if (!*listed) return refusal(listed->error(), path);
  std::vector<std::string> names = **std::move(listed);
  const bool more = names.size() > kChildrenMax;
  if (more) names.pop_back();
  std::vector<std::string> paths;
  paths.reserve(names.size());
  for (const std::string& name : names) paths.push_back(child_path(path, name));
  const auto rows = page.ask<std::vector<Row>>(question, [&page, paths](const auto& asker, auto answer) {
    look_at(page, asker.client, paths, std::move(answer));
  });
  if (!rows) return rows.error();

  Json children = Json::array();
  for (size_t i = 0; i < names.size(); ++i) {
    const Row& row = (*rows)[i];
    if (!row.stat) {
      // Since ZooKeeper 3.8.4 and 3.9.2, `exists` needs permission to read the node. Otherwise it was just removed.
      if (row.stat.error() == client::ErrorCode::no_auth) children.push_back({{"name", names[i]}});
      continue;
    }
    children.push_back({{"name", names[i]},
                        {"children", row.stat->num_children},
                        {"bytes", row.stat->data_length},
                        {"ephemeral", row.stat->ephemeral_owner != 0},
                        {"lock", row.lock.empty() ? Json() : Json(row.lock)},
                        {"rights", row.acl ? Json(rights_text(row.acl->acl)) : Json()}});
  }
  return json_answer({{"path", path}, {"children", std::move(children)}, {"more", more}});
}

// Rights are told as the cell tells them to this reader; data that it may not read is null.
HttpAnswer node(PageClient& page, const Question& question) {
  const std::string path(question.http.query("path"));
  if (path.empty()) return refusal(400, "the parameter `path` is required");
  struct Seen {
    client::Outcome<client::Stat> stat;
    client::Outcome<client::NodeData> data;
    std::optional<client::NodeAcl> acl;
    size_t watchers = 0;
  };
  const auto seen = page.ask<Seen>(question, [&page, path](const auto& asker, auto answer) {
    const auto filling = std::make_shared<Seen>();
    filling->watchers = page.clients().watches().watchers_of(path);
    asker.client.exists(path, {}, [filling](auto stat) { filling->stat = std::move(stat); });
    asker.client.get_acl(path, [filling](auto acl) { filling->acl = known(std::move(acl)); });
    asker.client.get(path, {}, [filling, answer = std::move(answer)](auto data) {
      filling->data = std::move(data);
      answer(std::move(*filling));
    });
  });
  if (!seen) return seen.error();
  if (!seen->stat) return refusal(seen->stat.error(), path);
  const client::Stat& stat = *seen->stat;
  Json rights;
  if (seen->acl) rights = Json::array();
  for (const client::AclEntry& entry : seen->acl ? seen->acl->acl : client::Acl()) {
    rights.push_back({{"who", who_text(entry)}, {"may", may_text(entry)}});
  }
  const std::string owner = fmt::format("{:#x}", static_cast<uint64_t>(stat.ephemeral_owner));
  return json_answer(
      {{"path", path},
       {"version", stat.version},
       {"children", stat.num_children},
       {"ephemeral_owner", stat.ephemeral_owner == 0 ? Json() : Json(owner)},
       {"created", stat.ctime_ms},
       {"modified", stat.mtime_ms},
       {"created_zxid", fmt::format("{:#x}", stat.czxid.value)},
       {"modified_zxid", fmt::format("{:#x}", stat.mzxid.value)},
       {"rights", std::move(rights)},
       {"data", seen->data ? Json(base64_encode(BytesView(seen->data->data).substr(0, kShownBytesMax))) : Json()},
       {"bytes", stat.data_length},
       {"watchers", seen->watchers}});
}

}  // namespace

Paths tree_paths(PageClient& client) {
  return {{"GET", "/v1/nodes", Access::reader, [&client](const Question& question) { return nodes(client, question); }},
          {"GET", "/v1/node", Access::reader, [&client](const Question& question) { return node(client, question); }}};
}

}  // namespace conclave::server
