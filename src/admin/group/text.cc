#include "admin/group/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/chubby/text.h"
#include "base/codec/escape.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"

namespace conclave::cli {
namespace {

// A member's name and address may hold anything, and stand in a line.
std::string words(const group::Identity& who) {
  const std::string address = escape_line(who.address);
  return who.name.empty() ? address : fmt::format("{} at {}", escape_line(who.name), address);
}

std::string member_json(const group::Listed& listed) {
  return fmt::format(R"({{"id":"{:016x}",{},{},"since_view":{}}})", listed.who.id.value,
                     json_data("name", listed.who.name), json_data("address", listed.who.address), listed.since);
}

std::string_view words(Presence presence) {
  switch (presence) {
    case Presence::ended:
      return "has ended";
    case Presence::silent:
      return "no answer: it has ended, or cannot be reached from here";
    case Presence::elsewhere:
      return "has ended, unless the member runs on another machine: its loopback address cannot be checked from this "
             "machine";
    case Presence::lives:
      break;
  }
  return "lives";
}

}  // namespace

std::string groups_text(const std::vector<ListedGroup>& groups) {
  std::vector<std::vector<std::string>> rows = {{"GROUP", "VIEW", "SINCE", "MEMBERS"}};
  for (const ListedGroup& one : groups) {
    rows.push_back({escape_line(one.name), std::to_string(one.view.number), utc(one.modified_ms),
                    std::to_string(one.view.members.size())});
  }
  return columns_text(rows);
}

std::string groups_json(const std::vector<ListedGroup>& groups) {
  std::vector<std::string> out;
  out.reserve(groups.size());
  for (const ListedGroup& one : groups) out.push_back(group_json(one));
  return fmt::format("[{}]\n", fmt::join(out, ",\n "));
}

std::string group_text(const ListedGroup& one) {
  std::string out =
      fmt::format("group   {}\nview    {}\nsince   {}\n", escape_line(one.name), one.view.number, utc(one.modified_ms));
  for (const group::Listed& listed : one.view.members) {
    out += fmt::format("member  {}, since view {}\n", words(listed.who), listed.since);
  }
  if (one.view.members.empty()) out += "member  none: all have left\n";
  return out;
}

std::string group_json(const ListedGroup& one) {
  std::vector<std::string> members;
  members.reserve(one.view.members.size());
  for (const group::Listed& listed : one.view.members) members.push_back(member_json(listed));
  return fmt::format(R"({{{},"view":{},"since":"{}","members":[{}]}})", json_data("group", one.name), one.view.number,
                     utc(one.modified_ms), fmt::join(members, ","));
}

std::string presence_text(const std::vector<FoundMember>& members) {
  std::string out;
  for (const FoundMember& one : members) out += fmt::format("  {}: {}\n", words(one.who), words(one.presence));
  return out;
}

}  // namespace conclave::cli
