#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <functional>
#include <utility>

#include "admin/member/arguments.h"
#include "admin/member/can_stop.h"
#include "admin/member/run.h"
#include "admin/member/transfer.h"
#include "admin/session/ask.h"
#include "base/server_number.h"
#include "cli/command/command_line.h"
#include "state/txn/cell_record.h"

namespace conclave::cli {
namespace {

struct MemberArguments : ConnectionArguments {
  bool observer = false;
  bool witness = false;
  std::string spec;
  std::string id;
  std::vector<std::string> ids;  // of remove
};

using Arguments = MemberArguments*;
using wire::admin::Mark;

// What stands in the arguments is read before the cell is asked: a mistake in it is one of usage.
Result<std::vector<int64_t>> read_ids(const MemberArguments& arguments) {
  auto ids = wire::zookeeper::parse_server_ids(fmt::format("{}", fmt::join(arguments.ids, ",")));
  if (ids && ids->empty()) return fail(ErrorKind::invalid_argument, "give at least one member ID");
  return ids;
}

Result<int64_t> read_id(const MemberArguments& arguments) {
  const auto ids = wire::zookeeper::parse_server_ids(arguments.id);
  if (!ids) return std::unexpected(ids.error());
  if (ids->size() != 1) return fail(ErrorKind::invalid_argument, "give exactly one member ID");
  return ids->front();
}

Result<MemberSpec> read_spec(const MemberArguments& arguments) {
  auto spec = parse_member_spec(arguments.spec);
  if (!spec || !(arguments.observer || arguments.witness)) return spec;
  ServerLine& server = spec->server;
  if (spec->role_given && (server.observer != arguments.observer || server.witness != arguments.witness)) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("{} contradicts the role \"{}\"", arguments.witness ? "--witness" : "--observer",
                            server.observer || server.witness ? role_of(server) : "participant"));
  }
  server.observer = arguments.observer;
  server.witness = arguments.witness;
  spec->role_given = true;
  return spec;
}

int run_list(const MemberArguments& arguments) {
  const auto options = read_options(arguments);
  return options ? list_members(*options, invocation().json) : refuse(options.error());
}

int run_transfer(const MemberArguments& arguments) {
  const auto options = read_options(arguments);
  if (!options) return refuse(options.error());
  const auto id = read_id(arguments);
  return id ? exit_status(transfer_mastership(*options, *id)) : refuse(id.error());
}

int run_can_stop(const MemberArguments& arguments) {
  const auto options = read_options(arguments);
  if (!options) return refuse(options.error());
  const auto id = read_id(arguments);
  return id ? exit_status(check_can_stop(*options, *id)) : refuse(id.error());
}

using MakePlan = std::function<Result<MemberPlan>(const MemberConfig&)>;

int run_change(const MemberArguments& arguments, const Result<MakePlan>& plan) {
  const auto options = read_options(arguments);
  if (!options) return refuse(options.error());
  if (!plan) return refuse(plan.error());
  return change_members(*options, invocation().json, *plan);
}

Result<MakePlan> add_plan(const MemberArguments& arguments) {
  auto spec = read_spec(arguments);
  if (!spec) return std::unexpected(spec.error());
  return [spec = *std::move(spec)](const MemberConfig& config) { return plan_add(config, spec); };
}

Result<MakePlan> remove_plan(const MemberArguments& arguments) {
  auto ids = read_ids(arguments);
  if (!ids) return std::unexpected(ids.error());
  return [ids = *std::move(ids)](const MemberConfig& config) { return plan_remove(config, ids); };
}

Result<MakePlan> promote_plan(const MemberArguments& arguments) {
  const auto id = read_id(arguments);
  if (!id) return std::unexpected(id.error());
  return [id = *id](const MemberConfig& config) { return plan_promote(config, id); };
}

// Returns nothing if no replica could be asked.
std::optional<Mark> mark_of(const MemberOptions& options, int64_t id) {
  const CellReport cell =
      ask_replicas(options.servers, options.tls, Duration::seconds(2), options.auth).value_or(CellReport());
  const auto applied = [](const ReplicaReport& one) {
    return one.serves() && one.status.log ? std::optional(one.status.log->applied) : std::nullopt;
  };
  const auto newest = std::ranges::max_element(cell.replicas, {}, applied);
  if (newest == cell.replicas.end() || !applied(*newest)) return std::nullopt;
  const wire::admin::Member* const member = newest->status.find(id);
  return member == nullptr ? Mark::none : member->mark;
}

Result<> mark_as_spare(const MemberOptions& options, int64_t id) {
  MemberSession session(options);
  const state::CellChange change{.marks = {{replica_id_of(id), state::Mark::spare}}};
  if (session.open() && session.change_cell(encode(change))) return {};
  return fail(ErrorKind::unavailable,
              fmt::format("replica {0} is a member, but not a spare yet: run `conclave repair mark {0} spare`", id));
}

// A member that keeps its ID is removed first, so the master would notice a wrong role too late.
Result<> check_role(const MemberOptions& options, const ServerLine& server) {
  const std::vector<env::Address> address = addresses_to_ask({.servers = {server}}, options);
  const CellReport cell = ask_replicas(address, options.tls, Duration::seconds(2), options.auth).value_or(CellReport());
  const ReplicaReport* const running = cell.find(server.id);
  if (running == nullptr || running->is_witness() == server.witness) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("{} runs as {}, but would be added as {}. Nothing was changed: give its role in the command, "
                          "or correct its configuration",
                          running->name(), server.witness ? "a full replica" : "a witness",
                          server.witness ? "a witness" : "a full replica"));
}

