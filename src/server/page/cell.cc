#include "server/page/cell.h"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/codec/text.h"
#include "base/server_number.h"
#include "commit/names.h"
#include "health/problems.h"
#include "health/verdict.h"
#include "server/page_health/upkeep.h"
#include "server/past/json_member.h"
#include "server/past/sentences.h"

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr Duration kFresh = Duration::seconds(5);      // what was heard before is not shown
constexpr Duration kRateOver = Duration::millis(500);  // at least
constexpr size_t kLocksCounted = 10'000;               // beyond it the loop would stand still for too long
constexpr size_t kIncidentsMax = 200, kStallsMax = 5;
// Questions to other replicas.
constexpr std::string_view kFigures = "figures", kFiguresAndMasters = "figures, masters";
constexpr unsigned kAccepted = 202, kBadRequest = 400, kGone = 410, kBusy = 503;
constexpr std::string_view kNoLoop = "the server is not responding: it is busy or shutting down";

OrderedJson master_json(const MasterChange& change) {
  return {{"at_ms", change.at_ms},
          {"ballot", change.ballot},
          {"from", change.from == ReplicaId() ? 0 : number_of(change.from)},
          {"to", number_of(change.to)},
          {"why", change.why},
          {"knows", static_cast<int>(change.knows)},
          {"silent_us", change.silent.us},
          {"outage_at_ms", change.outage_at_ms}};
}

MasterChange read_master(const OrderedJson& json) {
  const auto id = [&](const char* name) {
    const auto number = member_or(json, name, int64_t{0});
    return number == 0 ? ReplicaId() : replica_id_of(number);
  };
  return {.at_ms = member_or(json, "at_ms", int64_t{0}),
          .ballot = member_or(json, "ballot", std::string()),
          .from = id("from"),
          .to = id("to"),
          .why = member_or(json, "why", std::string()),
          .knows = static_cast<Knows>(std::clamp(member_or(json, "knows", 0), 0, static_cast<int>(Knows::all))),
          .silent = {member_or(json, "silent_us", int64_t{-1})},
          .outage_at_ms = member_or(json, "outage_at_ms", int64_t{0})};
}

std::optional<size_t> count_held(const state::Service& state) {
  if (state.lock_count() > kLocksCounted) return std::nullopt;
  return std::ranges::count_if(state.locks(), [](const auto& lock) { return lock.second.is_held(); });
}

const ReplicaView* view_of_master(const CellPage::Look& look) {
  const ReplicaId master = look.figures.replica.master;
  if (master == look.figures.replica.self) return &look.self;
  const auto told = look.others.find(master);
  return told == look.others.end() || told->second.view.part != "master" ? nullptr : &told->second.view;
}

std::string address_host(const replica::PeerStatus& peer) {
  return peer.peer_address.host.empty() ? peer.client_address.host : peer.peer_address.host;
}

// Since the last sign of life of another replica, here or at the master. Null: neither has had one.
OrderedJson heard_ms(const CellPage::Look& look, const replica::PeerStatus& peer) {
  if (peer.since_heard >= Duration{0}) return peer.since_heard.ms();
  if (peer.id == look.figures.replica.self) return nullptr;
  const auto told = look.others.find(peer.id);
  if (told != look.others.end()) return told->second.age.ms();
  const ReplicaView* const master = view_of_master(look);
  if (master == nullptr || master == &look.self) return nullptr;
  const auto known = std::ranges::find(master->followers, name_of(peer.id), &ReplicaView::Follower::id);
  if (known == master->followers.end() || known->heard_ms < 0) return nullptr;
  return known->heard_ms + look.others.at(look.figures.replica.master).age.ms();
}

OrderedJson replica_json(const CellPage::Look& look, const replica::PeerStatus& peer) {
  const replica::Status& status = look.figures.replica;
  const bool is_self = peer.id == status.self;
  const auto told = look.others.find(peer.id);
  const ReplicaView* const view = is_self ? &look.self : told == look.others.end() ? nullptr : &told->second.view;
  const auto known = [&](auto field) { return view == nullptr ? OrderedJson() : OrderedJson(field(*view)); };
  const state::Mark mark = look.record.mark_of(peer.id);
  std::string part;
  for (Point::Replica& one : parts_of(look.figures, look.self.part)) {
    if (one.id == name_of(peer.id)) part = std::move(one.part);
  }
  if (!is_self && view != nullptr && peer.connected) part = view->part;
  return {{"id", name_of(peer.id)},
          {"host", address_host(peer)},
          {"part", part},
          {"voter", peer.voter},
          {"witness", peer.witness},
          {"applied", known([](const ReplicaView& v) { return v.applied; })},
          {"last", known([](const ReplicaView& v) { return v.last; })},
          {"heard_ms", heard_ms(look, peer)},
          {"sync_ms", known([](const ReplicaView& v) { return to_json(v.sync); })},
          {"read_ms", known([](const ReplicaView& v) { return to_json(v.read); })},
          {"write_ms", known([](const ReplicaView& v) { return to_json(v.write); })},
          {"connections",
           known([](const ReplicaView& v) { return v.connections + v.lock_connections + v.etcd_connections; })},
          {"clients", known([](const ReplicaView& v) {
             return OrderedJson{
                 {"zookeeper", v.connections}, {"locks", v.lock_connections}, {"etcd", v.etcd_connections}};
           })},
          {"mark",
           mark == state::Mark::none ? OrderedJson() : OrderedJson(mark == state::Mark::spare ? "spare" : "learner")},
          {"build", known([](const ReplicaView& v) { return v.build; })},
          {"age_ms", is_self                     ? OrderedJson(0)
                     : told == look.others.end() ? OrderedJson()
                                                 : OrderedJson(told->second.age.ms())}};
}

