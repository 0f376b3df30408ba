#include "admin/subtree/import.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>
#include <set>
#include <unistd.h>
#include <utility>
#include <vector>

#include "admin/subtree/apply.h"
#include "admin/subtree/nodes/file_nodes.h"
#include "admin/subtree/plan.h"
#include "admin/subtree/read_tree.h"
#include "admin/subtree/references.h"
#include "admin/subtree/text_file.h"
#include "admin/subtree/transaction_state.h"
#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

enum Exit : int { kDone = 0, kFailed = 1, kRefused = 2 };

// More than a tenth of the nodes, if those are more than ten, are much.
constexpr size_t kMuch = 10;

std::string_view word_of(ImportStep::Kind kind) {
  switch (kind) {
    case ImportStep::Kind::create:
      return "create";
    case ImportStep::Kind::pass_numbers:
      return "number";
    case ImportStep::Kind::set:
      return "data";
    case ImportStep::Kind::remove:
      break;
  }
  return "delete";
}

struct Difference {
  std::string_view path;
  std::string_view what;
};

std::vector<Difference> differences(const ImportPlan& plan) {
  std::vector<Difference> out;
  out.reserve(plan.acls.size() + plan.steps.size());
  for (const AclChange& change : plan.acls) out.push_back({.path = change.path, .what = "acl"});
  for (const ImportStep& step : plan.steps) out.push_back({.path = step.path, .what = word_of(step.kind)});
  std::ranges::stable_sort(out, {}, &Difference::path);
  return out;
}

class Import {
 public:
  explicit Import(const ImportOptions& options) : options_(options) {}

  int run() {
    const std::string name = options_.file == "-" ? "standard input" : options_.file;
    NodesReader reader;
    const auto read = read_pieces(options_.file, [&](std::string_view bytes) { return reader.add(bytes); });
    if (!read) return refuse(name, read.error());
    auto nodes = reader.end();
    if (!nodes) return refuse(name, nodes.error());
    if (nodes->empty()) return refuse(name, Error{.message = "the input contains no nodes"});
    wanted_ = moved_under(*std::move(nodes), options_.under);
    for (const char* const path : {"/keeper/api_version", "/keeper/feature_flags"}) {
      if (wanted_.erase(path) == 0) continue;
      say(
          fmt::format("{} is not imported: if the node existed, ClickHouse would send requests that only ClickHouse "
                      "Keeper supports",
                      path));
    }
    const TransactionState transactions(wanted_);
    if (const size_t count =
            std::erase_if(wanted_, [&](const auto& one) { return transactions.contains(one.first); })) {
      say(
          fmt::format("{} nodes with the state of transactions across databases are not imported, because recovery "
                      "could then roll back committed transactions",
                      count));
    }
    if (wanted_.empty()) return refuse(name, Error{.message = "nothing to import: all input nodes were skipped"});
    for (int attempt = 1;; ++attempt) {
      const auto code = try_once(attempt == kAttemptsMax);
      if (code) return *code;
    }
  }

 private:
  void say(std::string_view text) const { print_text(stderr, fmt::format("conclave import: {}\n", text)); }
  int refuse(const std::string& name, const Error& error) const {
    const bool named = error.kind == ErrorKind::io || error.kind == ErrorKind::not_found;
    say(named ? error.message : name + ": " + error.message);
    return kRefused;
  }
  int failed(std::string_view why) const {
    say(why);
    return kFailed;
  }

  // The exit code, or nothing: once more, from what is there by now.
  std::optional<int> try_once(bool last) {
    const auto there = read_tree(options_.servers, what_to_read());
    if (!there) return failed(there.error().message);
    const auto plan = plan_import(wanted_, there->nodes, options_.remove);
    if (!plan) return failed(plan.error().message);
    const bool first = !std::exchange(begun_, true);
    if (first) total_ = plan->counts;
    if (first && !check_references(*plan, there->nodes)) return kFailed;
    const auto transactions = cut_in_transactions(plan->steps, static_cast<size_t>(options_.request_bytes));
    if (!transactions) return failed(transactions.error().message);
    if (options_.dry_run) return show(*plan);
    if (first && !confirm(plan->acls.size(), transactions->size())) return kFailed;
    if (plan->acls.empty() && transactions->empty()) return report();

    const auto session = SubtreeSession::open(options_.servers);
    if (!session) return failed(session.error().message);
    const Applied applied = apply(**session, plan->acls, *transactions);
    made_ += applied.steps;
    const std::string so_far = fmt::format("{} changes were made; run the same command again to continue", made_);
    switch (applied.end) {
      case Applied::End::done:
        return report();
      case Applied::End::interrupted:
        return failed("interrupted: " + so_far);
      case Applied::End::refused:
        return failed(applied.why + ". Before this error, " + so_far);
      case Applied::End::again:
        if (last) return failed(applied.why + "; giving up after several attempts. Before this error, " + so_far);
        say(applied.why + "; reading the tree again and retrying");
    }
    return std::nullopt;
  }

