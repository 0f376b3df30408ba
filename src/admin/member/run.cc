#include "admin/member/run.h"

#include <algorithm>
#include <fmt/format.h>
#include <stdio.h>
#include <string>
#include <vector>

#include "admin/member/change.h"
#include "admin/member/list.h"
#include "admin/session/ask.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"

namespace conclave::cli {
namespace {

constexpr Duration kWordPatience = Duration::seconds(2);  // as `conclave status`

// The list of members; the session knows their addresses then.
Result<MemberConfig> begin(const MemberOptions& options, MemberSession* session) {
  if (const auto opened = session->open(); !opened) return std::unexpected(opened.error());
  auto config = read_members(*session);
  if (config) session->know(addresses_to_ask(*config, options));
  return config;
}

}  // namespace

int list_members(const MemberOptions& options, bool json) {
  MemberSession session(options);
  auto config = begin(options, &session);
  if (!config) return refuse(config.error(), kExitFailed);
  auto cell = ask_replicas(session.servers(), options.tls, std::min(options.timeout, kWordPatience), options.auth);
  if (!cell) return refuse(cell.error(), kExitFailed);
  // The list is told by the addresses that stand in it.
  const auto listed = client_addresses_of(*config), asked = addresses_to_ask(*config, options);
  for (ReplicaReport& replica : cell->replicas) {
    const auto at = std::ranges::find(asked, replica.address);
    if (at != asked.end()) replica.address = listed[static_cast<size_t>(at - asked.begin())];
  }
  const MemberList list{.config = *std::move(config), .cell = *std::move(cell)};
  print_text(stdout, json ? members_json(list) : members_text(list));
  return 0;
}

int change_members(const MemberOptions& options, bool json,
                   const std::function<Result<MemberPlan>(const MemberConfig&)>& plan) {
  MemberSession session(options);
  const auto config = begin(options, &session);
  if (!config) return refuse(config.error(), kExitFailed);
  const auto steps = plan(*config);
  if (!steps) return refuse(steps.error(), kExitFailed);
  const auto print_to = [](FILE* file) {
    return [file](std::string_view line) {
      fmt::print(file, "{}\n", line);
      fflush(file);
    };
  };
  std::vector<std::string> done;
  MemberVoice voice{.say = print_to(stdout), .tell = print_to(stderr)};
  if (json) voice.say = [&](std::string_view line) { done.emplace_back(line); };
  const auto now = carry_out(*steps, *config, session, voice);
  if (!now) {
    for (const std::string& line : done) voice.tell(line);
    return refuse(now.error(), kExitFailed);
  }
  if (json) print_text(stdout, change_json(done, *now));
  return 0;
}

}  // namespace conclave::cli