OrderedJson point_json(const Point& point) {
  OrderedJson replicas = OrderedJson::array();
  for (const Point::Replica& replica : point.replicas) {
    replicas.push_back({{"id", replica.id}, {"part", replica.part}, {"ballot", replica.ballot}});
  }
  return {{"n", point.n},
          {"at", point.at_ms},
          {"writes_s", point.writes_s},
          {"reads_s", point.reads_s},
          {"write_ms", to_json(point.write)},
          {"sync_ms", to_json(point.sync)},
          {"replicas", std::move(replicas)}};
}

OrderedJson change_json(const MasterChange& change) {
  return {{"n", change.n},
          {"at", change.at_ms},
          {"ballot", change.ballot},
          {"from", change.from == ReplicaId() ? OrderedJson() : OrderedJson(name_of(change.from))},
          {"to", name_of(change.to)},
          {"why", change.why},
          {"outage_at", change.outage_at_ms == 0 ? OrderedJson() : OrderedJson(change.outage_at_ms)},
          {"silent_ms", change.silent < Duration{0} ? OrderedJson() : OrderedJson(change.silent.ms())}};
}

template <class Row>
OrderedJson incident_json(const Row& row, const char* what, std::string name) {
  return {{"n", row.n}, {"at", row.at_ms}, {"what", what}, {"name", std::move(name)}, {"why", sentence(row)}};
}

// The newest that nobody asked for, by age.
template <class Row, class Is>
std::vector<Row> incidents(const Latest<Row>& kept, Is is) {
  std::vector<Row> out;
  for (auto row = kept.rows().rbegin(); row != kept.rows().rend() && out.size() < kIncidentsMax; ++row) {
    if (is(*row)) out.push_back(*row);
  }
  std::ranges::reverse(out);
  return out;
}

HttpAnswer following(uint64_t number) {
  HttpAnswer answer = json_answer({{"follow", number}});
  answer.status = kAccepted;
  return answer;
}

// A parameter that is left out is 0.
std::optional<uint64_t> number_in(std::string_view text) {
  return text.empty() ? 0 : parse_number<uint64_t>(text);
}

}  // namespace

CellPage::CellPage(const env::World& world, const replica::ReplicaPort& replica, WriteWatch& watch, Past& past,
                   Waiters& waiters, Sources sources)
    : clock_(world.clock),
      past_(past),
      waiters_(waiters),
      sources_(std::move(sources)),
      told_(world.peers, [this](std::string_view what) { return answer(what); }),
      findings_(
          world, told_, [this] { return sources_.figures().status; }, sources_.word),
      peer_reports_(world.clock, replica, told_,
                    {sources_.word, [this] { return encode(sources_.figures().status); }, sources_.hand_over}),
      follow_(world.clock, world.executor, replica, watch, told_),
      points_(
          world.clock, world.executor, sources_.figures, [this] { return past_.role(); },
          [this] { return past_.next_n(); }),
      looks_(world.executor, [this] { return look(); }),
      histories_(world.executor, [this] { return history(); }) {
  waiters_.ask_by([this, &replica](std::string_view question) {
    told_.ask(replica.status().master, question, [this](ReplicaId, const OrderedJson& json) { waiters_.hear(json); });
  });
}

void CellPage::close() {
  looks_.close();
  histories_.close();
}

// --- on the loop

double CellPage::Rate::update(Instant now, uint64_t total) {
  const Duration since = now - at;
  if (count != 0 && since < kRateOver) return a_second;
  const uint64_t added = total < count ? total : total - count;  // The counter has restarted if it is lower.
  a_second = count == 0 ? 0 : static_cast<double>(added) * 1e6 / static_cast<double>(since.us);
  at = now;
  count = total;
  return a_second;
}

