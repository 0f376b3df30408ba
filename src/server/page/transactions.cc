#include "server/page/transactions.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>

#include "commit/names.h"
#include "commit/record.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kRecordsMax = 200;
constexpr size_t kRecordBytesMax = 64 << 10;  // longer nodes are not shown

// As its record says: where all have committed, somebody may still ask.
std::string state_text(const commit::Record& record) {
  std::string waits;
  for (const commit::Member& member : record.members) {
    if (!member.ended) waits += (waits.empty() ? "" : ", ") + member.database;
  }
  switch (record.state) {
    case commit::Decision::open:
      return fmt::format("undecided, timeout {} s", record.timeout.ms() / 1000);
    case commit::Decision::aborted:
      return "aborted";
    case commit::Decision::committed:
      return waits.empty() ? "committed everywhere" : "committed; waiting for participants: " + waits;
  }
  return {};
}

HttpAnswer transactions(PageClient& page, const Question& question) {
  const auto children = page.children(question, std::string(commit::kDirectory), "", "", 5 * kRecordsMax);
  if (!children) return children.error();
  if (!*children && children->error() != client::ErrorCode::no_node)
    return refusal(children->error(), commit::kDirectory);

  std::vector<std::string> names;
  if (*children) names = **children;
  std::erase_if(names, [](const std::string& name) { return !commit::is_transaction_name(name); });
  names.resize(std::min(names.size(), kRecordsMax));
  using Records = std::vector<client::Outcome<client::NodeData>>;
  const auto records = page.ask<Records>(question, [names](const auto& asker, const auto& answer) {
    const auto all = std::make_shared<Records>();
    for (const std::string& name : names) {
      asker.client.get(fmt::format("{}/{}", commit::kDirectory, name), {},
                       [all](client::Outcome<client::NodeData> data) {
                         if (data && data->data.size() > kRecordBytesMax) data = client::NodeData();
                         all->push_back(std::move(data));
                       });
    }
    asker.client.exists(commit::kDirectory, {}, [all, answer](const auto&) { answer(std::move(*all)); });
  });
  if (!records) return records.error();

  Json listed = Json::array();
  for (size_t i = 0; i < names.size(); ++i) {
    const client::Outcome<client::NodeData>& data = (*records)[i];
    const auto record = data ? commit::parse_record(data->data) : fail(ErrorKind::not_found, "");
    if (!record) continue;  // it has ended meanwhile, or is not for this reader
    Json databases = Json::array();
    for (const commit::Member& member : record->members) databases.push_back(member.database);
    listed.push_back({{"name", names[i]},
                      {"state", state_text(*record)},
                      {"databases", std::move(databases)},
                      {"since", data->stat.mtime_ms}});
  }
  return json_answer(listed);
}

}  // namespace

Paths transaction_paths(PageClient& client) {
  return {{"GET", "/v1/transactions", Access::reader,
           [&client](const Question& question) { return transactions(client, question); }}};
}

}  // namespace conclave::server
