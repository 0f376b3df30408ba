#include "services/mirror/core/acl/groups.h"

#include "client/subtree/groups.h"

namespace conclave::mirror {

void Groups::require(const client::Acl& acl) {
  for (const std::string& name : reading_groups(acl)) {
    if (members_.try_emplace(name).second) read(name);
  }
}

std::set<std::string> Groups::take_changed() {
  std::set<std::string> names;
  for (auto& [name, members] : std::exchange(changed_, {})) {
    names.insert(name);
    members_[name] = std::move(members);
  }
  return names;
}

// A missing file is a group without members. Only `exists` can watch for it to appear.
void Groups::read(const std::string& name) {
  ++reads_;
  const std::string path = subtree::group_path(name);
  const auto on_event = [this, name](const client::WatchEvent& event) {
    if (event.type != client::EventType::none) read(name);
  };
  client_.exists(path, alive_.guard(on_event), [](const client::Outcome<client::Stat>&) {});
  client_.get(path, nullptr,
              alive_.guard([this, name](const client::Outcome<client::NodeData>& file) { on_file(name, file); }));
}

void Groups::on_file(const std::string& name, const client::Outcome<client::NodeData>& file) {
  --reads_;
  if (failure_) return;
  if (!file && file.error() != client::ErrorCode::no_node) {
    failure_ = Failure{.error = file.error(), .path = subtree::group_path(name)};
    return done_();
  }
  const client::Acl now = file ? members_of(file->data) : client::Acl();
  changed_.erase(name);
  if (now != members_[name]) changed_.emplace(name, now);
  if (reads_ == 0) done_();
}

}  // namespace conclave::mirror