// Unless a role is given, the new member inherits the old one's role. A learner counts as a voter.
int run_replace(const MemberArguments& arguments) {
  const auto options = read_options(arguments);
  if (!options) return refuse(options.error());
  const auto old_id = read_id(arguments);
  if (!old_id) return refuse(old_id.error());
  auto spec = read_spec(arguments);
  if (!spec) return refuse(spec.error());
  const auto mark = spec->role_given ? Mark::none : mark_of(*options, *old_id);
  bool was_observer = false;
  const int code = change_members(*options, invocation().json, [&](const MemberConfig& config) {
    const auto old = std::ranges::find(config.servers, *old_id, &ServerLine::id);
    was_observer = old != config.servers.end() && old->observer && !old->witness;
    spec->role_given |= mark == Mark::learner && old != config.servers.end() && !old->witness;
    auto plan = plan_replace(config, *old_id, *spec);
    if (!plan || spec->server.id != *old_id) return plan;
    const auto has_role = check_role(*options, plan->steps.back().joining.front());
    return has_role ? plan : std::unexpected(has_role.error());
  });
  if (code == 0 && was_observer && !mark) {
    fmt::print(
        stderr,
        "warning: replica {0} is an ordinary observer, because no replica answered mntr with the marks of automatic "
        "repair. If it replaces a spare or a learner, run `conclave repair mark {0} spare` or `learner`\n",
        spec->server.id);
  }
  if (code != 0 || mark != Mark::spare) return code;
  const auto marked = mark_as_spare(*options, spec->server.id);
  if (marked && !invocation().json) print_note("{} is a spare\n", spec->server.id);
  return exit_status(marked);
}

std::pair<CommandLine*, Arguments> add_part(CommandLine* parent, const char* name, const char* help) {
  CommandLine* part = parent->add_subcommand(name, help);
  auto* arguments = part->make<MemberArguments>();
  add_connection_options(part, arguments, Duration::seconds(600), "10m");
  return {part, arguments};
}

void add_change(CommandLine* part, Arguments arguments, Result<MakePlan> (*plan)(const MemberArguments&)) {
  part->run = [=] { return run_change(*arguments, plan(*arguments)); };
}

constexpr char kSpecHelp[] = "ID=HOST:PEER[:ELECTION];[HOST:]CLIENT, in quotes";

}  // namespace

void declare_member(CommandLine* command) {
  command->footer =
      "docs/operate/membership.md explains how to add and replace a replica. Exit codes: 0 done; 1 failed; 2 bad "
      "arguments.";

  const auto [list, list_arguments] = add_part(command, "list", "list the members with their state");
  list->run = [=, arguments = list_arguments] { return run_list(*arguments); };

  const auto [add, add_arguments] = add_part(command, "add", "add a running replica to the cell");
  add->add_option("member", add_arguments->spec, kSpecHelp)->required()->value_name("MEMBER");
  add->add_flag("--observer", add_arguments->observer, "add the replica as a non-voting observer");
  add->add_flag("--witness", add_arguments->witness, "add a witness, which votes but stores only recent log entries")
      ->excludes(add->find("--observer"));
  add->example = "'4=10.0.0.4:2888;2181' --auth digest:super:PASSWORD";
  add_change(add, add_arguments, add_plan);

  const auto [remove, remove_arguments] = add_part(command, "remove", "remove members");
  remove->add_option("ids", remove_arguments->ids, "IDs of the members to remove")->required()->value_name("ID");
  remove->example = "4 --auth digest:super:PASSWORD";
  add_change(remove, remove_arguments, remove_plan);

  const auto [promote, promote_arguments] = add_part(command, "promote", "promote an observer to a voting member");
  promote->add_option("id", promote_arguments->id, "ID of the observer")->required()->value_name("ID");
  promote->example = "4 --auth digest:super:PASSWORD";
  add_change(promote, promote_arguments, promote_plan);

  const auto [replace, replace_arguments] =
      add_part(command, "replace", "remove a member and add another one in its place");
  replace->add_option("old", replace_arguments->id, "ID of the member to remove")->required()->value_name("ID");
  replace->add_option("new", replace_arguments->spec, kSpecHelp)->required()->value_name("MEMBER");
  replace->add_flag("--observer", replace_arguments->observer, "add the replica as a non-voting observer");
  replace
      ->add_flag("--witness", replace_arguments->witness,
                 "add a witness, which votes but stores only recent log entries")
      ->excludes(replace->find("--observer"));
  replace->example = "3 '4=10.0.0.4:2888;2181' --auth digest:super:PASSWORD";
  replace->run = [arguments = replace_arguments] { return run_replace(*arguments); };

  const auto [transfer, transfer_arguments] =
      add_part(command, "transfer", "transfer the mastership to another voting member");
  transfer->add_option("id", transfer_arguments->id, "ID of the new master")->required()->value_name("ID");
  transfer->footer = "The command stops retrying after 30 s, even with a longer --timeout.";
  transfer->example = "2 --auth digest:super:PASSWORD";
  transfer->run = [arguments = transfer_arguments] { return run_transfer(*arguments); };

  CommandLine* const can_stop =
      command->add_subcommand("can-stop", "check that the cell keeps its quorum without a member");
  auto* const can_stop_arguments = can_stop->make<MemberArguments>();
  add_connection_options(can_stop, can_stop_arguments, Duration::seconds(5), "5s");
  can_stop->add_option("id", can_stop_arguments->id, "ID of the member to stop")->required()->value_name("ID");
  can_stop->footer =
      "The command retries until --timeout, unless the ID is unknown. Exit codes: 0 the member can be stopped; "
      "1 it cannot, or that is unknown; 2 bad arguments.";
  can_stop->example = "2 --timeout 5m";
  can_stop->run = [=] { return run_can_stop(*can_stop_arguments); };
}

}  // namespace conclave::cli
