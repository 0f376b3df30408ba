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

  wire::admin::Change look() {
    auto [state, now] = cell_.progress();
    if (state == wire::admin::Change::none) now.clear();
    if (!now.empty() && now != told_) voice_.tell(now);
    told_ = std::move(now);
    return state;
  }

 private:
  MemberCell& cell_;
  const MemberVoice& voice_;
  std::string told_;
};

// Returns the list when it shows the step, or when the cell has evidently not received the request. Returns nothing
// after the timeout.
std::optional<MemberConfig> wait_for_outcome(const MemberStep& step, uint64_t version, MemberCell& cell,
                                             Progress& progress) {
  constexpr int kIdlePollsMax = 4;
  int idle_polls = 0;
  do {
    const auto config = read_members(cell);
    if (config && shows(*config, step)) return *config;
    const bool is_idle = progress.look() != wire::admin::Change::running && config && config->version == version;
    idle_polls = is_idle ? idle_polls + 1 : 0;
    if (idle_polls == kIdlePollsMax) return *config;
  } while (cell.pause());
  return std::nullopt;
}

Result<MemberConfig> carry_out_step(const MemberStep& step, uint64_t version, MemberCell& cell,
                                    const MemberVoice& voice) {
  Progress progress(cell, voice);
  // The request names the version of the list, so sending it again cannot apply it twice.
  const auto send = [&] { return cell.change(change_of(step, version), [&] { progress.look(); }); };
  auto answer = send();
  while (!answer && (answer.error() == ErrorCode::connection_loss || answer.error() == ErrorCode::session_expired)) {
    voice.tell(
        "the connection was lost, so the outcome of the change is unknown; waiting for it to appear in the member "
        "list");
    const auto config = wait_for_outcome(step, version, cell, progress);
    if (!config) {
      return unavailable(
          "the connection was lost and the member list does not show the change: the change may still be applied, so "
          "check with conclave member list");
    }
    if (shows(*config, step)) return *config;
    voice.tell("the cell has not begun the change; sending it again");
    answer = send();
  }
  if (answer) {
    const auto config = wire::zookeeper::parse_member_config(*answer);
    if (config && shows(*config, step)) return *config;
    return unavailable(
        "the cell accepted the change, but returned an unexpected member list: check it with conclave member list");
  }
  if (answer.error() == ErrorCode::operation_timeout) {
    return unavailable("the request timed out: the change may still be applied, so check with conclave member list");
  }
  const bool adds_witness = std::ranges::any_of(step.joining, &ServerLine::witness);
  if (adds_witness && answer.error() == ErrorCode::unimplemented) {
    return unavailable(
        "cannot add a witness: a member runs a release without witness support, or has not been reached since this "
        "server started");
  }
  // The leader knows best why it gave up, such as that a newcomer is a witness and was not added as one.
  const bool may_know = answer.error() == ErrorCode::bad_arguments && !step.joining.empty();
  const bool has_reason = may_know || answer.error() == ErrorCode::new_config_no_quorum;
  if (auto said = has_reason ? cell.progress() : wire::admin::MemberChange();
      said.state == wire::admin::Change::failed) {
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
