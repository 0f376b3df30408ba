#include "security/audit/record.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace conclave::audit {
namespace {

// In the order of Operation.
constexpr std::array<std::string_view, kOperations> kNames = {
    "serverStart",    "serverStop",   "create",
    "delete",         "setData",      "setAcl",
    "multiOperation", "reconfig",     "ephemeralZNodeDeletionOnSessionCloseOrExpire",
    "openSession",    "closeSession", "authenticate",
    "acquireLock",    "releaseLock",  "backup",
    "putKey",         "deleteKeys",   "compactKeys",
    "importKeys",     "revokeLease",  "changeUsers",
    "exists",         "getData",      "getAcl",
    "getChildren",    "getKeys",      "watchKeys",
    "open",
};

bool same_letters(std::string_view a, std::string_view b) {
  return std::ranges::equal(
      a, b, [](unsigned char left, unsigned char right) { return std::tolower(left) == std::tolower(right); });
}

}  // namespace

std::string_view to_string(Operation operation) {
  return kNames[static_cast<size_t>(operation)];
}

std::optional<Operation> parse_operation(std::string_view name) {
  const auto found = std::ranges::find_if(kNames, [&](std::string_view known) { return same_letters(known, name); });
  if (found == kNames.end()) return std::nullopt;
  return static_cast<Operation>(found - kNames.begin());
}

}  // namespace conclave::audit
