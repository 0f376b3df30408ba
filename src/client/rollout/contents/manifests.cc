#include "client/rollout/contents/manifests.h"

#include <algorithm>
#include <fmt/format.h>

#include "client/rollout/nodes.h"

namespace conclave::rollout {

void Manifests::watch(const std::set<std::string>& versions) {
  const auto is_other = [&](const auto& one) { return !versions.contains(one.first); };
  for (const auto& [version, file] : files_) {
    if (!versions.contains(version)) context_.problem(file.name(), "");
  }
  std::erase_if(files_, is_other);
  std::erase_if(usable_, is_other);
  for (const std::string& version : versions) {
    files_.try_emplace(version, context_, node_in(directory_, version), [this, version] { on_read(version); });
  }
}

bool Manifests::were_read() const {
  return std::ranges::all_of(files_, [](const auto& one) { return one.second.was_read(); });
}

void Manifests::look() {
  for (auto& [version, file] : files_) file.look();
}

void Manifests::on_read(const std::string& version) {
  const WatchedFile& file = files_.at(version);
  if (file.error()) {
    file.report_error();
    if (!file.value()) usable_.erase(version);
  } else if (auto manifest = parse_(file.value()->contents)) {
    context_.problem(file.name(), "");
    usable_[version] = std::make_shared<const Manifest>(*std::move(manifest));
  } else {
    context_.problem(file.name(), fmt::format("{}: {}", file.name(), manifest.error().message));
    usable_.erase(version);
  }
  context_.executor().post(alive_.guard([this] { changed_(); }));
}

}  // namespace conclave::rollout
