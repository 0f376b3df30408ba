#include "server/past/past.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "base/codec/text.h"
#include "base/server_number.h"
#include "server/past/sentences.h"
#include "server/replica/record_facts.h"

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr size_t kToldMax = 500;  // events of one kind, or holders

std::string_view word_for(Knows knows) {
  return knows == Knows::all ? "all" : knows == Knows::part ? "part" : "little";
}

std::string key_of(Zxid zxid, std::string_view what) {
  return fmt::format("0x{:x} {}", zxid.value, what);
}

class Answer {
 public:
  // `since_ms`: from then on nothing that was asked for is missing.
  Answer(const replica::Status& status, int64_t since_ms) {
    out_ = {{"replica", name_of(status.self)}, {"since_ms", since_ms}, {"state", ""}, {"events", OrderedJson::array()}};
    OrderedJson& servers = out_["servers"] = OrderedJson::array();
    for (const replica::PeerStatus& peer : status.peers) {
      if (peer.client_address.port != 0) servers.push_back(env::to_string(peer.client_address));
    }
  }
  void state(std::string sentence) { out_["state"] = std::move(sentence); }
  void add(int64_t at_ms, std::string key, std::string text, Knows knows = Knows::all) {
    out_["events"].push_back(
        {{"at_ms", at_ms}, {"key", std::move(key)}, {"knows", word_for(knows)}, {"text", std::move(text)}});
  }
  // Adds to the last event what only this replica knows of it.
  void add_cause(std::string sentence) { out_["events"].back()["cause"] = std::move(sentence); }
  // The end of the last event's text, which a replica that knows its reason better may lack.
  void add_outage(std::string sentence) { out_["events"].back()["outage"] = std::move(sentence); }
  std::string text() const {
    return out_.dump(-1, ' ', /*ensure_ascii=*/false, OrderedJson::error_handler_t::replace) + "\n";
  }

 private:
  OrderedJson out_;
};

// Returns the latest rows for which `is(row)` holds, oldest first. If it leaves some out, it moves `*since_ms` past
// them.
template <class Row, class Is>
std::vector<std::reference_wrapper<const Row>> latest_of(const Latest<Row>& kept, int64_t* since_ms, Is is) {
  std::vector<std::reference_wrapper<const Row>> rows;
  for (const Row& row : kept.rows() | std::views::reverse) {
    if (!is(row)) continue;
    if (rows.size() == kToldMax) {
      *since_ms = std::max(*since_ms, row.at_ms);
      break;
    }
    rows.emplace_back(row);
  }
  std::ranges::reverse(rows);
  return rows;
}

std::string state_of(const state::Lock& lock) {
  std::string out;
  for (const state::LockPlace& place : lock.places() | std::views::take(kToldMax)) {
    const std::string session = name_of(place.holder.session);
    out += out.empty() ? "" : " ";
    out += place.lost
               ? fmt::format("Session {} has lost the lock, and the lock stays unavailable until its lock-delay ends.",
                             session)
               : fmt::format("Session {} holds the lock{}.", session,
                             place.mode == state::LockMode::shared ? " in shared mode" : "");
  }
  if (lock.places().size() > kToldMax)
    out += fmt::format(" {} more sessions are not listed.", lock.places().size() - kToldMax);
  return out.empty() ? "The lock is free." : out;
}

}  // namespace

Past::Past(const env::Clock& clock, replica::ReplicaPort& replica)
    : clock_(clock), replica_(replica), masters_(replica.id(), clock.wall_ms()), endings_(clock.wall_ms()) {
  replica_.add_observer(this);
}

void Past::on_applied(const state::Applied& applied) {
  if (applied.zxid.epoch() != epoch_) {
    epoch_ = applied.zxid.epoch();
    if (MasterChange* const change = masters_.on_new_epoch(epoch_, clock_.now())) change->n = ++last_n_;
  }
  endings_.on_applied(applied, replica_.state(), &last_n_);
}

void Past::on_role(const replica::RoleReport& report) {
  role_ = report.role;
  if (MasterChange* const change = masters_.on_role(report, clock_.now(), clock_.wall_ms())) change->n = ++last_n_;
}

void Past::on_stall(const Stall& stall) {
  if (stall.time >= Duration::millis(100)) stalls_.add(stall);
}

