#include "server/page/log.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/codec/text.h"
#include "server/page/clients.h"
#include "state/txn/batch.h"
#include "state/txn/text.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;

constexpr size_t kRowsAtOnce = 200;

struct LogRow {
  uint64_t index = 0;
  std::string ballot, zxid, text, by;
  std::optional<int64_t> at;
  // For what only the loop knows.
  std::optional<Subjects> subjects;
  SessionId session;
};
struct LogRows {
  std::vector<LogRow> rows;
  size_t finished = 0;
};

// On the thread of HTTP, since a long transaction takes milliseconds to describe.
void add_rows(const consensus::Entry& entry, std::vector<LogRow>* rows) {
  LogRow row;
  row.index = entry.index.value;
  row.ballot = to_string(entry.ballot);
  row.text = entry.kind == consensus::EntryKind::membership ? "membership change" : "no-op";
  if (entry.kind != consensus::EntryKind::transaction) return rows->push_back(std::move(row));
  const auto transactions = state::decode_transactions(entry.payload.view());
  if (!transactions) return rows->push_back(std::move(row));
  for (const state::Transaction& txn : *transactions) {
    row.zxid = fmt::format("{:#x}", txn.zxid.value);
    row.at = txn.time_ms;
    row.text = state::facts_text(txn);
    row.subjects = subjects_of(txn);
    row.session = txn.session;
    rows->push_back(row);
  }
}

// Passes whole entries, because a reader continues after an index.
template <class Iterator>
Iterator after_enough_rows(Iterator entry, const Iterator& end) {
  for (size_t rows = 0; entry != end && rows < kRowsAtOnce; ++entry) {
    rows += entry->kind == consensus::EntryKind::transaction ? state::count_transactions(entry->payload.view()) : 1;
  }
  return entry;
}

bool finish_rows(const Clients& clients, const Permissions& permissions, LogRows& all, Budget& budget) {
  for (; all.finished < all.rows.size() && !budget.is_spent(); ++all.finished) {
    LogRow& row = all.rows[all.finished];
    if (!row.subjects) continue;
    budget.spend(cost::kUpdate + row.subjects->paths.size() * cost::kItem);
    row.text = permissions.write_text(std::move(row.text), row.subjects);
    if (row.session == SessionId()) continue;
    row.by = clients.of(row.session).address;
    if (row.by.empty()) row.by = id_text(row.session);
  }
  return all.finished == all.rows.size();
}

HttpAnswer log(PageClient& page, const Question& question, const RecentLog& recent,
               const frontend::chubby::Server& locks) {
  const auto after = parse_number<uint64_t>(question.http.query("after"));
  if (!after && !question.http.query("after").empty())
    return refusal(400, "the parameter `after` must be a whole number");
  using Entries = std::vector<consensus::Entry>;
  const auto chosen = page.ask<Entries>(question, [&recent, after](const auto&, const auto& answer) {
    const auto& entries = recent.entries();
    if (!after) return answer(Entries(after_enough_rows(entries.rbegin(), entries.rend()).base(), entries.end()));
    const auto first = std::ranges::upper_bound(entries, Index(*after), {}, &consensus::Entry::index);
    answer(Entries(first, after_enough_rows(first, entries.end())));
  });
  if (!chosen) return chosen.error();
  LogRows described;
  for (const consensus::Entry& entry : *chosen) add_rows(entry, &described.rows);
  const auto rows = page.ask_in_slices(
      question, std::move(described), [&page, &locks](const auto& asker, LogRows& all, Budget& budget) {
        return finish_rows(Clients(page, locks, asker), page.permissions(asker.who), all, budget);
      });
  if (!rows) return rows.error();
  Json listed = Json::array();
  for (const LogRow& row : rows->rows) {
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
