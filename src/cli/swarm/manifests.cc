#include "cli/swarm/manifests.h"

#include <algorithm>
#include <fmt/format.h>

#include "cli/rollout/seeds.h"

namespace conclave::cli {

void Manifests::watch(const std::set<std::string>& versions) {
  const auto is_other = [&](const auto& one) { return !versions.contains(one.first); };
  std::erase_if(files_, is_other);
  std::erase_if(usable_, is_other);
  for (const std::string& version : versions) {
    files_.try_emplace(version, run_, node_in(directory_, version), [this, version] { on_read(version); });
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
    report_error(report_, file);
    if (!file.value()) usable_.erase(version);
  } else if (auto manifest = read_manifest(file.value()->contents)) {
    report_.problem(file.name(), "");
    usable_[version] = std::make_shared<const Manifest>(*std::move(manifest));
  } else {
    report_.problem(file.name(), fmt::format("{}: {}", file.name(), manifest.error().message));
    usable_.erase(version);
  }
  run_.executor().post(alive_.guard([this] { changed_(); }));
}

void outlive_sessions(Run& run, Report& report, std::function<void()> look) {
  run.service().on_session([&run, &report, look = std::move(look)](chubby::SessionEvent event) {
    if (event == chubby::SessionEvent::safe) return report.problem("session", "");
    report.problem("session", event == chubby::SessionEvent::jeopardy
                                  ? "the cell does not answer; going on with what it said last"
                                  : "the session has expired; opening a new one");
    if (event != chubby::SessionEvent::expired) return;
    run.executor().post([&run, look] {
      run.service().restart();
      look();
    });
  });
}

}  // namespace conclave::cli
