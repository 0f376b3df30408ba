#include "server/site/part.h"

#include "base/log.h"
#include "server/site/marks.h"

namespace conclave::server {

SitePart::~SitePart() {
  if (world_.peers() != nullptr) world_.peers()->on_successor(nullptr);
}

Result<> SitePart::start() {
  if (world_.peers() == nullptr) return {};
  auto former = read_former_replicas(data_directory_);
  if (!former) return std::unexpected(former.error());
  world_.peers()->set_former_replicas(*std::move(former));
  world_.peers()->on_successor([this](CellId cell) { on_successor(cell); });
  return {};
}

// Nothing is handed over: no replica of this incarnation is to serve any more.
void SitePart::on_successor(CellId successor) {
  if (!superseded_) return;
  const std::string why = superseded_by(successor);
  log::error("server", "this replica's data is superseded by a disaster recovery: stopping", {{"reason", why}});
  if (const auto marked = mark_superseded(data_directory_, successor); !marked) {
    log::error("server", "cannot mark the data directory as obsolete", {{"reason", marked.error().message}});
  }
  std::exchange(superseded_, nullptr)(why);
}

}  // namespace conclave::server
