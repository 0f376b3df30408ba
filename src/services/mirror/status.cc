#include <algorithm>
#include <fmt/format.h>

#include "admin/subtree/read_tree.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "services/mirror/listing.h"
#include "services/mirror/mirror.h"

namespace conclave::cli {
namespace {

constexpr Duration kAcceptTimeout = Duration::seconds(30);

// Errors: not_found, if there is none; those of read_tree().
Result<std::vector<ListedMirror>> read_mirrors(const SubtreeServers& target, const std::string& path) {
  const auto tree = read_tree(target, {.subtrees = {std::string(mirror::kDirectory)}});
  if (!tree) return std::unexpected(tree.error());
  std::vector<ListedMirror> mirrors = list_mirrors(tree->nodes);
  if (mirrors.empty())
    return fail(ErrorKind::not_found,
                "this cell has no mirror that copies data into it; --servers must point to the target cell");
  std::string others;
  for (const ListedMirror& one : mirrors) others += " " + one.path;
  std::erase_if(mirrors, [&](const ListedMirror& one) { return !path.empty() && one.path != path; });
  if (mirrors.empty())
    return fail(ErrorKind::not_found,
                fmt::format("{} is not the destination of a mirror; the destinations are:{}", path, others));
  return mirrors;
}

int exit_code_of(const Error& error) {
  return error.kind == ErrorKind::unavailable ? kMirrorNoAnswer : kMirrorFailed;
}

// Whether the record stops saying that the mirror is held before the time is over.
bool await_release(SubtreeSession& session, const std::string& path) {
  bool is_over = false;
  const env::TimerId timer = session.executor().schedule(kAcceptTimeout, [&] {
    is_over = true;
    session.stop();
  });
  bool is_held = true;
  while (is_held && !is_over && !session.interrupted()) {
    const auto has_changed = std::make_shared<bool>(false);
    const auto watch = [&session, has_changed](const client::WatchEvent&) {
      *has_changed = true;
      session.stop();
    };
    const auto node = session.wait<client::NodeData>(
        [&](auto done) { session.client().get(mirror::record_path(path), watch, std::move(done)); });
    const auto record = mirror::parse_record(node ? node->data : "");
    if (!record) break;
    is_held = record->trouble.kind == mirror::Trouble::Kind::held;
    while (is_held && !*has_changed && !is_over && !session.interrupted()) session.run();
  }
  session.executor().cancel(timer);
  return !is_held;
}

}  // namespace

int show_mirrors(const SubtreeServers& target, const std::string& path, bool json) {
  const auto mirrors = read_mirrors(target, path);
  if (!mirrors) return refuse(mirrors.error().message, exit_code_of(mirrors.error()));
  print_text(stdout, json ? mirrors_json(*mirrors) : mirrors_text(*mirrors));
  const bool all_follow =
      std::ranges::all_of(*mirrors, [](const ListedMirror& one) { return one.state() == "following"; });
  return all_follow ? kMirrorDone : kMirrorFailed;
}

// The acceptance is an ephemeral node, so that none is left for a later hold.
int accept_mirror(SubtreeServers target, const std::string& path) {
  if (target.auth.empty()) target.auth.emplace_back(mirror::kCommonIdentity);
  const auto mirrors = read_mirrors(target, path);
  if (!mirrors) return refuse(mirrors.error().message, exit_code_of(mirrors.error()));
  const ListedMirror& held = mirrors->front();
  if (held.state() != "held") {
    return refuse(
        fmt::format("the mirror into {} is not waiting for `mirror accept`: its state is {}", path, held.state()),
        kMirrorFailed);
  }
  const auto session = SubtreeSession::open(target);
  if (!session) return refuse(session.error().message, exit_code_of(session.error()));
  const auto made = (*session)->wait<client::Created>([&](auto done) {
    (*session)->client().create(mirror::accepted_path(path), "", {.mode = client::CreateMode::ephemeral},
                                std::move(done));
  });
  if (!made) {
    const bool is_refused = made.error() == client::ErrorCode::no_auth;
    return refuse(is_refused ? "permission denied: give --auth with the same credentials that the mirror process uses"
                             : to_string(made.error()),
                  kMirrorFailed);
  }
  if (!await_release(**session, path)) {
    return refuse("the mirror has not resumed; check the log of the mirror process, and run `conclave mirror status`",
                  kMirrorFailed);
  }
  print_note("accepted: {}\n", held.record.trouble.reason);
  print_json_result(JsonObject().text("path", path).text("accepted", held.record.trouble.reason));
  return kMirrorDone;
}

}  // namespace conclave::cli
