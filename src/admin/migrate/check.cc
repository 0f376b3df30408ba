#include "admin/migrate/check.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string>
#include <string_view>
#include <utility>

#include "admin/migrate/core/advice.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "cli/command/print_text.h"
#include "client/zookeeper/four_letter.h"
#include "os/world.h"

namespace conclave::cli {
namespace {

std::string release_text(const migrate::ServerFacts& server) {
  return server.release ? to_string(*server.release) : "";
}

std::string advice_text(const migrate::Advice& advice) {
  std::vector<std::vector<std::string>> rows = {{"server", "release", "role", "last transaction"}};
  for (const auto& server : advice.servers) {
    rows.push_back({server.address, release_text(server), server.role,
                    server.role.empty() ? "" : fmt::format("{:#x}", server.last_zxid)});
  }
  std::string text = columns_text(rows);
  const std::array parts = {std::pair("To do first:", &advice.first), std::pair("What will differ:", &advice.different),
                            std::pair("Known bugs of these releases:", &advice.bugs)};
  for (const auto& [title, items] : parts) {
    if (items->empty()) continue;
    text += fmt::format("\n{}\n", title);
    for (const std::string& item : *items) text += wrapped("- " + item, kScreenWidth) + "\n";
  }
  if (!advice.first.empty()) return text;
  if (std::ranges::all_of(advice.servers, &migrate::ServerFacts::is_conclave))
    return text + "\nAll servers run Conclave. If they are not a cell yet, run conclave migrate finish.\n";
  return text + "\nThe ensemble is ready to migrate: replace one server at a time, the leader last.\n";
}

std::string advice_json(const migrate::Advice& advice) {
  std::vector<std::string> servers;
  servers.reserve(advice.servers.size());
  for (const auto& server : advice.servers) {
    servers.push_back(fmt::format(R"({{"address":{},"release":{},"role":{},"transaction":"{:#x}"}})",
                                  json_string(server.address), json_string(release_text(server)),
                                  json_string(server.role), server.last_zxid));
  }
  return fmt::format("{{\"servers\":[{}],\"first\":{},\"different\":{},\"bugs\":{}}}\n", fmt::join(servers, ","),
                     json_strings(advice.first), json_strings(advice.different), json_strings(advice.bugs));
}

}  // namespace

Result<std::vector<migrate::ServerAnswers>> ask_ensemble(const std::vector<env::Address>& addresses, Duration timeout) {
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  std::vector<migrate::ServerAnswers> servers(addresses.size());
  size_t unanswered = 0;
  for (size_t i = 0; i < servers.size(); ++i) {
    migrate::ServerAnswers& server = servers[i];
    server.address = env::to_string(addresses[i]);
    const std::array words = {std::pair("srvr", &server.srvr), std::pair("mntr", &server.mntr),
                              std::pair("conf", &server.conf)};
    for (const auto& [word, place] : words) {
      ++unanswered;
      client::ask_four_letter_word((*world)->loop(), (*world)->network(), addresses[i], word, timeout,
                                   [&, answer = place](Result<std::string> text) {
                                     if (text) *answer = *std::move(text);
                                     if (--unanswered == 0) (*world)->stop();
                                   });
    }
  }
  if (unanswered > 0) (*world)->run();
  return servers;
}

int run_ensemble_check(const EnsembleCheckOptions& options) {
  const auto answers = ask_ensemble(options.servers, options.timeout);
  if (!answers) {
    print_error("conclave migrate check: {}\n", answers.error().message);
    return 1;
  }
  const migrate::Advice advice = migrate::advise(*answers);
  print_text(stdout, options.json ? advice_json(advice) : advice_text(advice));
  return advice.first.empty() ? 0 : 1;
}

}  // namespace conclave::cli
