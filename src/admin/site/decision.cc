#include "admin/site/decision.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <functional>

#include "base/ids.h"
#include "health/four_letter.h"

namespace conclave::cli {
namespace {

bool is_named(const std::vector<int64_t>& numbers, const SiteMember& member) {
  return std::ranges::find(numbers, member.number) != numbers.end();
}

// Of the voters, and during a change of the outgoing ones too.
bool is_quorum(const std::vector<SiteMember>& members, const std::function<bool(const SiteMember&)>& counts) {
  return std::ranges::all_of(std::initializer_list{&SiteMember::voter, &SiteMember::outgoing}, [&](auto votes) {
    const auto all = std::ranges::count_if(members, votes);
    const auto some = std::ranges::count_if(members, [&](const SiteMember& one) { return one.*votes && counts(one); });
    return all == 0 || some > all / 2;
  });
}

bool reports_gap(const SiteMember& member) {
  return member.waiting.cause == wire::admin::Wait::log_gap;
}

// A replica that has lost its disk, or does not know that it is a member, answers but does not vote.
bool takes_part(const SiteMember& member) {
  if (member.local) return !member.lost_disk;
  return member.silence.empty() && (!member.waiting || reports_gap(member));
}

// A witness helps to elect only a full replica that has everything that the witness has discarded.
bool can_elect(const std::vector<SiteMember>& members) {
  return std::ranges::any_of(members, [&](const SiteMember& candidate) {
    if (candidate.witness || !(candidate.voter || candidate.outgoing) || !takes_part(candidate)) return false;
    const uint64_t has = !candidate.end         ? UINT64_MAX
                         : candidate.copies_log ? candidate.end->index
                                                : candidate.committed;
    return is_quorum(members, [&](const SiteMember& one) {
      return takes_part(one) && (!one.witness || (one.log_start <= has && !reports_gap(candidate)));
    });
  });
}

std::string name_and_address(const SiteMember& member) {
  return fmt::format("replica {} ({})", member.number, env::to_string(member.client));
}

Result<> check_lost_numbers(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost) {
  std::vector<int64_t> numbers;
  numbers.reserve(members.size());
  for (const SiteMember& member : members) numbers.push_back(member.number);
  for (const int64_t number : lost) {
    const auto member = std::ranges::find(members, number, &SiteMember::number);
    if (member == members.end()) {
      return fail(ErrorKind::invalid_argument, fmt::format("--lost {}: no such member; the members of the cell are {}",
                                                           number, fmt::join(numbers, ", ")));
    }
    if (member->local) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("--lost {}: that is this replica's ID, and a lost replica cannot recover the cell; run "
                              "the command at the surviving site",
                              number));
    }
  }
  return {};
}

}  // namespace

void take_answer(const Result<std::string>& cell, SiteMember* member) {
  if (!cell) {
    member->silence = cell.error().message;
    return;
  }
  const wire::admin::ReplicaStatus status = health::read_status(*cell);
  const wire::admin::Log log = status.log.value_or(wire::admin::Log());
  member->serves = status.serves && status.role != wire::admin::Role::read_only;
  member->waiting = status.waiting;
  member->lost_disk = member->lost_disk || status.waiting.cause == wire::admin::Wait::lost_disk;
  if (member->witness) member->log_start = log.snapshot;
  if (member->local) return;
  member->identity = status.cell_identity;
  member->committed = log.committed;
  if (status.zxid && status.log) member->end = {.epoch = Zxid(*status.zxid).epoch().value, .index = log.last};
}

Result<> may_go_on(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost) {
  if (auto known = check_lost_numbers(members, lost); !known) return known;
  const auto refuse = [](const std::string& why) { return fail(ErrorKind::unavailable, why); };
  const SiteMember& local = *std::ranges::find_if(members, &SiteMember::local);
  for (const SiteMember& member : members) {
    if (local.identity.empty() || member.identity.empty() || member.identity == local.identity) continue;
    return refuse(fmt::format(
        "{} and this replica have the data of different cells (cell identities {} and {}). Stop the replica that has "
        "the wrong data, add it to --lost, and run the command on a replica that has the right data",
        name_and_address(member), member.identity, local.identity));
  }
  if (const auto serving = std::ranges::find_if(members, &SiteMember::serves); serving != members.end()) {
    return refuse(name_and_address(*serving) +
                  " serves clients, so the cell has a quorum. To remove a member, use conclave member remove");
  }
  if (can_elect(members)) {
    return refuse(
        "this replica and the reachable replicas are a quorum. Start this replica and let the replicas reach each "
        "other: they should elect a master and lose nothing. If they do not, their logs name the reason; conclave "
        "recover is the last resort");
  }
  const SiteMember* longest = &local;
  for (const SiteMember& member : members) {
    if (member.local) continue;
    if (is_named(lost, member)) {
      if (member.silence.empty()) return refuse(name_and_address(member) + " is listed in --lost, but still answers");
    } else if (!member.silence.empty()) {
      return refuse(
          fmt::format("{} does not answer: {}. Start that replica, since it may have the longest log; if the replica "
                      "is permanently lost, add it to --lost",
                      name_and_address(member), member.silence));
    } else if (!member.witness && !member.end) {
      return refuse(name_and_address(member) +
                    " does not report the length of its log: upgrade it to this release, and allow mntr in "
                    "clients.four_letter_words");
    } else if (!member.witness && member.end > longest->end) {
      longest = &member;
    }
  }
  if (longest->local) return {};
  return refuse(
      name_and_address(*longest) +
      " has the longest log: run the command on that replica instead, and have the local replica running when you do");
}

bool lost_could_decide(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost) {
  // What only a witness has of a write does not get into the new cell.
  return is_quorum(members, [&](const SiteMember& one) { return one.witness || one.lost_disk || is_named(lost, one); });
}

}  // namespace conclave::cli
