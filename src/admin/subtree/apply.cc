#include "admin/subtree/apply.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "admin/backup/progress.h"
#include "admin/subtree/read_tree.h"
#include "base/printing/printable.h"

namespace conclave::cli {
namespace {

using enum client::ErrorCode;

constexpr size_t kAclsTogether = 500;

std::string words_of(client::ErrorCode error) {
  switch (error) {
    case no_auth:
      return "permission denied; give other credentials with --auth, for example those of the super user";
    case invalid_acl:
      return "the cell rejected the node's ACL as invalid";
    case unimplemented:
      return "the server does not support nodes with a time to live (extendedTypesEnabled)";
    case node_exists:
    case no_node:
    case bad_version:
    case not_empty:
      return "another client changed the node during the import";
    default:
      return std::string(wire::zookeeper::to_string(error));
  }
}

Applied failed(client::ErrorCode error, std::string_view path, size_t steps) {
  const bool changed = error == node_exists || error == no_node || error == bad_version || error == not_empty;
  return {.end = is_lost(error) || changed ? Applied::End::again : Applied::End::refused,
          .why = (path.empty() ? "" : printable(path) + ": ") + words_of(error),
          .steps = steps};
}

// Lists of rights [from, to), all at once. The first one that was refused.
std::pair<client::ErrorCode, size_t> set_acls(SubtreeSession& session, const std::vector<AclChange>& acls, size_t from,
                                              size_t to) {
  size_t left = to - from;
  std::pair<client::ErrorCode, size_t> first = {ok, to};
  for (size_t i = from; i < to; ++i) {
    session.client().set_acl(acls[i].path, *acls[i].acl, client::kAnyVersion,
                             [&, i](const client::Outcome<client::Stat>& set) {
                               if (!set && first.first == ok) first = {set.error(), i};
                               if (--left == 0) session.stop();
                             });
  }
  while (left > 0) session.run();
  return first;
}

}  // namespace

Applied apply(SubtreeSession& session, const std::vector<AclChange>& acls,
              const std::vector<ImportSteps>& transactions) {
  size_t total = acls.size();
  for (const auto& transaction : transactions) total += transaction.size();
  ProgressLines progress("written");
  Applied out;
  const auto interrupted = [&] {
    if (session.interrupted()) out.end = Applied::End::interrupted;
    return session.interrupted();
  };
  while (out.steps < acls.size()) {
    if (interrupted()) return out;
    const size_t to = std::min(out.steps + kAclsTogether, acls.size());
    const auto [error, at] = set_acls(session, acls, out.steps, to);
    if (error != ok) return failed(error, acls[at].path, out.steps);
    out.steps = to;
    progress(out.steps, total);
  }
  for (const auto& transaction : transactions) {
    if (interrupted()) return out;
    const std::vector<client::Operation> operations = operations_of(transaction);
    const auto outcome =
        session.wait<client::MultiOutcome>([&](auto done) { session.client().multi(operations, std::move(done)); });
    if (!outcome) return failed(outcome.error(), "", out.steps);
    if (outcome->error != ok) {
      const auto culprit = std::ranges::find_if(outcome->parts, [](const auto& part) { return part.error != ok; });
      const client::Operation& operation = operations[static_cast<size_t>(culprit - outcome->parts.begin())];
      const std::string path = std::visit([](const auto& part) { return part.path; }, operation);
      return failed(outcome->error, node_of(path), out.steps);
    }
    out.steps += transaction.size();
    progress(out.steps, total);
  }
  return out;
}

}  // namespace conclave::cli
