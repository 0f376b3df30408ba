#include "admin/subtree/read_tree.h"

#include <fmt/format.h>
#include <utility>

#include "admin/backup/progress.h"
#include "cli/command/output.h"
#include "cli/command/print_text.h"

namespace conclave::cli {
namespace {

using subtree::Reader;

constexpr Duration kLook = Duration::millis(500);

// Error: closed, if a signal came. A reader that has failed says why.
Result<> read_to_end(SubtreeSession& session, Reader& reader, const ReadOrder& order) {
  ProgressLines progress("read");
  reader.start(order);
  while (!reader.finished() && !session.interrupted()) {
    const env::TimerId timer = session.executor().schedule(kLook, [&] { session.stop(); });
    session.run();
    session.executor().cancel(timer);
    progress(reader.nodes().size(), reader.nodes().size() + reader.nodes_waiting());
  }
  return reader.finished() ? Result<>() : fail(ErrorKind::closed, "interrupted");
}

}  // namespace

Result<TreeState> read_tree(const SubtreeServers& servers, const ReadOrder& order) {
  for (int attempt = 1;; ++attempt) {
    auto session = SubtreeSession::open(servers);
    if (!session) return std::unexpected(session.error());
    Reader reader((*session)->client(), (*session)->executor(), [&] { (*session)->stop(); });
    if (auto read = read_to_end(**session, reader, order); !read) return std::unexpected(read.error());
    if (!reader.failure()) {
      for (auto& [path, node] : reader.nodes())
        node.ephemeral = node.ephemeral && !subtree::is_lasting(reader.nodes(), path);
      return TreeState{
          .nodes = std::move(reader.nodes()), .exact = reader.exact(), .first = reader.first(), .last = reader.last()};
    }
    const std::string why = fmt::format("reading the tree failed: {}", wire::zookeeper::to_string(*reader.failure()));
    if (!is_lost(*reader.failure()) || attempt == kAttemptsMax) return fail(ErrorKind::unavailable, why);
    print_error("{}: {}; retrying\n", invocation().name, why);
  }
}

}  // namespace conclave::cli
