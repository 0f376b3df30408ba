#include "sim/recording/engine_words.h"

#include <algorithm>
#include <array>

#include "base/printing/printable.h"
#include "consensus/api/membership.h"
#include "state/txn/batch.h"
#include "state/txn/text.h"

namespace conclave::sim {
namespace {

using consensus::Role;
using recording::Look;

constexpr size_t kTextMax = 240;
constexpr size_t kEntryMax = 80;

std::string shortened(std::string text, size_t bytes_max) {
  if (text.size() > bytes_max) text.replace(bytes_max, std::string::npos, " ...");
  return text;
}

bool is_refusal(std::string_view type, std::string_view text) {
  constexpr std::array<std::string_view, 5> kTypes = {"Nack", "Conflict", "Mismatch", "HigherTerm", "HigherEpoch"};
  return std::ranges::find(kTypes, type) != kTypes.end() || field(text, "granted") == "no";
}

}  // namespace

void name_engine(consensus::EngineKind engine, recording::Recording& recording) {
  recording.set("engine", std::string(consensus::row_of(engine).title));
  recording.set("round", consensus::keeps_primary_order(engine) ? "epoch"
                         : consensus::copies_a_log(engine)      ? "term"
                                                                : "");
}

recording::State state_of(consensus::EngineKind engine, const consensus::RoleChange& role) {
  recording::State state{.is = "follower", .ballot = role.ballot ? to_string(role.ballot) : "", .why = role.reason};
  switch (role.role) {
    case Role::follower:
      break;
    case Role::observer:
      state.is = "observer";
      break;
    case Role::candidate:
      state.is = "candidate", state.look = Look::seek;
      break;
    case Role::synchronising:
      state.is = "synchronising", state.look = Look::join;
      break;
    case Role::master:
      state.is = "master", state.look = Look::lead;
      break;
  }
  if (!consensus::copies_a_log(engine)) return state;
  constexpr std::string_view kMaster = "master";
  for (std::string* const text : {&state.is, &state.why}) {
    if (const size_t at = text->find(kMaster); at != std::string::npos) text->replace(at, kMaster.size(), "leader");
  }
  return state;
}

std::string entry_text(const consensus::Entry& entry) {
  if (entry.kind == consensus::EntryKind::noop) return "no-op";
  if (entry.kind == consensus::EntryKind::membership) {
    const auto decoded = consensus::decode_membership(entry.payload.view());
    if (!decoded) return "members";
    std::string text = "voters";
    for (const ReplicaId id : decoded->membership.voters()) text += " " + to_string(id);
    return text;
  }
  const auto all = state::decode_transactions(entry.payload.view());
  if (!all) return shortened(printable(entry.payload.view()), kEntryMax);
  return shortened(state::facts_text(all->front()) + (all->size() > 1 ? " and more" : ""), kEntryMax);
}

std::string_view field(std::string_view text, std::string_view name) {
  for (size_t at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
    const size_t begin = at + name.size();
    if (at == 0 || text[at - 1] != ' ' || begin >= text.size() || text[begin] != '=') continue;
    return text.substr(begin + 1, text.find(' ', begin) - begin - 1);
  }
  return {};
}

recording::Message message_of(consensus::EngineKind engine, ReplicaId from, ReplicaId to,
                              const consensus::Message& message) {
  consensus::Message readable = message;  // transactions as words, not as bytes
  for (consensus::Entry& entry : readable.entries) {
    if (entry.kind == consensus::EntryKind::transaction) entry.payload = Blob(entry_text(entry));
  }
  std::string_view type = consensus::type_name(engine, message.type);
  std::string text = shortened(consensus::describe(engine, readable), kTextMax);
  // Raft sends a pre-vote as a RequestVote with a flag. It is shown under the names that Paxos uses.
  if (field(text, "pre") == "yes") type = field(text, "granted").empty() ? "PreVote" : "PreVoteReply";
  std::string ballot(field(text, "ballot"));
  const bool refuses = is_refusal(type, text);
  return {.from = to_string(from),
          .to = to_string(to),
          .type = std::string(type),
          .text = std::move(text),
          .ballot = std::move(ballot),
          .refusal = refuses};
}

}  // namespace conclave::sim