const Stall* Past::stall_before(const MasterChange& change) const {
  constexpr int64_t kElectionMs = 1000;
  if (change.from != replica_.id()) return nullptr;
  const Stall* longest = nullptr;
  for (const Stall& stall : stalls_.rows()) {
    const bool is_near = stall.at_ms - stall.time.ms() < change.at_ms && change.at_ms <= stall.at_ms + kElectionMs;
    if (is_near && (longest == nullptr || stall.time > longest->time)) longest = &stall;
  }
  return longest;
}

std::string Past::answer(std::string_view question) const {
  if (question.starts_with(' ')) question.remove_prefix(1);
  if (question.ends_with('\n')) question.remove_suffix(1);  // as typed into nc
  if (question.empty()) return answer_masters();
  if (question == "repair") return answer_repair();
  if (question.starts_with('/')) return answer_lock(question);
  if (question.starts_with("0x")) question.remove_prefix(2);
  const auto session = parse_hex<uint64_t>(question);
  if (!session) return "{\"error\":\"expected a session ID or the path of a lock\"}\n";
  return answer_session(SessionId(static_cast<int64_t>(*session)));
}

std::string Past::answer_masters() const {
  const replica::Status status = replica_.status();
  Answer out(status, masters_.changes().complete_since_ms());
  out.state(status.master == ReplicaId() ? fmt::format("Replica {} currently has no master.", name_of(replica_.id()))
                                         : fmt::format("Replica {} is the master, with ballot (election term) {}.",
                                                       name_of(status.master), status.ballot));
  for (const MasterChange& change : masters_.changes().rows()) {
    out.add(change.at_ms, change.ballot, sentence(change), change.knows);
    out.add_outage(outage_text(change));
    if (const Stall* const stall = stall_before(change)) {
      out.add_cause(fmt::format(
          "The event loop of replica {} had stalled for {} ms ({} ms of CPU time) while running this task: {}.",
          name_of(change.from), stall->time.ms(), stall->cpu.ms(), stall->job));
    }
  }
  return out.text();
}

std::string Past::answer_repair() const {
  const replica::Status status = replica_.status();
  const state::CellRecord record = state::record_of(replica_.state().cell_record());
  Answer out(status, record.events.empty() ? 0 : record.events.front().at_ms);
  if (replica_.serving() && !status.witness) {
    out.state(fmt::format("Automatic repair is {}.", repair_summary(record, clock_.wall_ms())));
  }
  for (const state::RepairEvent& event : record.events)
    out.add(event.at_ms, fmt::format("{:020}", event.number), event.text);
  return out.text();
}

std::string Past::answer_session(SessionId id) const {
  int64_t since_ms = endings_.sessions().complete_since_ms();
  const auto connections =
      latest_of(endings_.connections(), &since_ms, [id](const auto& one) { return one.session == id; });
  Answer out(replica_.status(), since_ms);
  if (const auto session = replica_.state().session(id)) {
    out.state(session->owner == state::kNobody
                  ? std::string("The session is ending.")
                  : fmt::format("The session is open. Its timeout is {}, and its client last connected to replica {}.",
                                time_text(Duration::millis(session->timeout_ms)), name_of(session->owner)));
  }
  for (const ConnectionEnding& ending : connections) {
    out.add(ending.at_ms, fmt::format("{} {} {}", name_of(replica_.id()), ending.client, ending.at_ms),
            sentence(ending, replica_.id()));
  }
  for (const SessionEnding& ending : endings_.sessions().rows()) {
    if (ending.session == id) out.add(ending.at_ms, key_of(ending.zxid, "end"), sentence(ending));
  }
  return out.text();
}

std::string Past::answer_lock(std::string_view path) const {
  int64_t since_ms = std::max(endings_.losses().complete_since_ms(), endings_.usual().complete_since_ms());
  const auto is_of_lock = [path](const LockChange& change) { return change.path == path; };
  const auto losses = latest_of(endings_.losses(), &since_ms, is_of_lock);
  const auto usual = latest_of(endings_.usual(), &since_ms, is_of_lock);
  Answer out(replica_.status(), since_ms);
  if (const state::Lock* const lock = replica_.state().lock(path)) out.state(state_of(*lock));
  for (const auto* kept : {&losses, &usual}) {
    for (const LockChange& change : *kept) {
      out.add(change.at_ms,
              key_of(change.zxid, fmt::format("{} {}", static_cast<int>(change.what), change.holder.value)),
              sentence(change));
    }
  }
  return out.text();
}

}  // namespace conclave::server
