#include "admin/session/ask.h"

#include <string>
#include <string_view>
#include <utility>

#include "client/zookeeper/four_letter.h"
#include "os/world.h"

namespace conclave::cli {

Result<CellReport> ask_replicas(const std::vector<env::Address>& addresses, const TlsContext& tls, Duration timeout) {
  CellReport cell;
  if (addresses.empty()) return cell;
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  CellNetwork network((*world)->env(), tls);
  struct Answers {
    Result<std::string> mntr, srvr, cell;
  };
  std::vector<Answers> answers(addresses.size());
  size_t unanswered = 0;
  const auto ask = [&](size_t i, std::string_view word, Result<std::string>* slot, auto then) {
    ++unanswered;
    client::ask_four_letter_word((*world)->loop(), network.get(), addresses[i], word, timeout,
                                 [&, slot, then](Result<std::string> answer) {
                                   *slot = std::move(answer);
                                   then();
                                   if (--unanswered == 0) (*world)->stop();
                                 });
  };
  const auto nothing = [] {};
  for (size_t i = 0; i < answers.size(); ++i) {
    ask(i, "srvr", &answers[i].srvr, nothing);
    ask(i, "mntr", &answers[i].mntr, [&, i] {
      const Result<std::string>& mntr = answers[i].mntr;
      if (mntr && (knows_cell(*mntr) || is_not_serving(*mntr))) ask(i, "cell", &answers[i].cell, nothing);
    });
  }
  (*world)->run();
  for (size_t i = 0; i < answers.size(); ++i) {
    cell.replicas.push_back(read_report(addresses[i], answers[i].mntr, tls != nullptr));
    add_cell(answers[i].cell, &cell.replicas.back());
    add_srvr(answers[i].srvr, &cell.replicas.back());
  }
  return cell;
}

}  // namespace conclave::cli
