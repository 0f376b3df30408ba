#include "admin/migrate/core/write_tree.h"

#include <utility>
#include <vector>

namespace conclave::migrate {

using namespace wire::apache;

TreePieces::TreePieces(const ApacheState& state, SnapshotForm form)
    : state_(state), node_(state.tree.nodes().begin()), writer_(form, &piece_) {
  std::vector<SessionTimeout> sessions;
  for (const auto& [session, timeout_ms] : state.tree.sessions()) sessions.push_back({session, timeout_ms});
  // Number 0 stands for the list that no file has: everybody may do everything.
  std::vector<AclList> lists;
  for (uint32_t number = 1; number < state.tree.acl_count(); ++number) {
    lists.push_back({.number = number, .acl = Reader(state.tree.acl(number)).get<std::vector<Acl>>()});
  }
  writer_.begin(sessions, lists);
}

Bytes TreePieces::next() {
  for (; node_ != state_.tree.nodes().end() && piece_.size() < kPieceBytes; ++node_) {
    const auto& [path, node] = *node_;
    writer_.add({.path = path,
                 .data = node.data ? std::optional<BytesView>(*node.data) : std::nullopt,
                 .acl = node.acl == 0 ? kOpenAcl : node.acl,
                 .stat = node.stat});
  }
  if (node_ == state_.tree.nodes().end() && !std::exchange(finished_, true)) {
    SnapshotEnd end;
    if (const auto digest = state_.tree.digest()) {
      end.digest = SnapshotDigest{.zxid = state_.last_zxid, .digest = {.sum = *digest}};
    }
    writer_.finish(end);
  }
  return std::exchange(piece_, {});
}

Result<> write_apache_snapshot(env::Files& files, const std::string& name, const ApacheState& state) {
  auto file = files.open(name, env::Files::Open::create_or_truncate);
  if (!file) return std::unexpected(file.error());
  TreePieces pieces(state, SnapshotForm::file);
  uint64_t offset = 0;
  for (Bytes piece = pieces.next(); !piece.empty(); piece = pieces.next()) {
    if (auto written = (*file)->write_at(offset, piece); !written) return written;
    offset += piece.size();
  }
  return (*file)->sync();
}

}  // namespace conclave::migrate
