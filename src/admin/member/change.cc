#include "admin/member/change.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "admin/shell/members.h"

namespace conclave::cli {
namespace {

using client::ErrorCode;

std::unexpected<Error> unavailable(std::string why) {
  return fail(ErrorKind::unavailable, std::move(why));
}

// Tells what the leader says whenever that is something else than before.
class Progress {
 public:
  Progress(MemberCell& cell, const MemberVoice& voice) : cell_(cell), voice_(voice) {}

  void look() {
    auto [state, now] = cell_.progress();
    if (state == wire::admin::Change::none) now.clear();
    if (!now.empty() && now != told_) voice_.tell(now);
    told_ = std::move(now);
  }

 private:
  MemberCell& cell_;
  const MemberVoice& voice_;
  std::string told_;
};

// The list once it shows the step; nothing: the time was over before.
std::optional<MemberConfig> wait_until_shown(const MemberStep& step, MemberCell& cell, Progress& progress) {
  do {
    const auto config = read_members(cell);
    if (config && shows(*config, step)) return *config;
    progress.look();
  } while (cell.pause());
  return std::nullopt;
}

Result<MemberConfig> carry_out_step(const MemberStep& step, uint64_t version, MemberCell& cell,
                                    const MemberVoice& voice) {
  Progress progress(cell, voice);
  const auto answer = cell.change(change_of(step, version), [&] { progress.look(); });
  if (answer) {
    const auto config = wire::zookeeper::parse_member_config(*answer);
    if (config && shows(*config, step)) return *config;
    return unavailable(
        "the cell accepted the change, but returned an unexpected member list: check it with conclave member list");
  }
  switch (answer.error()) {
    case ErrorCode::connection_loss:
    case ErrorCode::session_expired:
      voice.tell(
          "the connection was lost, so the outcome of the change is unknown; waiting for it to appear in the member "
          "list");
      if (const auto config = wait_until_shown(step, cell, progress)) return *config;
      return unavailable(
          "the connection was lost and the member list does not show the change: the change may still be applied, so "
          "check with conclave member list");
    case ErrorCode::operation_timeout:
      return unavailable("the request timed out: the change may still be applied, so check with conclave member list");
    default:
      break;
  }
  const bool adds_witness = std::ranges::any_of(step.joining, &ServerLine::witness);
  if (adds_witness && answer.error() == ErrorCode::unimplemented) {
    return unavailable(
        "cannot add a witness: a member runs a release without witness support, or has not been reached since this "
        "server started");
  }
  // The leader knows best why it gave up, such as that a newcomer is a witness and was not added as one.
  const bool may_know = answer.error() == ErrorCode::bad_arguments && !step.joining.empty();
  if (auto said = may_know ? cell.progress() : wire::admin::MemberChange(); said.state == wire::admin::Change::failed) {
    return unavailable(std::move(said.text));
  }
  return unavailable(std::string(reconfig_error_text(answer.error())) +
                     (may_know ? " (a finalized cell also refuses a replica of an older release)" : ""));
}

}  // namespace

Result<MemberConfig> read_members(MemberCell& cell) {
  const auto text = cell.read();
  if (!text && text.error() == ErrorCode::operation_timeout) {
    return unavailable("the cell did not answer in time: check with conclave status that the cell has a master");
  }
  if (!text) return unavailable(fmt::format("{}: {}", kMemberConfigPath, reconfig_error_text(text.error())));
  if (text->empty()) return unavailable("the server has no list of members: it is not part of a cell");
  auto config = wire::zookeeper::parse_member_config(*text);
  if (!config) return fail(config.error().kind, fmt::format("{}: {}", kMemberConfigPath, config.error().message));
  return config;
}

Result<MemberConfig> carry_out(const MemberPlan& plan, const MemberConfig& before, MemberCell& cell,
                               const MemberVoice& voice) {
  if (!plan.note.empty()) voice.say(plan.note);
  MemberConfig now = before;
  for (size_t i = 0; i < plan.steps.size(); ++i) {
    const MemberStep& step = plan.steps[i];
    auto config = carry_out_step(step, now.version, cell, voice);
    if (!config && i == 0) return std::unexpected(config.error());
    if (!config) {
      std::string lines;
      for (const ServerLine& server : step.joining) lines += fmt::format(" '{}'", format_server_line(server));
      return fail(config.error().kind,
                  fmt::format("{}; to complete the change, run: conclave member add{}", config.error().message, lines));
    }
    now = *std::move(config);
    voice.say(fmt::format("{}; version {:x}", step.done, now.version));
  }
  return now;
}

}  // namespace conclave::cli
