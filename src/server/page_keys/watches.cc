#include <nlohmann/json.hpp>
#include <utility>

#include "base/codec/base64.h"
#include "frontend/zookeeper/four_letter/four_letter_words.h"
#include "server/page_keys/keys.h"

namespace conclave::server {
namespace {

// Lists the watches of this replica whose ranges the reader may read.
struct WatchSearch {
  Bytes key;  // if not empty, only the watches that cover it
  uint64_t last = 0;
  nlohmann::json rows = nlohmann::json::array();
  size_t bytes = 0;
  bool has_more = false;

  // Returns true at the end.
  bool run(const frontend::etcd::Server& etcd, const Permissions& permissions, bool shows_clients, Budget& budget) {
    for (; !budget.is_spent(); budget.spend(cost::kUpdate)) {
      const auto watch = etcd.watch_after(last);
      if (!watch) return true;
      last = watch->number;
      budget.spend((watch->key.size() + watch->range_end.size()) * cost::kByte);
      const keys::Span span{watch->key, watch->range_end};
      if ((!key.empty() && !span.contains(key)) || !permissions.may_read(span)) continue;
      has_more = rows.size() == kKeyRowsMax || bytes > kKeyRowBytesMax;
      if (has_more) return true;
      bytes += watch->key.size() + watch->range_end.size();
      rows.push_back({{"key", base64_encode(watch->key)},
                      {"range_end", base64_encode(watch->range_end)},
                      {"client", shows_clients ? nlohmann::json(watch->client) : nlohmann::json()},
                      {"user", shows_clients && !watch->user.empty() ? nlohmann::json(watch->user) : nlohmann::json()},
                      {"behind", watch->is_behind}});
    }
    return false;
  }
};

HttpAnswer list_watches(PageClient& page, const Question& question, const EtcdServer& etcd) {
  if (auto refused = refuse_keys(page, question)) return *std::move(refused);
  auto key = base64_parameter(question, "key");
  if (!key) return key.error();
  auto found = page.ask_in_slices(
      question, WatchSearch{.key = *std::move(key)},
      [&page, &etcd](const auto& asker, WatchSearch& all, Budget& budget) {
        const Permissions permissions = page.permissions(asker.who);
        const bool lists_clients = frontend::zookeeper::word_allowed("cons", page.clients().settings());
        return all.run(*etcd(), permissions, permissions.may_see_etcd_clients(lists_clients), budget);
      });
  if (!found) return found.error();
  return json_answer({{"watches", std::move(found->rows)}, {"more", found->has_more}});
}

}  // namespace

Paths watch_paths(PageClient& page, const EtcdServer& etcd) {
  return {{"GET", "/v1/watches", Access::reader,
           [&](const Question& question) { return list_watches(page, question, etcd); }}};
}

}  // namespace conclave::server
