// Succession (docs/operate/two-sites.md): tells the former replicas of a cell that this one has taken its place, and
// stops the server when it meets the successor of its own cell.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "os/world.h"
#include "server/part.h"

namespace conclave::server {

class SitePart final : public Part {
 public:
  using Superseded = std::function<void(const std::string& why)>;

  // `superseded`: the server has to stop at once; called at most once. `world` outlives *this.
  SitePart(std::string data_directory, os::World& world, Superseded superseded)
      : data_directory_(std::move(data_directory)), world_(world), superseded_(std::move(superseded)) {}
  ~SitePart() override;

  Result<> start() override;

 private:
  void on_successor(CellId successor);

  const std::string data_directory_;
  os::World& world_;
  Superseded superseded_;
};

}  // namespace conclave::server