CellPage::Look CellPage::look() {
  const Instant now = clock_.now();
  const auto transactions = past_.state().stat(commit::kDirectory, {});
  Look look{.figures = sources_.figures(),
            .self = {},
            .others = {},
            .locks_held = count_held(past_.state()),
            .machines = sources_.machines(),
            .transactions = transactions ? transactions->num_children : 0,
            .record = state::record_of(past_.state().cell_record()),
            .repair = sources_.repair()};
  const auto& stalls = past_.stalls().rows();
  look.stalls.assign(stalls.end() - static_cast<ptrdiff_t>(std::min(stalls.size(), kStallsMax)), stalls.end());
  look.no_master_since_ms = past_.masters().no_master_since_ms();
  look.cell = findings_.look(look.figures.status);
  look.self = view_of(look.figures, past_.role());
  std::erase_if(heard_, [&](const auto& heard) { return now - heard.second.at > kFresh; });
  look.writes_s = writes_.update(now, look.figures.replica.zxid.counter());
  look.entries_s = entries_.update(now, look.self.applied);
  look.reads_s = reads_[look.figures.replica.self].update(now, look.self.reads);
  for (const auto& [id, heard] : heard_) {
    look.others[id] = {.view = heard.view, .age = now - heard.at};
    look.reads_s += reads_[id].update(heard.at, heard.view.reads);
  }
  const auto& masters = past_.masters().changes().rows();
  const bool knows_why =
      !heard_.empty() &&
      (masters.empty() || (masters.back().knows == Knows::all && masters.back().silent >= Duration{0}));
  for (const replica::PeerStatus& peer : look.figures.replica.peers) {
    if (peer.id == look.figures.replica.self) continue;
    told_.ask(peer.id, knows_why ? kFigures : kFiguresAndMasters,
              [this](ReplicaId from, const OrderedJson& json) { hear(from, json); });
  }
  return look;
}

CellPage::History CellPage::history() const {
  const auto& masters = past_.masters().changes().rows();
  return {.last_n = past_.last_n(),
          .points = points_.points(),
          .masters = {masters.begin(), masters.end()},
          .sessions = incidents(past_.endings().sessions(), [](const SessionEnding& ending) { return ending.expired; }),
          .locks = incidents(past_.endings().losses(),
                             [](const LockChange& change) {
                               return change.what == LockChange::What::lost || change.what == LockChange::What::removed;
                             }),
          .leases = incidents(past_.endings().leases(), [](const LeaseExpiry&) { return true; })};
}

OrderedJson CellPage::answer(std::string_view what) const {
  if (OrderedJson told = waiters_.tell(what); !told.is_null()) return told;
  if (OrderedJson status = findings_.tell(what); !status.is_null()) return status;
  if (OrderedJson report = peer_reports_.tell(what); !report.is_null()) return report;
  if (what != kFigures && what != kFiguresAndMasters) return follow_.answer(what);
  OrderedJson json = to_json(view_of(sources_.figures(), past_.role()));
  if (what == kFigures) return json;
  OrderedJson& masters = json["masters"] = OrderedJson::array();
  for (const MasterChange& change : past_.masters().changes().rows()) {
    if (change.knows == Knows::all || change.silent >= Duration{0}) masters.push_back(master_json(change));
  }
  return json;
}

void CellPage::hear(ReplicaId from, const OrderedJson& json) {
  heard_[from] = {.view = read_view(json), .at = clock_.now()};
  const auto masters = json.find("masters");
  if (masters == json.end()) return;
  for (const OrderedJson& change : *masters) {
    if (change.is_object()) past_.learn(read_master(change));
  }
}

// --- on the thread of HTTP

OrderedJson CellPage::cell_json(const Look& look) {
  const replica::Status& status = look.figures.replica;
  const health::Verdict verdict = judge(look.cell, look.figures.status);
  OrderedJson replicas = OrderedJson::array();
  const std::vector<health::Problem> problems = problems_of(look.cell);
  for (const replica::PeerStatus& peer : status.peers) {
    const auto own = std::ranges::find(problems, number_of(peer.id), &health::Problem::replica);
    replicas.push_back(replica_json(look, peer));
    replicas.back()["problem"] = own == problems.end() ? OrderedJson() : OrderedJson(summary_of(*own));
  }
  return {
      {"verdict", {{"ok", verdict.ok}, {"text", verdict.text}, {"more", verdict.more}, {"may_fail", verdict.may_fail}}},
      {"master", look.self.master.empty() ? OrderedJson() : OrderedJson(look.self.master)},
      {"no_master_since", look.no_master_since_ms ? OrderedJson(*look.no_master_since_ms) : OrderedJson()},
      {"ballot", status.ballot},
      {"replicas", std::move(replicas)},
      {"figures",
       {{"writes_s", look.writes_s},
        {"entries_s", look.entries_s},
        {"reads_s", look.reads_s},
        {"nodes", look.figures.nodes},
        {"tree_bytes", look.figures.of_part("tree_bytes")},
        {"tree_bytes_max", look.figures.of_part("tree_bytes_max")},
        {"keys",
         look.figures.of_part("etcd_revision") == 0 ? OrderedJson() : OrderedJson(look.figures.of_part("etcd_keys"))},
        {"leases", look.figures.of_part("etcd_leases")},
        {"sessions", status.sessions_global},
        {"locks", look.locks_held ? OrderedJson(*look.locks_held) : OrderedJson()},
        {"machines", look.machines ? OrderedJson(*look.machines) : OrderedJson()},
        {"transactions", look.transactions}}},
      {"memory", memory_json(look.figures)},
      {"stalls", stalls_json(look.figures, look.stalls)},
      {"backups", backups_json(look.figures)},
      {"repair", repair_json(look.record, look.repair)}};
}

