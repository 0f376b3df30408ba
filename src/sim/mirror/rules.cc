#include "sim/mirror/rules.h"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "state/tree/path.h"

namespace conclave::sim::mirror {
namespace {

using conclave::mirror::kDirectory;

// `writers`: whether entries with all rights count. In a copy these are the mirror's own.
Subtree walk(const state::Service& state, std::string_view top, bool writers) {
  const state::Identities& who = state::super_identities();
  Subtree out;
  for (std::vector<std::string> paths = {std::string(top)}; !paths.empty();) {
    const std::string path = std::move(paths.back());
    paths.pop_back();
    const auto node = state.get(path, who);
    if (!node || node->kind == state::NodeKind::ephemeral) continue;
    Node& seen = out[path.substr(top.size())];
    seen.data = node->data;
    const auto acl = state.acl(path, who);
    for (const state::AclEntry& entry : *acl) {
      const bool is_of_mirror = !writers && entry.scheme == "digest" && entry.id.starts_with("mirror:");
      if (is_of_mirror) continue;
      const bool may_do_more = !writers && entry.permissions != state::kRead;
      seen.readers += fmt::format("{}:{}{} ", entry.scheme, entry.id, may_do_more ? " (and writes)" : "");
    }
    const auto children = state.children(path, who);
    for (const std::string_view name : *children) paths.push_back(fmt::format("{}/{}", path, name));
  }
  return out;
}

std::string first_difference(const Subtree& copy, const Subtree& source) {
  const auto text = [](const Subtree& subtree, Subtree::const_iterator at) {
    return at == subtree.end() ? "nothing more"
                               : fmt::format("\"{}\" = {:.12} for {}", at->first, at->second.data, at->second.readers);
  };
  const auto [ours, theirs] = std::ranges::mismatch(copy, source);
  return fmt::format("the copy has {}, the source {}", text(copy, ours), text(source, theirs));
}

bool same_data(const Subtree& one, const Subtree& other) {
  return std::ranges::equal(
      one, other, [](const auto& a, const auto& b) { return a.first == b.first && a.second.data == b.second.data; });
}

}  // namespace

Subtree subtree_of(const state::Service& state, std::string_view top) {
  return walk(state, top, /*writers=*/top == kOriginal);
}

bool Rules::see_source(const state::Service& state) {
  const auto [at, is_new] = history_.try_emplace(state.last_zxid(), source_);
  if (!is_new) return false;
  Subtree subtree = subtree_of(state, kOriginal);
  if (subtree == *source_) return false;
  for (const auto& [path, node] : subtree) values_.emplace(path, node.data);
  at->second = std::make_shared<const Subtree>(std::move(subtree));
  source_ = history_.rbegin()->second;
  return true;
}

void Rules::note_restore(Zxid saved) {
  saved_ = saved;
  lost_until_ = history_.rbegin()->first;
}

bool Rules::see_target(const state::Service& state, const state::Applied* applied) {
  if (state.last_zxid() <= target_zxid_) return false;
  target_zxid_ = state.last_zxid();
  if (applied != nullptr) check_writer(*applied);
  if (const auto lock = state.get(conclave::mirror::writer_path(kCopy), state::super_identities())) {
    writer_ = SessionId(lock->stat.ephemeral_owner);
  }
  const auto node = state.get(conclave::mirror::record_path(kCopy), state::super_identities());
  const auto record = node ? conclave::mirror::parse_record(node->data) : conclave::mirror::Record();
  if (!record) return findings_.add("order", "the record: " + record.error().message), false;
  Subtree copy = subtree_of(state, kCopy);
  if (copy == copy_ && *record == record_) return false;
  if (copy.empty() && !copy_.empty()) findings_.add("kept", "the whole copy was deleted");
  if (record->partial) {
    check_partial(copy);
  } else if (!copy.empty()) {
    check_whole(copy, record->zxid);
  }
  states_ += copy == copy_ ? 0 : 1;
  copy_ = std::move(copy);
  record_ = *record;
  return true;
}

void Rules::check_writer(const state::Applied& applied) {
  for (const state::NodeEvent& event : applied.events) {
    if (event.kind == state::NodeEventKind::children_changed || state::within(event.path, kDirectory)) continue;
    const bool is_above = event.kind == state::NodeEventKind::created && state::within(kCopy, event.path);
    const bool is_in_copy = is_above || state::within(event.path, kCopy);
    if (is_in_copy == (applied.session == writer_)) continue;
    findings_.add("writer", fmt::format("session {:#x} has changed {}; the lock was last taken by {:#x}",
                                        applied.session.value, event.path, writer_.value));
  }
}

void Rules::check_partial(const Subtree& copy) {
  if (!may_be_partial_) findings_.add("order", "the record says partial, although every change fits in one request");
  for (const auto& [path, node] : copy) {
    if (values_.contains({path, node.data})) continue;
    findings_.add("order", fmt::format("\"{}\" never was {:.12} at the source", path, node.data));
  }
}

void Rules::check_whole(const Subtree& copy, Zxid zxid) {
  const auto state = history_.find(zxid);
  if (state == history_.end()) {
    return findings_.add("order", fmt::format("the source has had no transaction {:#x}", zxid.value));
  }
  if (copy != *state->second) {
    findings_.add("order", fmt::format("at {:#x} {}", zxid.value, first_difference(copy, *state->second)));
  }
  if (zxid < shown_) findings_.add("order", fmt::format("goes back from {:#x} to {:#x}", shown_.value, zxid.value));
  const bool leaves_what_is_lost = shown_ > saved_ && shown_ <= lost_until_ && zxid > lost_until_;
  if (leaves_what_is_lost && !is_accepted_ && !same_data(copy, *history_.at(shown_)) &&
      !same_data(*history_.at(saved_), *history_.at(shown_))) {
    findings_.add("kept", fmt::format("the copy had {:#x}, which the source lost when it was restored to {:#x}",
                                      shown_.value, saved_.value));
  }
  shown_ = zxid;
}

}  // namespace conclave::sim::mirror
