#include "admin/session/ask.h"

#include <string>
#include <string_view>
#include <utility>

#include "admin/session/local_administration.h"
#include "client/zookeeper/four_letter.h"
#include "health/four_letter.h"
#include "os/world.h"

namespace conclave::cli {

Result<CellReport> ask_replicas(const std::vector<env::Address>& addresses, const TlsContext& tls, Duration timeout,
                                const std::vector<std::string>& auth) {
  CellReport cell;
  if (addresses.empty()) return cell;
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  CellNetwork network((*world)->env(), tls);
  std::vector<health::Answers> answers(addresses.size(), {.mntr = {}, .tls = tls != nullptr});
  std::vector<int> received(addresses.size());
  std::vector<std::pair<int64_t, int64_t>> times_ms(addresses.size());  // of the status request and its answer
  const env::Clock& clock = (*world)->env().clock;
  size_t unanswered = 0;
  const auto ask = [&](size_t i, std::string_view word, auto then) {
    ++unanswered;
    client::ask_four_letter_word((*world)->loop(), network.get(), addresses[i], word, timeout,
                                 [&, then](const Result<std::string>& answer) {
                                   then(answer);
                                   if (--unanswered == 0) (*world)->stop();
                                 });
  };
  const auto ask_for_status = [&](size_t i) {
    const auto request = ++received[i] == 2 ? next_request(answers[i], auth) : std::nullopt;
    if (!request) return;
    ask(i, *request, [&, i, asked_ms = clock.wall_ms()](const Result<std::string>& answer) {
      answers[i].cell = answer.value_or("");
      times_ms[i] = {asked_ms, clock.wall_ms()};
    });
  };
  for (size_t i = 0; i < answers.size(); ++i) {
    ask(i, "srvr", [&, i](const Result<std::string>& answer) {
      answers[i].srvr = answer.value_or("");
      ask_for_status(i);
    });
    ask(i, "mntr", [&, i](const Result<std::string>& answer) {
      answers[i].mntr = answer;
      ask_for_status(i);
    });
  }
  (*world)->run();
  for (size_t i = 0; i < answers.size(); ++i) {
    cell.replicas.push_back(read_report(addresses[i], answers[i]));
    cell.replicas.back().compare_clocks(times_ms[i].first, times_ms[i].second);
  }
  add_relayed_reports(timeout, &cell);
  return cell;
}

}  // namespace conclave::cli