OrderedJson CellPage::history_json(const History& history, uint64_t after) {
  OrderedJson points = OrderedJson::array(), masters = OrderedJson::array(), all = OrderedJson::array();
  const auto add = [&](OrderedJson& list, uint64_t n, auto make) {
    if (n > after) list.push_back(make());
  };
  for (const Point& point : history.points) add(points, point.n, [&] { return point_json(point); });
  for (const MasterChange& change : history.masters) add(masters, change.n, [&] { return change_json(change); });
  for (const SessionEnding& ending : history.sessions) {
    add(all, ending.n, [&] { return incident_json(ending, "session", name_of(ending.session)); });
  }
  for (const LockChange& change : history.locks) {
    add(all, change.n, [&] { return incident_json(change, "lock", change.path); });
  }
  for (const LeaseExpiry& expiry : history.leases) {
    add(all, expiry.n,
        [&] { return incident_json(expiry, "lease", fmt::format("{:x}", static_cast<uint64_t>(expiry.lease))); });
  }
  return {{"points", std::move(points)},
          {"masters", std::move(masters)},
          {"incidents", std::move(all)},
          {"next", history.last_n}};
}

// Incidents of sessions, locks and leases require read access.
HttpAnswer CellPage::answer_history(PageClient& page, const Question& question) {
  const auto kept = histories_.get();
  if (kept == nullptr) return refusal(kBusy, kNoLoop);
  const auto after = number_in(question.http.query("after"));
  if (!after) return refusal(kBadRequest, "the parameter `after` must be a whole number");
  History shown = *kept;
  if (!question.viewer) shown.sessions.clear();
  const auto is_left_out = [&](const auto& row) { return !question.viewer || row.n <= *after; };
  std::erase_if(shown.locks, is_left_out);
  std::erase_if(shown.leases, is_left_out);
  if (shown.locks.empty() && shown.leases.empty()) return json_answer(history_json(shown, *after));
  const auto permitted = page.ask_loop<History>(
      [&page, who = question.viewer->who, history = std::move(shown)](const auto& reply) mutable {
        const Permissions permissions = page.permissions(who);
        for (LockChange& change : history.locks) change.path = permissions.path(change.path);
        if (!permissions.may_use_keys()) history.leases.clear();
        reply(std::move(history));
      });
  return permitted ? json_answer(history_json(*permitted, *after)) : permitted.error();
}

HttpAnswer CellPage::answer_followed(PageClient& page, const Question& question) {
  const uint64_t number = number_in(question.http.query("follow")).value_or(0);
  FollowedWrite followed;
  const Follow::State state = follow_.ask(number, &followed);
  if (state == Follow::State::waits) return following(number);
  if (state == Follow::State::unknown) {
    return refusal(kGone, "this write trace is no longer available: start a new one with POST /v1/follow");
  }
  auto text =
      page.ask_loop<std::string>([&page, who = question.viewer->who, write = followed.write](const auto& reply) {
        reply(page.permissions(who).write_text(write.text, write.subjects));
      });
  if (!text) return text.error();
  followed.write.text = *std::move(text);
  return {.type = "application/x-ndjson", .body = recording_of(followed)};
}

Paths CellPage::paths(PageClient& page) {
  const auto cell = [this](const Question&) {
    const auto look = looks_.get();
    return look == nullptr ? refusal(kBusy, kNoLoop) : json_answer(cell_json(*look));
  };
  return {{"GET", "/v1/cell", Access::anybody, cell},
          {"GET", "/v1/history", Access::anybody,
           [this, &page](const Question& question) { return answer_history(page, question); }},
          {"GET", "/v1/doctor", Access::reader,
           [this, &page](const Question& question) { return findings_.answer(page, question); }},
          {"POST", "/v1/follow", Access::reader, [this](const Question&) { return following(follow_.begin()); }},
          {"GET", "/v1/follow", Access::reader,
           [this, &page](const Question& question) { return answer_followed(page, question); }}};
}

}  // namespace conclave::server