  ReadOrder what_to_read() const {
    ReadOrder order{.nodes = nodes_above(wanted_), .compared = &wanted_};
    if (options_.remove) order.subtrees = topmost_nodes(wanted_);
    for (const auto& [path, node] : wanted_) {
      if (!options_.remove || state::within(path, state::kZooKeeperPath)) order.nodes.push_back(path);
    }
    return order;
  }

  // Reports what the changes depend on beyond the file. False: they must not be made.
  bool check_references(const ImportPlan& plan, const TreeNodes& there) const {
    std::vector<std::string> dangers = broken_spread_directories(plan, wanted_, there);
    if (const std::set<std::string> groups = groups_needed(plan, wanted_); !groups.empty()) {
      const auto files = read_tree(options_.servers, {.nodes = {groups.begin(), groups.end()}});
      if (!files) {
        say(files.error().message);
        return false;
      }
      for (const std::string& path : groups) {
        const std::string named = "access lists in the file refer to the group " + printable(path);
        if (files->nodes.contains(path)) {
          say(named + ": the group's members in this cell will get access to the imported nodes");
        } else {
          dangers.push_back(named + ", which this cell does not have: a client could create the group and gain access");
        }
      }
    }
    for (const std::string& danger : dangers) say(danger);
    if (dangers.empty() || options_.yes || options_.dry_run) return true;
    say("nothing was changed; --yes imports the file anyway");
    return false;
  }

  // Says what will happen, before it does. False: it is not to.
  bool confirm(size_t acls, size_t transactions) const {
    if (acls + transactions == 0) return true;
    std::string how = transactions == 1 ? ", in one transaction" : "";
    if (transactions > 1) {
      how = fmt::format(
          ", in {} transactions, parents first: other clients see a partial import until the last one commits",
          transactions);
    }
    if (acls > 0) how += fmt::format("; {} access lists are changed first, one at a time", acls);
    say(fmt::format("{} nodes to create, {} to change, {} to delete{}", total_.created, total_.changed, total_.removed,
                    how));
    const size_t there = total_.removed + total_.changed + total_.equal;
    if (options_.yes || total_.removed <= kMuch || total_.removed * 10 <= there) return true;
    const std::string much = fmt::format("{} of {} nodes would be deleted", total_.removed, there);
    if (options_.file == "-" || isatty(STDIN_FILENO) == 0) {
      say(much + "; give --yes to confirm. Nothing was changed");
      return false;
    }
    fmt::print(stderr, "{}. Continue? [y/N] ", much);
    if (answered_yes()) return true;
    say("nothing was changed");
    return false;
  }

  std::string counts() const {
    return fmt::format(R"("created":{},"changed":{},"deleted":{},"equal":{},"ephemerals_kept":{})", total_.created,
                       total_.changed, total_.removed, total_.equal, total_.ephemerals_kept);
  }

  int show(const ImportPlan& plan) const {
    std::vector<std::string> shown;
    for (const auto& [path, what] : differences(plan)) {
      shown.push_back(options_.json ? fmt::format(R"({{"change":"{}","path":{}}})", what, json_string(path))
                                    : fmt::format("{:<6}  {}\n", what, path));
    }
    if (options_.json) {
      fmt::print("{{{},\"differences\":[{}]}}\n", counts(), fmt::join(shown, ","));
      return kDone;
    }
    print_text(stdout, fmt::format("{}", fmt::join(shown, "")));
    fmt::print("would make {} nodes, change {} and delete {}; {} are equal\n", total_.created, total_.changed,
               total_.removed, total_.equal);
    return kDone;
  }

  int report() const {
    if (options_.json) {
      fmt::print("{{{}}}\n", counts());
      return kDone;
    }
    fmt::print("made {} nodes, changed {} and deleted {}; {} were equal\n", total_.created, total_.changed,
               total_.removed, total_.equal);
    if (total_.ephemerals_kept > 0) {
      fmt::print("{} ephemeral nodes that are not in the file are kept until their sessions end\n",
                 total_.ephemerals_kept);
    }
    return kDone;
  }

  const ImportOptions& options_;
  FileNodes wanted_;
  ImportCounts total_;  // of the first plan: what all attempts together do
  size_t made_ = 0;     // changes
  bool begun_ = false;
};

}  // namespace

int run_import(const ImportOptions& options) {
  return Import(options).run();
}

}  // namespace conclave::cli
