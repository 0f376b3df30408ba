#include "services/etcd/core/report.h"

#include <algorithm>
#include <set>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "services/etcd/core/json_fields.h"
#include "services/etcd/core/wal.h"

namespace conclave::takeover {
namespace {

constexpr uint64_t kFormat = 1;
constexpr std::string_view kExplanation =
    "\nThis file keeps etcd from starting on outdated data, because Conclave has taken this member over.\n"
    "Do not delete it. To return to etcd, run: conclave etcd rollback --data-dir DIRECTORY\n";

nlohmann::json entries_json(const std::vector<Bytes>& entries) {
  auto list = nlohmann::json::array();
  for (const Bytes& entry : entries) list.push_back(to_hex(entry));
  return list;
}

std::vector<Bytes> entries_in(const nlohmann::json& json) {
  std::vector<Bytes> entries;
  for (const nlohmann::json& item : field(json, "entries"))
    entries.push_back(parse_hex_bytes(text_of(item)).value_or(""));
  return entries;
}

// Names and hashes are any bytes.
nlohmann::json passwords_json(const Passwords& passwords) {
  auto list = nlohmann::json::array();
  for (const auto& [user, hash] : passwords) list.push_back({{"user", to_hex(user)}, {"hash", to_hex(hash)}});
  return list;
}

Passwords passwords_in(const nlohmann::json& json) {
  Passwords passwords;
  for (const nlohmann::json& item : field(json, "passwords")) {
    const auto bytes = [&](const char* name) { return parse_hex_bytes(text_of(field(item, name))).value_or(""); };
    passwords.emplace(bytes("user"), bytes("hash"));
  }
  return passwords;
}

nlohmann::json to_json(const Plan& plan) {
  return {{"cluster", plan.cluster},
          {"index", plan.index},
          {"term", plan.term},
          {"digest", plan.digest},
          {"members", to_json(plan.members)},
          {"passwords", passwords_json(plan.passwords)}};
}

// Each member of a cell has a replica number of its own.
std::optional<Members> replicas_from(const nlohmann::json& json) {
  auto members = members_from(json);
  std::set<uint8_t> numbers{0};
  const auto is_new = [&](const Member& member) { return numbers.insert(member.replica).second; };
  return members && std::ranges::all_of(*members, is_new) ? members : std::nullopt;
}

}  // namespace

uint64_t Plan::hash() const {
  return xxh3_64(json_text(to_json(*this))) | 1;
}

std::string encode(const Report& report) {
  nlohmann::json json{{"format", kFormat},
                      {"stage", std::to_underlying(report.stage)},
                      {"cluster", report.cluster},
                      {"member", report.member},
                      {"members", to_json(report.members)},
                      {"plan", report.plan},
                      {"serves", report.serves},
                      {"isRolledBack", report.is_rolled_back},
                      {"quotaBytes", report.room.quota_bytes},
                      {"freeBytes", report.room.free_bytes},
                      {"walFreeBytes", report.room.wal_free_bytes},
                      {"nonce", report.nonce},
                      {"term", report.term},
                      {"committed", report.committed},
                      {"applied", report.applied},
                      {"lastMemberChange", report.last_member_change},
                      {"endsOfTerms", report.ends_of_terms},
                      {"blocker", report.blocker},
                      {"round", report.round},
                      {"passwords", passwords_json(report.passwords)},
                      {"entries", entries_json(report.entries)},
                      {"obstacle", report.obstacle}};
  if (report.digest) json["digest"] = *report.digest;
  return json_text(json);
}

std::optional<Report> decode_report(BytesView text) {
  const nlohmann::json json = parse_json(text);
  const auto number = [&](const char* name) { return number_of(field(json, name)); };
  if (number("format") != kFormat || number("stage") > std::to_underlying(Stage::cell)) return std::nullopt;
  const auto stage = static_cast<Stage>(number("stage"));
  auto members = stage == Stage::cell ? replicas_from(field(json, "members")) : members_from(field(json, "members"));
  if (!members) return std::nullopt;
  Report report{.stage = stage,
                .cluster = number("cluster"),
                .member = number("member"),
                .members = *std::move(members),
                .plan = number("plan"),
                .serves = field(json, "serves") == true,
                .is_rolled_back = field(json, "isRolledBack") == true,
                .room = {number("quotaBytes"), number("freeBytes"), number("walFreeBytes")},
                .nonce = number("nonce"),
                .term = number("term"),
                .committed = number("committed"),
                .applied = number("applied"),
                .last_member_change = number("lastMemberChange"),
                .blocker = text_of(field(json, "blocker")),
                .round = number("round"),
                .passwords = passwords_in(json),
                .entries = entries_in(json),
                .obstacle = text_of(field(json, "obstacle"))};
  for (const nlohmann::json& end : field(json, "endsOfTerms")) {
    if (end.is_array() && end.size() == 2) report.ends_of_terms[number_of(end[0])] = number_of(end[1]);
  }
  if (json.contains("digest")) report.digest = number("digest");
  return report;
}

Bytes encode(const Record& record) {
  nlohmann::json json{
      {"format", kFormat},       {"isCell", record.is_cell},           {"cluster", record.cluster},
      {"member", record.member}, {"members", to_json(record.members)}, {"hasFirstState", record.has_first_state}};
  if (!record.entries.empty()) json["entries"] = entries_json(record.entries);
  if (record.plan) json["plan"] = to_json(*record.plan);
  return write_fence(std::string(kExplanation) + json_text(json) + '\n');
}

std::optional<Record> decode_record(BytesView file) {
  const BytesView text = read_fence(file).value_or("");
  const nlohmann::json json = parse_json(text.substr(std::min(text.find('{'), text.size())));
  auto members = replicas_from(field(json, "members"));
  const uint64_t self = number_of(field(json, "member"));
  if (number_of(field(json, "format")) != kFormat || !members || find(*members, self) == nullptr) return std::nullopt;
  Record record{.is_cell = field(json, "isCell") == true,
                .cluster = number_of(field(json, "cluster")),
                .member = self,
                .members = *std::move(members),
                .has_first_state = field(json, "hasFirstState") == true,
                .entries = entries_in(json)};
  const nlohmann::json& plan = field(json, "plan");
  if (plan.is_null()) return record.is_cell && !record.has_first_state ? std::optional(record) : std::nullopt;
  auto founders = replicas_from(field(plan, "members"));
  if (!founders || find(*founders, self) == nullptr) return std::nullopt;
  record.plan = Plan{.cluster = number_of(field(plan, "cluster")),
                     .index = number_of(field(plan, "index")),
                     .term = number_of(field(plan, "term")),
                     .digest = number_of(field(plan, "digest")),
                     .members = *std::move(founders),
                     .passwords = passwords_in(plan)};
  return record;
}

}  // namespace conclave::takeover
