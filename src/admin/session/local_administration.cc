#include "admin/session/local_administration.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <thread>

#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"
#include "client/zookeeper/four_letter.h"
#include "env/address.h"
#include "health/four_letter.h"
#include "os/read_file.h"
#include "os/world.h"

namespace conclave::cli {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

// Returns an empty text if there is no answer.
std::string ask(const env::Address& server, const std::string& request, Duration timeout) {
  const auto world = os::World::create({});
  if (!world) return {};
  std::string text;
  client::ask_four_letter_word((*world)->loop(), (*world)->network(), server, request, timeout,
                               [&](const Result<std::string>& answer) {
                                 text = answer.value_or("");
                                 (*world)->stop();
                               });
  (*world)->run();
  return text;
}

std::string text_in(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

int64_t number_in(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_integer() ? found->get<int64_t>() : -1;
}

// The replica has asked its peer for this report since the command began.
bool is_fresh(const json& peer, int64_t waited_ms) {
  return peer.contains("report") && peer["report"].is_object() && number_in(peer, "age_ms") <= waited_ms;
}

ReplicaReport report_of(const json& peer, int64_t waited_ms) {
  const env::Address address = env::parse_address(text_in(peer, "peer")).value_or(env::Address());
  ReplicaReport report{.address = address,
                       .reach = health::Reach::unreachable,
                       .error = "not reachable: it does not answer this replica"};
  if (is_fresh(peer, waited_ms)) {
    report = health::read_report(address,
                                 {.mntr = text_in(peer["report"], "mntr"), .cell = text_in(peer["report"], "cell")});
  }
  report.is_relayed = true;
  return report;
}

}  // namespace

void add_relayed_reports(Duration timeout, CellReport* cell) {
  const auto relay = std::ranges::find_if(
      cell->replicas, [](const ReplicaReport& replica) { return !replica.figure(wire::admin::kRelaysFact).empty(); });
  if (relay == cell->replicas.end()) return;
  const Clock::time_point began = Clock::now();
  json peers;
  int64_t waited_ms = 0;
  const auto is_awaited = [&](const json& peer) {
    return peer.contains("is_connected") && peer["is_connected"] == true && !is_fresh(peer, waited_ms);
  };
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(10))) {
    peers =
        json::parse(ask(relay->address, fmt::format("cell{}\n", wire::admin::kPeersArgument), timeout), nullptr, false);
    waited_ms = std::chrono::ceil<std::chrono::milliseconds>(Clock::now() - began).count();
    if (!peers.is_array()) return;
    if (waited_ms >= timeout.ms() || std::none_of(peers.begin(), peers.end(), is_awaited)) break;
  }
  for (const json& peer : peers) {
    if (cell->find(number_in(peer, "id")) == nullptr) cell->replicas.push_back(report_of(peer, waited_ms));
  }
}

// Any local user can open a free port and name a file. So the file must have the usual name, and name that port.
void add_local_credentials(const std::vector<env::Address>& servers, std::vector<std::string>* auth) {
  if (!auth->empty()) return;
  for (const env::Address& server : servers) {
    if (server.host != "127.0.0.1" && server.host != "localhost") continue;
    const std::string cell = ask(server, "cell", Duration::seconds(2));
    const std::string label = fmt::format("conclave_{}\t", wire::admin::kCredentialsFact);
    if (!cell.contains(label)) continue;
    std::string_view rest = std::string_view(cell).substr(cell.find(label) + label.size());
    const std::filesystem::path path(take_line(&rest));
    std::error_code error;
    if (path.filename() != wire::admin::kCredentialsFile || (!std::filesystem::is_regular_file(path, error) && !error))
      continue;
    const auto file = os::read_whole_file(path);
    if (!file) {
      print_error(
          "warning: the super user's password is in {}, which {}: run this command as root, where the replica runs\n",
          printable(path.string()), file.error().message);
      continue;
    }
    std::string_view credentials = *file;
    if (parse_number<uint16_t>(take_until(' ', &credentials)) == server.port) auth->emplace_back(credentials);
  }
}

}  // namespace conclave::cli
