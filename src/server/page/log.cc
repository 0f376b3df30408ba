#include "server/page/log.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <ranges>

#include "base/codec/text.h"
#include "server/page/clients.h"
#include "state/txn/text.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kEntriesAtOnce = 200;

struct LogRow {
  uint64_t index = 0;
  std::string ballot, zxid, text, by;
  std::optional<int64_t> at;
};

LogRow row_of(const consensus::Entry& entry, const Clients& clients, const Permissions& permissions) {
  LogRow row{.index = entry.index.value,
             .ballot = to_string(entry.ballot),
             .zxid = {},
             .text = entry.kind == consensus::EntryKind::membership ? "the members of the cell" : "nothing",
             .by = {},
             .at = {}};
  if (entry.kind != consensus::EntryKind::transaction) return row;
  const auto txn = state::decode_transaction(entry.payload.view());
  if (!txn) return row;
  row.zxid = fmt::format("{:#x}", txn->zxid.value);
  row.at = txn->time_ms;
  row.text = permissions.write_text(state::facts_text(*txn), subjects_of(*txn));
  if (txn->session == SessionId()) return row;
  row.by = clients.of(txn->session).address;
  if (row.by.empty()) row.by = id_text(txn->session);
  return row;
}

HttpAnswer log(PageClient& page, const Question& question, const RecentLog& recent,
               const frontend::chubby::Server& locks) {
  const auto after = parse_number<uint64_t>(question.http.query("after"));
  const auto rows =
      page.ask<std::vector<LogRow>>(question, [&page, &recent, &locks, after](const auto& asker, const auto& answer) {
        const auto& entries = recent.entries();
        const size_t before_last = entries.size() - std::min(entries.size(), kEntriesAtOnce);
        const auto first = after ? std::ranges::upper_bound(entries, Index(*after), {}, &consensus::Entry::index)
                                 : entries.begin() + static_cast<std::ptrdiff_t>(before_last);
        const Clients clients(page, locks, asker);
        const Permissions permissions = page.permissions(asker.who);
        std::vector<LogRow> out;
        for (const consensus::Entry& entry :
             std::ranges::subrange(first, entries.end()) | std::views::take(kEntriesAtOnce)) {
          out.push_back(row_of(entry, clients, permissions));
        }
        answer(std::move(out));
      });
  if (!rows) return rows.error();
  Json listed = Json::array();
  for (const LogRow& row : *rows) {
    listed.push_back({{"index", row.index},
                      {"ballot", row.ballot},
                      {"zxid", row.zxid},
                      {"at", row.at ? Json(*row.at) : Json()},
                      {"text", row.text},
                      {"by", row.by.empty() ? Json() : Json(row.by)}});
  }
  return json_answer(listed);
}

}  // namespace

Paths log_paths(PageClient& client, const RecentLog& recent, const frontend::chubby::Server& locks) {
  return {{"GET", "/v1/log", Access::reader,
           [&client, &recent, &locks](const Question& question) { return log(client, question, recent, locks); }}};
}

}  // namespace conclave::server
