// What `conclave group` prints, for people and as JSON. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "group/view.h"

namespace conclave::cli {

// A group as its file has it. Nothing that is printed tells the key.
struct ListedGroup {
  std::string name;
  int64_t modified_ms = 0;  // when the view began
  uint64_t generation = 0;  // of the file's contents
  group::View view;
};

std::string groups_text(const std::vector<ListedGroup>& groups);
std::string groups_json(const std::vector<ListedGroup>& groups);
std::string group_text(const ListedGroup& one);
std::string group_json(const ListedGroup& one);

// What there is at the address of a member.
enum class Presence {
  ended,   // its process has ended, or another one has its place
  silent,  // no answer: it has ended, or cannot be reached
  lives,
  elsewhere,  // it has a loopback address, and may be on another machine
};
struct FoundMember {
  group::Identity who;
  Presence presence = Presence::silent;
  bool is_local = false;  // it ran on this machine, so its address means the same here
};
// A line for each, with what was found.
std::string presence_text(const std::vector<FoundMember>& members);

}  // namespace conclave::cli
