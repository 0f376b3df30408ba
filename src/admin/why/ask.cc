#include "admin/why/ask.h"

#include <algorithm>
#include <string>
#include <utility>

#include "admin/member/list.h"
#include "client/zookeeper/four_letter.h"
#include "os/world.h"

namespace conclave::cli {
namespace {

Result<std::vector<PastAnswer>> ask_these(const std::vector<env::Address>& servers, const std::string& word,
                                          const TlsContext& tls, Duration timeout) {
  std::vector<PastAnswer> answers;
  if (servers.empty()) return answers;
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  CellNetwork network((*world)->env(), tls);
  struct Words {
    Result<std::string> past, srvr;
  };
  std::vector<Words> words(servers.size());
  size_t unanswered = 2 * servers.size();
  const auto ask = [&](const env::Address& server, std::string_view what, Result<std::string>* slot) {
    client::ask_four_letter_word((*world)->loop(), network.get(), server, what, timeout,
                                 [&, slot](Result<std::string> answer) {
                                   *slot = std::move(answer);
                                   if (--unanswered == 0) (*world)->stop();
                                 });
  };
  for (size_t i = 0; i < servers.size(); ++i) {
    ask(servers[i], word, &words[i].past);
    ask(servers[i], "srvr", &words[i].srvr);
  }
  (*world)->run();
  for (size_t i = 0; i < servers.size(); ++i)
    answers.push_back(read_past(servers[i], words[i].past, words[i].srvr, tls != nullptr));
  return answers;
}

}  // namespace

Result<std::vector<PastAnswer>> ask_past(const std::vector<env::Address>& named, std::string_view question,
                                         const TlsContext& tls, Duration timeout) {
  const std::string word = question.empty() ? "past" : "past " + std::string(question);
  auto answers = ask_these(named, word, tls, timeout);
  if (!answers) return answers;
  std::vector<env::Address> others;
  for (const PastAnswer& answer : *answers) {
    if (answer.servers.size() > others.size()) others = answer.servers;
  }
  if (tls != nullptr) others = secure_addresses(std::move(others), named);
  std::erase_if(others, [&](const env::Address& other) { return std::ranges::count(named, other) > 0; });
  auto more = ask_these(others, word, tls, timeout);
  if (!more) return more;
  for (PastAnswer& answer : *more) {
    // It may have been asked under another name already.
    const bool again =
        !answer.replica.empty() && std::ranges::count(*answers, answer.replica, &PastAnswer::replica) > 0;
    if (!again) answers->push_back(std::move(answer));
  }
  return answers;
}

}  // namespace conclave::cli
